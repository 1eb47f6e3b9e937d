/** A timeout that counts from the last progress, so a slow link survives it. A second one bounds the whole call. */
import type { Cancel, Clock } from '../../base/clock.ts';
import { MAX_CALL_MS } from './limits.ts';

export class ProgressLimit {
  readonly #clock: Clock;
  readonly #silenceMs: number;
  readonly #onPassed: (error: Error) => void;
  readonly #beganMs: number;
  #progressMs: number;
  #cancel: Cancel;

  constructor(clock: Clock, silenceMs: number, onPassed: (error: Error) => void) {
    this.#clock = clock;
    this.#silenceMs = silenceMs;
    this.#onPassed = onPassed;
    this.#beganMs = clock.monotonicMs();
    this.#progressMs = this.#beganMs;
    this.#cancel = clock.after(silenceMs, () => this.#look());
  }

  onProgress(): void {
    this.#progressMs = this.#clock.monotonicMs();
  }

  stop(): void {
    this.#cancel();
  }

  #look(): void {
    const nowMs = this.#clock.monotonicMs();
    const leftMs = this.#progressMs + this.#silenceMs - nowMs;
    if (leftMs <= 0) this.#onPassed(new Error(`no answer for ${this.#silenceMs / 1000} seconds`));
    else if (nowMs - this.#beganMs >= MAX_CALL_MS)
      this.#onPassed(new Error(`not finished after ${MAX_CALL_MS / 60_000} minutes`));
    else this.#cancel = this.#clock.after(leftMs, () => this.#look());
  }
}
