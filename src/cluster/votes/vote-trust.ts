/**
 * Whether one proposer may rely on one vote without hearing all the others (V1 in docs/internals/failover-protocol.md).
 *
 * A vote cannot tell that it was rolled back. A proposer that watches it can: every node asks every vote more than once
 * a second, and sees its ballots go back. So a vote is trusted from a comparison with the others until the observation
 * is interrupted. This covers a restart of either side, a partition, and a snapshot with memory, which has no start.
 */
import type { Clock } from '../../base/clock.ts';
import { type ClockReading, elapsedMs, readClock } from '../lease.ts';
import { MAX_UNOBSERVED_VOTE_MS } from '../limits.ts';

export class VoteTrust {
  readonly #clock: Clock;
  #isTrusted = false;
  #doubts = 0;
  #doubtedAtMs = Number.NEGATIVE_INFINITY;
  #unansweredSinceMs: number | undefined;
  /** When the last answered request was sent. The time of arrival would hide a pause of this process. */
  #observed: ClockReading | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isTrusted(): boolean {
    return this.#isTrusted;
  }

  get doubtedAtMs(): number {
    return this.#doubtedAtMs;
  }

  /** When the first request since its last response was sent. */
  get unansweredSinceMs(): number | undefined {
    return this.#unansweredSinceMs;
  }

  /** A request is sent. Call the result when the response arrives. */
  request(deadlineMs: number): () => void {
    const sent = readClock(this.#clock);
    this.#unansweredSinceMs ??= sent.monotonicMs;
    return () => {
      const last = this.#observed;
      this.#unansweredSinceMs = undefined;
      if (last !== undefined && sent.monotonicMs < last.monotonicMs) return;
      this.#observed = sent;
      const allowedMs = MAX_UNOBSERVED_VOTE_MS + Math.max(0, deadlineMs - sent.monotonicMs);
      if (last === undefined || elapsedMs(last, sent) > allowedMs) this.doubt();
    };
  }

  doubt(): void {
    this.#isTrusted = false;
    this.#doubts += 1;
    this.#doubtedAtMs = this.#clock.monotonicMs();
  }

  /** Returns a function that trusts the vote, unless it has been doubted since this call. */
  verifier(): () => void {
    const doubts = this.#doubts;
    return () => {
      if (doubts === this.#doubts) this.#isTrusted = true;
    };
  }
}
