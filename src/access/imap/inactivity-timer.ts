/** Detects a period without activity. `reset` is cheap, because it does not restart the underlying timer. */
import type { Cancel, Clock } from '../../base/clock.ts';

export class InactivityTimer {
  readonly #clock: Clock;
  readonly #limitMs: number;
  readonly #onTimeout: () => void;
  #lastActivityMs: number;
  #cancel: Cancel = () => undefined;

  /** Calls `onTimeout` after each `limitMs` without a `reset`. */
  constructor(clock: Clock, limitMs: number, onTimeout: () => void) {
    this.#clock = clock;
    this.#limitMs = limitMs;
    this.#onTimeout = onTimeout;
    this.#lastActivityMs = clock.monotonicMs();
    this.#wait(limitMs);
  }

  reset(): void {
    this.#lastActivityMs = this.#clock.monotonicMs();
  }

  stop(): void {
    this.#cancel();
  }

  #wait(delayMs: number): void {
    this.#cancel = this.#clock.after(delayMs, () => {
      const leftMs = this.#lastActivityMs + this.#limitMs - this.#clock.monotonicMs();
      this.#wait(leftMs > 0 ? leftMs : this.#limitMs);
      if (leftMs <= 0) this.#onTimeout();
    });
  }
}
