/** Polls often while work is waiting and rarely otherwise, because a host has many copies and most are idle. */
import { onNextTick, PROCESS_TICK_MS } from '../../base/async/ticks.ts';
import type { Cancel, Clock } from '../../base/clock.ts';

export const POLL_INTERVAL_MS = 25;

export class AdaptivePoller {
  readonly #options: { readonly clock: Clock; readonly isIdle: () => boolean; readonly look: () => void };
  #wasIdle = false;
  #isStopped = false;
  #cancel: Cancel = () => undefined;

  constructor(options: { readonly clock: Clock; readonly isIdle: () => boolean; readonly look: () => void }) {
    this.#options = options;
  }

  /** Switches to the short interval if the poller is no longer idle. */
  soon(): void {
    if (this.#wasIdle && !this.#options.isIdle()) this.start();
  }

  start(): void {
    this.#cancel();
    if (this.#isStopped) return;
    this.#wasIdle = this.#options.isIdle();
    const { clock } = this.#options;
    const poll = (): void => {
      this.#options.look();
      this.start();
    };
    this.#cancel = this.#wasIdle
      ? onNextTick(clock, { intervalMs: PROCESS_TICK_MS }, poll)
      : clock.after(POLL_INTERVAL_MS, poll);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }
}
