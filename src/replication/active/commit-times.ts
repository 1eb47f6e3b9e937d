/** Measures the time from append to commit. Only one change is timed at a time, which is enough for a mean. */
import type { Clock } from '../../base/clock.ts';

export interface CommitTimeFacts {
  /** The number of changes timed since the activation. */
  readonly count: number;
  readonly sumMs: number;
}

export class CommitTimes {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #timed: { readonly lsn: number; readonly atMs: number } | undefined;
  #facts: CommitTimeFacts = { count: 0, sumMs: 0 };

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  get facts(): CommitTimeFacts {
    return this.#facts;
  }

  appended(lsn: number): void {
    this.#timed ??= { lsn, atMs: this.#clock.monotonicMs() };
  }

  committedTo(lsn: number): void {
    if (this.#timed === undefined || this.#timed.lsn > lsn) return;
    const { count, sumMs } = this.#facts;
    this.#facts = { count: count + 1, sumMs: sumMs + this.#clock.monotonicMs() - this.#timed.atMs };
    this.#timed = undefined;
  }
}
