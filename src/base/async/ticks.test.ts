import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../clock.ts';
import { silentLogger } from '../logger.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { runPeriodically } from './periodic-task.ts';
import { onEveryTick, onNextTick, towardsNextTick } from './ticks.ts';

test('ticks: work that starts at different times: runs at the same moments', async () => {
  const clock = new ManualClock({ monotonicMs: 1_030 });
  const moments = new Set<number>();
  for (const intervalMs of [250, 500, 1_000]) {
    onEveryTick(clock, { intervalMs }, () => moments.add(clock.monotonicMs()));
    await clock.advance(37);
  }
  await clock.advance(900);
  assert.deepEqual([...moments], [1_250, 1_500, 1_750, 2_000]);
});

test('ticks: a phase: shifts the tick', async () => {
  const clock = new ManualClock({ monotonicMs: 1_000 });
  const moments: number[] = [];
  onNextTick(clock, { intervalMs: 400, phaseMs: 250 }, () => moments.push(clock.monotonicMs()));
  await clock.advance(2_000);
  assert.deepEqual(moments, [1_050]);
});

test('ticks: a timer that fires early: serves each tick once', async () => {
  const inner = new ManualClock();
  const clock: Clock = {
    monotonicMs: () => inner.monotonicMs(),
    wallMs: () => inner.wallMs(),
    after: (delayMs, fire) => inner.after(Math.max(1, delayMs - 1), fire),
  };
  const moments: number[] = [];
  onEveryTick(clock, { intervalMs: 100 }, () => moments.push(clock.monotonicMs()));
  await inner.advance(300);
  assert.deepEqual(moments, [99, 199, 299]);
});

test('ticks: work that cancels itself: leaves no timer', async () => {
  const clock = new ManualClock();
  const cancel = onEveryTick(clock, { intervalMs: 100 }, () => cancel());
  await clock.advance(100);
  assert.equal(clock.pending, 0);
});

test('periodic task: on ticks: starts at once, then on each tick, and at once after a run that missed one', async () => {
  const clock = new ManualClock({ monotonicMs: 130 });
  const starts: number[] = [];
  const task = runPeriodically({ clock, logger: silentLogger, name: 'test', intervalMs: 100, phaseMs: 0 }, () => {
    starts.push(clock.monotonicMs());
    return new Promise((resolve) => clock.after(starts.length === 3 ? 120 : 10, resolve));
  });
  await clock.advance(400);
  task.stop();
  assert.deepEqual(starts, [130, 200, 300, 420, 500]);
});

test('ticks: a loop that needs its pause: is never much early, and settles on the ticks', async () => {
  const clock = new ManualClock({ monotonicMs: 250 });
  const moments: number[] = [];
  const loop = (): void => {
    moments.push(clock.monotonicMs());
    towardsNextTick(clock, { intervalMs: 1_000 }, loop);
  };
  loop();
  await clock.advance(4_000);
  assert.deepEqual(moments, [250, 1_150, 2_050, 3_000, 4_000]);
});
