/**
 * Timeouts between hosts and between processes grow with the cluster's takeover time, so that this one setting covers
 * slow machines. Limits in the source are the usual ones, which apply with the default takeover time.
 *
 * `Rpc.ask`, `Network.connect` and `pollUntil` scale their limit themselves. Any other wait for a host or a process
 * calls `scaledMs`. Nothing that ownership depends on is scaled here: lease and grace have their own protocol.
 */
import type { Clock } from '../clock.ts';

/** Only this much of a timeout is multiplied. A longer one allows for much work, and has room to spare. */
const MAX_SCALED_MS = 10_000;

export type ScaledClock = Pick<Clock, 'timeoutScale'>;

export function timeoutScaleOf(clock: ScaledClock): number {
  return clock.timeoutScale?.() ?? 1;
}

export function scaledMs(clock: ScaledClock, usualMs: number): number {
  return usualMs + Math.round(Math.min(usualMs, MAX_SCALED_MS) * (timeoutScaleOf(clock) - 1));
}

/** The inverse of `scaledMs`. It prepares a limit that is scaled already for a function that would scale it again. */
export function unscaledMs(clock: ScaledClock, ms: number): number {
  const scale = timeoutScaleOf(clock);
  return Math.max(ms / scale, ms - MAX_SCALED_MS * (scale - 1));
}
