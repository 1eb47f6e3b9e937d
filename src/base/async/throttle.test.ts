import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../testing/manual-clock.ts';
import { Throttle } from './throttle.ts';

test('pace: at once after a quiet time, once for all wishes of a pause, and not after its stop', async () => {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const doneMs: number[] = [];
  const pace = new Throttle(clock, 50, () => doneMs.push(clock.monotonicMs() - startMs));
  for (let wish = 0; wish < 4; wish++) {
    pace.trigger();
    await clock.advance(10);
  }
  await clock.advance(160);
  pace.trigger();
  pace.trigger();
  pace.stop();
  await clock.advance(1_000);
  assert.deepEqual(doneMs, [0, 50, 200]);
});
