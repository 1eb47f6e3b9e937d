import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MINUTE_MS } from '../../base/units.ts';
import { isDue, keptUntilMs, retryDelayMs } from './certificate-plan.ts';

test('certificate plan: one is due at its time, for a new name and for another authority; not for a name less', () => {
  const stored = { certificate: '', key: '', names: ['a', 'b'], directory: 'one', validToMs: 90, renewMs: 60 };
  const dueFor = (change: object) => isDue(stored, { names: ['a', 'b'], directory: 'one', nowMs: 59, ...change });
  assert.deepEqual([{}, { names: ['a'] }].map(dueFor), [false, false]);
  assert.deepEqual([{ nowMs: 60 }, { names: ['a', 'c'] }, { directory: 'two' }].map(dueFor), [true, true, true]);
});

test('certificate plan: retries stay below five failures an hour, and wait as the authority asks, up to a week', () => {
  const minutes = (failures: number, askedMinutes = 0) =>
    retryDelayMs('refused', failures, askedMinutes * MINUTE_MS) / MINUTE_MS;
  assert.deepEqual(
    [1, 2, 3, 6, 2_000].map((failures) => minutes(failures)),
    [15, 30, 60, 360, 1_440],
  );
  assert.deepEqual(
    [1, 600, 1e9].map((asked) => minutes(1, asked)),
    [15, 600, 7 * 24 * 60],
  );
});

test('certificate plan: a name fails: it is waited for a day, but the others are renewed before they expire', () => {
  const days = (count: number) => count * 24 * 60 * MINUTE_MS;
  const times = { renewMs: days(60), validToMs: days(90) };
  assert.deepEqual(
    [10, 60, 74.5, 80].map((since) => keptUntilMs(times, days(since))),
    [11, 61, 75, 75].map(days),
  );
});
