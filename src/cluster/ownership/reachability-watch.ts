/**
 * Looks whether people reach the storage groups that a host serves, and hands one over when they would reach it better
 * elsewhere (reachability.ts). The other hosts are asked only when something is wrong here.
 */

import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { FrontEndState } from '../addresses/front-end-state.ts';
import type { ClusterService } from '../cluster-service.ts';
import type { CopyView } from '../copy-control.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import { timeoutScale } from '../timing.ts';
import { betterReached, isCloseBehind, reachOf, successorsOf } from './reachability.ts';

const CHECK_INTERVAL_MS = 500;
/** A front end that is started again finds its copies one after the other. Grows with the takeover time. */
const MOVE_DELAY_MS = 1_000;

/** A copy of a storage group. */
export interface WatchedCopy {
  readonly storageGroup: string;
  readonly copy: string;
}

export interface ReachWatchOptions {
  /** Hosts that have front ends. */
  readonly frontEndHosts: () => readonly string[];
  readonly cluster: Pick<ClusterService, 'status' | 'handOff' | 'timing'>;
  /** Of this host. */
  readonly copies: {
    readonly all: readonly WatchedCopy[];
    view(storageGroup: string, copy: string): CopyView | undefined;
  };
  /** Of another host; undefined when that does not answer. */
  readonly askView: (copy: WatchedCopy) => Promise<CopyView | undefined>;
  /**
   * Of shared storage: so long it stays while no front end at all is connected. Its heirs have no process that a front
   * end could find, so a move is a guess, and a wrong one while the front ends start again. Absent: no longer than any
   * other.
   */
  readonly unreachedPatienceMs?: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Looks from now on. */
export function watchReach(options: ReachWatchOptions): PeriodicTask {
  const { clock, logger } = options;
  const watch = new ReachWatch(options);
  return runPeriodically({ clock, logger, name: 'reach', intervalMs: CHECK_INTERVAL_MS }, () => watch.check());
}

export class ReachWatch {
  readonly #options: ReachWatchOptions;
  /** Storage groups that people would reach better elsewhere, since when. While no front end runs, none would. */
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
    const { copies, clock, logger, cluster, frontEndHosts } = this.#options;
    const view = copies.view(storageGroup, copy);
    const here = reachOf(document, view, frontEndHosts());
    const isAmiss = view?.state === 'active' && here !== 'open';
    const target = isAmiss ? betterReached(here, await this.#reachOfSuccessors(document, storageGroup)) : undefined;
    if (target === undefined) {
      this.#sinceMs.delete(storageGroup);
      return;
    }
    const nowMs = clock.monotonicMs();
    const sinceMs = this.#sinceMs.get(storageGroup) ?? nowMs;
    this.#sinceMs.set(storageGroup, sinceMs);
    if (nowMs - sinceMs < MOVE_DELAY_MS * timeoutScale(cluster.timing.graceMs)) return;
    const isGuess = member(document.storageGroups, storageGroup)?.sharedStorage === true && view?.doors?.length === 0;
    if (isGuess && nowMs - sinceMs < (this.#options.unreachedPatienceMs ?? 0)) return;
    logger.warn({ storageGroup, target }, 'clients cannot reach this copy: handing over');
    const response = await cluster.handOff(storageGroup, target);
    if (response.kind !== 'moved') logger.warn({ storageGroup, target, ...response }, 'not handed over');
  }

  /** Those that do not answer are left out. */
  async #reachOfSuccessors(
    document: RegisterDocument,
    storageGroup: string,
  ): Promise<ReadonlyMap<string, FrontEndState>> {
    const { askView, frontEndHosts } = this.#options;
    const { inSync = [] } = member(document.storageGroups, storageGroup) ?? {};
    const reached = new Map<string, FrontEndState>();
    for (const copy of successorsOf(document, storageGroup)) {
      const view = await askView({ storageGroup, copy });
      if (view === undefined) continue;
      if (inSync.includes(copy) || isCloseBehind(view)) reached.set(copy, reachOf(document, view, frontEndHosts()));
    }
    return reached;
  }
}
