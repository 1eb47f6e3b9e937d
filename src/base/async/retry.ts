/** Retries and exponential backoff. */
import { type Clock, sleep } from '../clock.ts';

/** Keeps the power finite, so that a first pause of 0 stays 0. */
const MAX_EXPONENT = 64;

/** `firstMs` for the first retry (number 0), then growing by `factor` up to `maxMs`. */
export function backoffMs(retries: number, firstMs: number, maxMs: number, factor = 2): number {
  return Math.min(maxMs, firstMs * factor ** Math.min(retries, MAX_EXPONENT));
}

/**
 * Repeats `attempt` until it succeeds. `pauseAfter` gets each error with the number of retries so far. It returns the
 * pause in milliseconds, or undefined to throw that error, and is responsible for the bound.
 */
export async function retry<T>(
  clock: Clock,
  attempt: () => Promise<T>,
  pauseAfter: (error: unknown, retries: number) => number | undefined,
): Promise<T> {
  for (let retries = 0; ; retries++) {
    try {
      return await attempt();
    } catch (error) {
      const pauseMs = pauseAfter(error, retries);
      if (pauseMs === undefined) throw error;
      await sleep(clock, pauseMs);
    }
  }
}
