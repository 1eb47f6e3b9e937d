/**
 * The pause before an active copy tries its keeper again. Each cause has its own back-off: an attempt on a full or
 * absent keeper costs nothing, while one on a slow keeper may delay commits and lease renewals again.
 */
import { witnessLimits } from './limits.ts';

export type PauseCause = keyof typeof witnessLimits.longestPauseTimeouts;

export class RetryPauses {
  /** The last pause for each cause, in request timeouts. */
  readonly #timeouts = { failed: 0, slow: 0 };

  /** In request timeouts. `steadyMs` is how long the log has counted without a fault just before this one. */
  next(cause: PauseCause, steadyMs: number): number {
    const { firstPauseTimeouts, longestPauseTimeouts, pauseHalfLifeMs } = witnessLimits;
    const decay = 0.5 ** (steadyMs / pauseHalfLifeMs);
    this.#timeouts.failed *= decay;
    this.#timeouts.slow *= decay;
    const doubled = Math.max(2 * this.#timeouts[cause], firstPauseTimeouts);
    this.#timeouts[cause] = Math.min(doubled, longestPauseTimeouts[cause]);
    return this.#timeouts[cause];
  }
}
