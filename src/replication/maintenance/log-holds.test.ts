import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { replicationLimits } from '../limits.ts';
import { LogHolds } from './log-holds.ts';

test('log holds: a seed is through: its log stays until the copy follows', () => {
  const holds = new LogHolds(new ManualClock());
  const ended = holds.add('node2', 10);
  holds.following('node2');
  assert.deepEqual(holds.lsns, [10], 'the copy is said to follow while it is still being seeded');
  ended();
  assert.deepEqual(holds.lsns, [10]);
  holds.following('node3');
  assert.deepEqual(holds.lsns, [10]);
  holds.following('node2');
  assert.deepEqual(holds.lsns, []);
});

test('log holds: the seeded copy never comes: its log goes after a while', async () => {
  const clock = new ManualClock();
  const holds = new LogHolds(clock);
  holds.add('node2', 10)();
  await clock.advance(replicationLimits.seedReturnMs - 1);
  assert.deepEqual(holds.lsns, [10]);
  await clock.advance(1);
  assert.deepEqual(holds.lsns, []);
});

test('log holds: a seed is begun again: only what the latest one needs is kept', () => {
  const holds = new LogHolds(new ManualClock());
  holds.add('node2', 10)();
  holds.add('node2', 20);
  assert.deepEqual(holds.lsns, [20]);
});
