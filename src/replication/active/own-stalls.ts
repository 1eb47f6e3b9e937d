/**
 * Notices when the active copy's own machine has stood still: its process, its disk or its service. Commits and lease
 * renewals are then late without any fault of the keeper, so their waits are counted from the end of the stall (K7).
 */
import { PROCESS_TICK_MS } from '../../base/async/ticks.ts';
import { type ClockReading, elapsedMs } from '../../cluster/lease.ts';
import { POLL_INTERVAL_MS } from '../maintenance/adaptive-poller.ts';

export interface StallFacts {
  readonly now: ClockReading;
  /** A shorter delay is no stall. */
  readonly stallMs: number;
  /** When the oldest commit began to wait. Undefined if none waits, in which case polls may be rare. */
  readonly waitingSinceMs: number | undefined;
  /** The durable end of this copy's log, if the keeper has already confirmed later records. */
  readonly laggingLsn: number | undefined;
}

export class OwnStalls {
  /** The end of the last stall, on the monotonic clock. */
  endedMs = Number.NEGATIVE_INFINITY;
  /** The same, but a commit is excused only once. Otherwise frequent stalls would let it wait for a dead keeper. */
  excusedMs = Number.NEGATIVE_INFINITY;
  #last: StallFacts | undefined;
  #laggingSinceMs = 0;

  /** Called at every poll. A step of the wall clock counts too: it is the sign of a frozen machine. */
  polled(facts: StallFacts): void {
    const { now, stallMs, waitingSinceMs = now.monotonicMs, laggingLsn } = facts;
    const last = this.#last ?? facts;
    this.#last = facts;
    if (laggingLsn === undefined || laggingLsn !== last.laggingLsn) this.#laggingSinceMs = now.monotonicMs;
    const intervalMs = last.waitingSinceMs === undefined ? PROCESS_TICK_MS : POLL_INTERVAL_MS;
    if (elapsedMs(last.now, now) - intervalMs > stallMs) this.ended(now.monotonicMs, waitingSinceMs);
    else if (now.monotonicMs - this.#laggingSinceMs > stallMs) this.endedMs = now.monotonicMs;
  }

  ended(nowMs: number, waitingSinceMs = nowMs): void {
    this.endedMs = nowMs;
    if (waitingSinceMs > this.excusedMs) this.excusedMs = nowMs;
  }
}
