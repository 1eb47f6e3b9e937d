/**
 * Real time, less the stalls of this process. On a busy machine a test may get no CPU for seconds. By a real clock, the
 * product's timeouts would then expire before it has read the replies that are waiting in its sockets.
 */
import type { Cancel, Clock } from '../clock.ts';

/** The most that the clock advances between two readings. A pending timer reads it this often. */
const MAX_STEP_MS = 25;

let nowMs = 0;
let lastReadMs = performance.now();

function monotonicMs(): number {
  const readMs = performance.now();
  nowMs += Math.min(readMs - lastReadMs, MAX_STEP_MS);
  lastReadMs = readMs;
  return nowMs;
}

function after(delayMs: number, fire: () => void): Cancel {
  const dueMs = monotonicMs() + delayMs;
  const check = (): void => {
    const leftMs = dueMs - monotonicMs();
    if (leftMs <= 0) fire();
    else timer = setTimeout(check, Math.min(leftMs, MAX_STEP_MS));
  };
  let timer = setTimeout(check, Math.min(delayMs, MAX_STEP_MS));
  return () => clearTimeout(timer);
}

export const stallProofClock: Clock = { monotonicMs, wallMs: () => Date.now(), after };
