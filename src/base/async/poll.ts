/** Waiting for what nobody announces, such as another host's state: by looking again, within a bound. */
import { type Clock, sleep } from '../clock.ts';

/** False when it is not so within `limitMs`. */
export async function pollUntil(
  clock: Clock,
  { limitMs, pauseMs }: { readonly limitMs: number; readonly pauseMs: number },
  isSo: () => boolean | Promise<boolean>,
): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + limitMs;
  while (clock.monotonicMs() < deadlineMs) {
    if (await isSo()) return true;
    await sleep(clock, pauseMs);
  }
  return false;
}
