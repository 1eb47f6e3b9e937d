/** Polls for a condition that has no notification, such as another host's state. */

import { type Clock, sleep } from '../clock.ts';
import { scaledMs } from './timeout-scale.ts';

/** Returns false if the condition does not hold within `limitMs`, scaled for slow machines. */
export async function pollUntil(
  clock: Clock,
  { limitMs, pauseMs }: { readonly limitMs: number; readonly pauseMs: number },
  isSo: () => boolean | Promise<boolean>,
): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + scaledMs(clock, limitMs);
  while (clock.monotonicMs() < deadlineMs) {
    if (await isSo()) return true;
    await sleep(clock, pauseMs);
  }
  return false;
}
