/**
 * Copies of this host that own a storage group and cannot serve it. The host renews one lease for all that it has, so
 * no other copy would ever see that lease end: the group has to be given up from here. That happens by itself after
 * the death of a process (case 18), and by an administrator's word where no copy may lead without one.
 */
import type { Clock } from '../../base/clock.ts';
import type { RequestAnswer } from '../copy-control.ts';
import { decideRestart } from '../decisions/restart.ts';
import { mayBeInherited } from '../decisions/take-over.ts';
import { hasHeir, type StorageGroupRecord } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { Seat } from './seat.ts';
import type { SteppingDown } from './stepping-down.ts';

/** Of each copy. */
const MAX_REMEMBERED_DEATHS = 16;

export interface FailedCopiesOptions {
  readonly clock: Clock;
  readonly timing: ClusterTiming;
  readonly steppingDown: SteppingDown;
  /** As last seen. */
  readonly groupOf: (seat: Seat) => StorageGroupRecord | undefined;
  /** Another copy of the same storage group on this host leads, or is about to. */
  readonly hasBusySibling: (seat: Seat) => boolean;
}

export interface Death {
  /** It was ended because it made no progress. */
  readonly hasHung: boolean;
  /** Under which it served. */
  readonly epoch: number | undefined;
}

export class FailedCopies {
  readonly #options: FailedCopiesOptions;
  /** By copy and storage group. */
  readonly #dead = new Map<string, { readonly seat: Seat; readonly deathsMs: readonly number[] }>();

  constructor(options: FailedCopiesOptions) {
    this.#options = options;
  }

  /** Of the process that died last. */
  lastSeat(key: string): Seat | undefined {
    return this.#dead.get(key)?.seat;
  }

  /** `seat` is detached. 'give-up' has been asked of the register when it resolves. */
  async died(key: string, seat: Seat, { hasHung, epoch: servedEpoch }: Death): Promise<'restart' | 'give-up'> {
    const { clock, timing, steppingDown, groupOf } = this.#options;
    const nowMs = clock.monotonicMs();
    const deathsMs = [...(this.#dead.get(key)?.deathsMs ?? []), nowMs].slice(-MAX_REMEMBERED_DEATHS);
    this.#dead.set(key, { seat, deathsMs });
    const group = groupOf(seat);
    // A takeover in async may lose something. It is worth that only where a restart is unlikely to help.
    const inherits = servedEpoch === undefined || hasHung ? mayBeInherited : hasHeir;
    const isInherited = group !== undefined && inherits(group, seat.copy);
    const decision = decideRestart({ deathsMs, nowMs, hasHung, hasHeir: isInherited }, timing);
    const epoch = servedEpoch ?? this.#idleEpoch(seat);
    if (decision === 'give-up' && epoch !== undefined)
      await steppingDown.giveUp(seat, epoch, hasHung ? 'its process hung' : 'its process died again');
    return decision;
  }

  /** For Restore-StorageGroupCopy. A copy that could serve is not overruled. */
  async release(seat: Seat): Promise<RequestAnswer> {
    const { state, failedMessage } = seat.control.view();
    const epoch = seat.active?.epoch ?? (seat.isBusy ? undefined : this.#idleEpoch(seat));
    const hasFailed = state === 'failed' || seat.isDetached || (state === 'starting' && seat.active === undefined);
    if (epoch === undefined || !hasFailed) return 'refused';
    return await this.#options.steppingDown.giveUpFailed(seat, epoch, failedMessage ?? 'its process does not start');
  }

  /** Under which the register names a copy that serves nobody, such as one that dies at each start. */
  #idleEpoch(seat: Seat): number | undefined {
    const group = this.#options.groupOf(seat);
    return group?.active === seat.copy && !this.#options.hasBusySibling(seat) ? group.epoch : undefined;
  }
}
