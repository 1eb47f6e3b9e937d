import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleep } from '../base/clock.ts';
import { ManualClock } from '../base/testing/manual-clock.ts';
import { forEachOverlapped, overlapped } from './overlapped.ts';

test('overlapped: calls that end out of order: give their results in order, with no more than allowed at once', async () => {
  const clock = new ManualClock();
  let [underWay, most] = [0, 0];
  const call = async (delayMs: number): Promise<number> => {
    most = Math.max(most, ++underWay);
    await sleep(clock, delayMs);
    underWay--;
    return delayMs;
  };
  const results = Array.fromAsync(overlapped([30, 10, 20, 5, 1], 3, call));
  await clock.advance(100);
  assert.deepEqual([await results, most], [[30, 10, 20, 5, 1], 3]);
});

test('overlapped: a call fails: those under way end first, and no further one begins', async () => {
  const clock = new ManualClock();
  const ended: (number | string)[] = [];
  const run = forEachOverlapped([10, 50, 60], 2, async (delayMs) => {
    await sleep(clock, delayMs);
    ended.push(delayMs);
    throw new Error(`after ${delayMs}`);
  }).catch((error: Error) => ended.push(error.message));
  await Promise.all([clock.advance(200), run]);
  assert.deepEqual(ended, [10, 50, 'after 10']);
});
