import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { CommitTimes } from './commit-times.ts';

test('commit times: one change at a time, from its append until it is committed', async () => {
  const clock = new ManualClock();
  const times = new CommitTimes(clock);
  times.committedTo(4);
  times.appended(5);
  await clock.advance(3);
  times.appended(6);
  times.committedTo(4);
  await clock.advance(2);
  times.committedTo(6);
  assert.deepEqual(times.facts, { count: 1, sumMs: 5 });
  times.appended(7);
  await clock.advance(1);
  times.committedTo(7);
  assert.deepEqual(times.facts, { count: 2, sumMs: 6 });
});
