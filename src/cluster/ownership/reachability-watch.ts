/**
 * Checks whether clients reach the active copies of this host, and moves a storage group that they would reach better
 * elsewhere (reachability.ts). Other hosts are queried only when there is a problem here.
 */

import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { ClusterService } from '../cluster-service.ts';
import type { CopyView } from '../copy-control.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import { timeoutScale } from '../timing.ts';
import { betterReached, isCloseBehind, reachOf, strandsHolder, successorsOf } from './reachability.ts';

const CHECK_INTERVAL_MS = 500;
/** A restarted front end connects to its copies one after the other. The delay grows with the takeover time. */
const MOVE_DELAY_MS = 1_000;
/** The delay ends on a check. Without this margin, that check would often find it a millisecond short. */
const JITTER_MS = 50;

export interface WatchedCopy {
  readonly storageGroup: string;
  readonly copy: string;
}

export interface ReachWatchOptions {
  readonly frontEndHosts: () => readonly string[];
  readonly cluster: Pick<ClusterService, 'status' | 'handOff' | 'timing'>;
  /** The copies on this host. */
  readonly copies: {
    readonly all: readonly WatchedCopy[];
    view(storageGroup: string, copy: string): CopyView | undefined;
  };
  /** Queries a copy on another host; undefined if that host does not respond. */
  readonly askView: (copy: WatchedCopy) => Promise<CopyView | undefined>;
  /**
   * On shared storage: how long to wait while no front end at all is connected. The successors have no process that a
   * front end could find, so a move is a guess, and a wrong one while front ends restart. Absent: the usual delay.
   */
  readonly unreachedDelayMs?: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function watchReach(options: ReachWatchOptions): PeriodicTask {
  const { clock, logger } = options;
  const watch = new ReachWatch(options);
  return runPeriodically({ clock, logger, name: 'reach', intervalMs: CHECK_INTERVAL_MS, phaseMs: 0 }, () =>
    watch.check(),
  );
}

export class ReachWatch {
  readonly #options: ReachWatchOptions;
  /** Since when clients would reach each storage group better elsewhere. While no front end runs, there is none. */
  readonly #sinceMs = new Map<string, number>();

  constructor(options: ReachWatchOptions) {
    this.#options = options;
  }

  async check(): Promise<void> {
    const { cluster, copies } = this.#options;
    const { document } = cluster.status();
    if (document === undefined) return;
    for (const own of copies.all) await this.#checkCopy(document, own);
  }

  async #checkCopy(document: RegisterDocument, { storageGroup, copy }: WatchedCopy): Promise<void> {
    const { copies, clock, logger, cluster } = this.#options;
    const view = copies.view(storageGroup, copy);
    const here = this.#reachOf(document, { storageGroup, copy }, view);
    const isAmiss = view?.state === 'active' && here !== 'open';
    const target = isAmiss ? betterReached(here, await this.#reachOfSuccessors(document, storageGroup)) : undefined;
    if (target === undefined) {
      this.#sinceMs.delete(storageGroup);
      return;
    }
    const nowMs = clock.monotonicMs();
    const sinceMs = this.#sinceMs.get(storageGroup) ?? nowMs;
    this.#sinceMs.set(storageGroup, sinceMs);
    if (nowMs - sinceMs + JITTER_MS < MOVE_DELAY_MS * timeoutScale(cluster.timing.graceMs)) return;
    const isGuess = member(document.storageGroups, storageGroup)?.sharedStorage === true && view?.doors?.length === 0;
    if (isGuess && nowMs - sinceMs < scaledMs(this.#options.clock, this.#options.unreachedDelayMs ?? 0)) return;
    logger.warn({ storageGroup, target }, 'clients cannot reach this copy: handing over');
    const response = await cluster.handOff(storageGroup, target);
    if (response.kind !== 'moved') logger.warn({ storageGroup, target, ...response }, 'not handed over');
  }

  /** Successors that do not respond are left out. */
  async #reachOfSuccessors(
    document: RegisterDocument,
    storageGroup: string,
  ): Promise<ReadonlyMap<string, FrontEndState>> {
    const { inSync = [] } = member(document.storageGroups, storageGroup) ?? {};
    const reached = new Map<string, FrontEndState>();
    for (const copy of successorsOf(document, storageGroup)) {
      const view = await this.#options.askView({ storageGroup, copy });
      if (view === undefined) continue;
      if (inSync.includes(copy) || isCloseBehind(view))
        reached.set(copy, this.#reachOf(document, { storageGroup, copy }, view));
    }
    return reached;
  }

  #reachOf(document: RegisterDocument, copy: WatchedCopy, view: CopyView | undefined): FrontEndState {
    if (view?.doors !== undefined && strandsHolder(document, copy, view.doors)) return 'closed';
    return reachOf(document, view, this.#options.frontEndHosts());
  }
}
