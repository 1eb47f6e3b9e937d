import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { runJob } from '../../base/testing/run-job.ts';
import { replicationLimits } from '../limits.ts';
import { DeletedItemPurge } from './deleted-item-purge.ts';

const { purgeIntervalMs } = replicationLimits;

test('purge of deleted items: time: counted on the clock that nobody sets, from the activation on, none of it twice', async () => {
  const clock = new ManualClock();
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
  const purge = new DeletedItemPurge({ clock, logger: silentLogger }, items);
  const run = () => runJob(purge, clock.monotonicMs());
  await run();
  clock.jumpWall(15 * 86_400_000);
  await clock.advance(purgeIntervalMs);
  await run();
  isBusy = true;
  await clock.advance(purgeIntervalMs);
  await assert.rejects(run(), { code: 'LogBusy' });
  isBusy = false;
  await clock.advance(1_000);
  await run();
  assert.deepEqual(counted, [purgeIntervalMs, purgeIntervalMs + 1_000]);
  assert.equal(purge.servedMs, 2 * purgeIntervalMs + 1_000);
});
