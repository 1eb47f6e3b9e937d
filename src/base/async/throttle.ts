/**
 * Work that need not be done as often as it is wanted: at once after a quiet time, and otherwise once for all who have
 * wanted it during a pause. The last wish is never lost.
 */
import type { Cancel, Clock } from '../clock.ts';

export class Throttle {
  readonly #clock: Clock;
  readonly #pauseMs: number;
  readonly #work: () => void;
  #doneMs = Number.NEGATIVE_INFINITY;
  #cancel: Cancel | undefined;

  constructor(clock: Clock, pauseMs: number, work: () => void) {
    this.#clock = clock;
    this.#pauseMs = pauseMs;
    this.#work = work;
  }

  want(): void {
    if (this.#cancel !== undefined) return;
    const leftMs = this.#doneMs + this.#pauseMs - this.#clock.monotonicMs();
    if (leftMs <= 0) this.#do();
    else this.#cancel = this.#clock.after(leftMs, () => this.#do());
  }

  /** What waits is not done. */
  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #do(): void {
    this.#cancel = undefined;
    this.#doneMs = this.#clock.monotonicMs();
    this.#work();
  }
}
