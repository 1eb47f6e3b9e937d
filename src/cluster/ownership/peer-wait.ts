/** Keeps the time of a failover's wait for starting hosts, and gathers the facts for decisions/await-peers.ts (C19). */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { hostOf } from '../copy-name.ts';
import { decideAwaited, isUp } from '../decisions/await-peers.ts';
import type { Announcements } from '../heartbeat/announcements.ts';
import type { StorageGroupRecord } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { CopyResource } from './copy-resource.ts';

export interface PeerWaitOptions {
  readonly host: string;
  readonly announcements?: Pick<Announcements, 'silentMs'> | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
}

export class PeerWait {
  readonly #options: PeerWaitOptions;
  readonly #startedMs: number;

  constructor(options: PeerWaitOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
  }

  isHostUp(copy: string): boolean {
    return isUp(this.#silentMs(hostOf(copy)), this.#options.timing);
  }

  /**
   * Whether the failover waits for one of the `missing` copies or keepers. All waits in one epoch share a bound.
   * The last attempt to reach them began at `askedMs`. It counts towards the bound, and the next may take as long.
   */
  waitsFor(
    missing: readonly string[],
    resource: CopyResource,
    { epoch, active }: StorageGroupRecord,
    askedMs?: number,
  ): boolean {
    if (missing.length === 0) return false;
    const { clock, logger, timing } = this.#options;
    const nowMs = clock.monotonicMs();
    const attemptMs = nowMs - (askedMs ?? nowMs);
    const earlier = resource.peerWait?.epoch === epoch ? resource.peerWait : undefined;
    // An owner whose copy does not start gives up after as long as this wait. The two times must not add up.
    const idleMs = active === null && resource.idleOwner?.epoch === epoch ? resource.idleOwner.forMs : 0;
    const sinceMs = earlier?.sinceMs ?? nowMs - attemptMs - idleMs;
    const facts = {
      silentMs: new Map(missing.map(hostOf).map((host) => [host, this.#silentMs(host)])),
      upMs: nowMs - this.#startedMs,
      waitedMs: nowMs + attemptMs - sinceMs,
      hasWaitedGrace: active !== null && active !== resource.copy,
    };
    const hosts = decideAwaited(facts, timing);
    if (hosts.length === 0) return false;
    if (earlier === undefined)
      logger.info({ storageGroup: resource.storageGroup, hosts }, 'waiting for a starting host');
    resource.waitReason = `it waits for ${hosts.join(', ')} to finish starting, so that no UIDs are skipped`;
    resource.peerWait = { epoch, sinceMs, reason: resource.waitReason };
    return true;
  }

  #silentMs(host: string): number | undefined {
    return host === this.#options.host ? 0 : this.#options.announcements?.silentMs(host);
  }
}
