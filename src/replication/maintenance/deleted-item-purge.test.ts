import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { replicationLimits } from '../limits.ts';
import { DeletedItemPurge } from './deleted-item-purge.ts';

const { purgeIntervalMs } = replicationLimits;

test('purge of deleted items: at every commit while some are due, then only after the interval', async () => {
  const clock = new ManualClock();
  const purge = new DeletedItemPurge({ clock, logger: silentLogger });
  const responses = [2_000, 5, 0, 7];
  let looks = 0;
  const items = {
    timePassed: async () => undefined,
    servedMs: () => 0,
    purgeExpired: async () => responses[looks++] ?? 0,
  };
  for (let commit = 0; commit < 6; commit++) await purge.run(items);
  assert.equal(looks, 3);
  await clock.advance(purgeIntervalMs);
  await purge.run(items);
  assert.equal(looks, 4);
});

test('purge of deleted items: the log is busy: tried again at the next commit; not active: said', async () => {
  const purge = new DeletedItemPurge({ clock: new ManualClock(), logger: silentLogger });
  const failing = (code: string) => ({
    timePassed: async () => undefined,
    servedMs: () => 0,
    purgeExpired: () => Promise.reject(new Problem(code, 'Cannot accept a change', { temporary: true })),
  });
  await purge.run(failing('LogBusy'));
  await assert.rejects(purge.run(failing('NotActive')), (error) => isProblem(error, 'NotActive'));
});

test('purge of deleted items: time: counted on the clock that nobody sets, from the activation on, none of it twice', async () => {
  const clock = new ManualClock();
  const purge = new DeletedItemPurge({ clock, logger: silentLogger });
  const counted: number[] = [];
  let isBusy = false;
  const items = {
    timePassed: async (passedMs: number) => {
      if (isBusy) throw new Problem('LogBusy', 'Cannot accept a change', { temporary: true });
      counted.push(passedMs);
    },
    servedMs: () => counted.reduce((sum, each) => sum + each, 0),
    purgeExpired: async () => 0,
  };
  await purge.run(items);
  clock.jumpWall(15 * 86_400_000);
  await clock.advance(purgeIntervalMs);
  await purge.run(items);
  isBusy = true;
  await clock.advance(purgeIntervalMs);
  await purge.run(items);
  isBusy = false;
  await clock.advance(1_000);
  await purge.run(items);
  assert.deepEqual(counted, [purgeIntervalMs, purgeIntervalMs + 1_000]);
  assert.equal(purge.servedMs, 2 * purgeIntervalMs + 1_000);
});
