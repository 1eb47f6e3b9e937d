/**
 * Limits how often work runs. The first request after a quiet period runs it at once. Requests during the pause share
 * one run at its end, so the last request is never lost.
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

  trigger(): void {
    if (this.#cancel !== undefined) return;
    const leftMs = this.#doneMs + this.#pauseMs - this.#clock.monotonicMs();
    if (leftMs <= 0) this.#run();
    else this.#cancel = this.#clock.after(leftMs, () => this.#run());
  }

  /** Cancels a pending run. */
  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #run(): void {
    this.#cancel = undefined;
    this.#doneMs = this.#clock.monotonicMs();
    this.#work();
  }
}
