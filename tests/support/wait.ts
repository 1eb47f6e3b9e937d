/** Waiting for a condition of the real world: looked at again and again, until it is so or the test counts as hung. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';

const MIN_PAUSE_MS = 100;
const MAX_PAUSE_MS = 600;

/** The first value that is not undefined. Throws with `what` and the last reason when it does not come in time. */
export async function waitFor<T>(
  what: string,
  look: () => Promise<T | undefined>,
  limitMs = HANG_LIMIT_MS,
): Promise<T> {
  const deadline = performance.now() + limitMs;
  let last = '';
  for (;;) {
    const startMs = performance.now();
    try {
      const value = await look();
      if (value !== undefined) return value;
    } catch (error) {
      last = `: ${error instanceof Error ? error.message : String(error)}`;
    }
    if (performance.now() > deadline) throw new Error(`${what}: not within ${limitMs / 1000} s${last}`);
    // An expensive poll would take the CPU from the work that it waits for.
    await pause(Math.min(MAX_PAUSE_MS, MIN_PAUSE_MS + 3 * (performance.now() - startMs)));
  }
}

/** For work whose duration depends on its amount and on the machine: only a lack of progress counts as a hang. */
export async function waitForProgress(what: string, remaining: () => number): Promise<void> {
  for (let least = Number.POSITIVE_INFINITY; least > 0;) {
    const before = least;
    least = await waitFor(`${what} (${before} remaining)`, async () => {
      const now = remaining();
      return now < before ? now : undefined;
    });
  }
}

/** If it never happens, the error shows the last difference. */
export async function waitForEqual<T>(what: string, look: () => Promise<T>, expected: T): Promise<void> {
  await waitFor(what, async () => {
    assert.deepEqual(await look(), expected);
    return true;
  });
}
