/** Polls often while work is waiting and rarely otherwise, because a host has many copies and most are idle. */
import type { Cancel, Clock } from '../../base/clock.ts';

export const POLL_INTERVAL_MS = 25;
const IDLE_INTERVAL_MS = 500;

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
    this.#cancel = this.#options.clock.after(this.#wasIdle ? IDLE_INTERVAL_MS : POLL_INTERVAL_MS, () => {
      this.#options.look();
      this.start();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }
}
