import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { StatusSchedule } from './status-schedule.ts';

async function idleCopy() {
  const clock = new ManualClock();
  const copy = { view: 'passive', views: 0, isClosed: false, reportsMs: [] as number[] };
  const schedule = new StatusSchedule({
    clock,
    view: () => {
      copy.views += 1;
      return copy.view;
    },
    report: () => copy.reportsMs.push(clock.monotonicMs()),
    isClosed: () => copy.isClosed,
  });
  await clock.advance(2_000);
  copy.reportsMs.length = 0;
  return { clock, copy, schedule };
}

test('status schedule: an idle copy: checks on the ticks of its pulse only, until its link closes', async () => {
  const { clock, copy, schedule } = await idleCopy();
  schedule.onTurn();
  await clock.advance(1_000);
  assert.deepEqual(copy.reportsMs, [2_500, 3_000]);
  copy.isClosed = true;
  await clock.advance(500);
  assert.equal(clock.pending, 0);
});

test('status schedule: the view changes in a turn: it is reported at once, and polled until it rests', async () => {
  const { clock, copy, schedule } = await idleCopy();
  await clock.advance(30);
  copy.view = 'failed';
  schedule.onTurn();
  await clock.advance(200);
  assert.deepEqual(copy.reportsMs, [2_030, 2_100, 2_200]);
  await clock.advance(1_800);
  assert.deepEqual(copy.reportsMs.slice(-3), [3_100, 3_500, 4_000]);
});

test('status schedule: thousands of turns without a change: few of them compute the view', async () => {
  const { copy, schedule } = await idleCopy();
  for (let turn = 0; turn < 5_000; turn++) schedule.onTurn();
  assert.ok(copy.views < 100, `${copy.views} views`);
});
