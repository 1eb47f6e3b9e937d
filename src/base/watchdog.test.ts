import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from './clock.ts';
import { ManualClock } from './testing/manual-clock.ts';
import { describeStall, type Effort, Watchdog, type WatchdogOptions } from './watchdog.ts';

const LIMIT_MS = 5_000;
const ASLEEP: Effort = { state: 'other', processorMs: 0, runQueueMs: 0, ioBytes: 0 };

/** `effort`: what the system says of the watched one, by the time. */
function watch(effort: (nowMs: number) => Partial<Effort> = () => ({}), options: Partial<WatchdogOptions> = {}) {
  const clock = new ManualClock();
  const deaths: { atMs: number; wasComputing: boolean }[] = [];
  const watchdog = new Watchdog({
    clock,
    limitMs: () => LIMIT_MS,
    effort: () => ({ ...ASLEEP, ...effort(clock.monotonicMs()) }),
    onDead: (wasComputing) => deaths.push({ atMs: clock.monotonicMs(), wasComputing }),
    ...options,
  });
  const live = async (forMs: number): Promise<void> => {
    for (let passedMs = 0; passedMs < forMs; passedMs += 250) {
      watchdog.heard();
      await clock.advance(250);
    }
  };
  return { clock, watchdog, deaths, live };
}

test('watchdog: a process falls silent: it is slow, then hung, and is ended once', async () => {
  const { clock, watchdog, deaths, live } = watch();
  await live(10_000);
  assert.equal(watchdog.stall, undefined);
  await clock.advance(2_000);
  assert.deepEqual(watchdog.stall, { of: 'process', isHung: false });
  await clock.advance(60_000);
  assert.deepEqual(watchdog.stall, { of: 'process', isHung: true });
  assert.deepEqual(deaths, [{ atMs: 10_000 + LIMIT_MS, wasComputing: false }]);
});

test('watchdog: it speaks again before the limit: nothing is left of the silence', async () => {
  const { clock, watchdog, deaths, live } = watch();
  for (let round = 0; round < 10; round++) {
    await clock.advance(LIMIT_MS - 1_000);
    await live(500);
  }
  assert.deepEqual([watchdog.stall, deaths], [undefined, []]);
});

test('watchdog: a loop: it is ended as one that computed, later where it was given more limits', async () => {
  const looping = (nowMs: number): Partial<Effort> => ({ state: 'runnable', processorMs: nowMs });
  for (const limitsToEnd of [1, 4]) {
    const { clock, deaths } = watch(looping, { limitsToEnd });
    await clock.advance(60_000);
    assert.deepEqual(deaths, [{ atMs: limitsToEnd * LIMIT_MS, wasComputing: true }]);
  }
});

test('watchdog: a busy machine: the wait for a processor does not count, booked or not', async () => {
  const starved = watch(() => ({ state: 'runnable' }));
  await starved.clock.advance(600_000);
  assert.deepEqual([starved.watchdog.stall, starved.deaths], [undefined, []]);
  const tenth = watch((nowMs) => ({ state: 'runnable', processorMs: nowMs / 10, runQueueMs: (nowMs * 9) / 10 }));
  await tenth.clock.advance(8 * LIMIT_MS);
  assert.deepEqual(tenth.deaths, []);
  await tenth.clock.advance(3 * LIMIT_MS);
  assert.equal(tenth.deaths.length, 1, 'its own time counts');
});

test('watchdog: a long turn that reads and writes: it is progress, for a minute or where turns may be long', async () => {
  const working = (nowMs: number): Partial<Effort> => ({ state: 'runnable', processorMs: nowMs, ioBytes: nowMs * 1e3 });
  const [bounded, unbounded] = [watch(working), watch(working, { hasLongTurns: true })];
  await bounded.clock.advance(55_000);
  assert.equal(bounded.watchdog.stall, undefined);
  await Promise.all([bounded.clock.advance(15_000), unbounded.clock.advance(600_000)]);
  assert.deepEqual([bounded.deaths.length, unbounded.deaths.length], [1, 0]);
});

test('watchdog: it waits for a disk in the kernel: the disk hangs at the limit, and it is ended only after a minute', async () => {
  const { clock, watchdog, deaths } = watch(() => ({ state: 'disk' }));
  await clock.advance(LIMIT_MS);
  assert.deepEqual([watchdog.stall, deaths], [{ of: 'disk', isHung: true }, []]);
  await clock.advance(55_000);
  assert.equal(deaths.length, 1);
});

test('watchdog: the whole machine stood still: that is no silence of the watched one', async () => {
  const inner = new ManualClock();
  let pausedMs = 0;
  const clock: Clock = {
    monotonicMs: () => inner.monotonicMs() + pausedMs,
    wallMs: () => 0,
    after: (delayMs, fire) => inner.after(delayMs, fire),
  };
  const { watchdog, deaths } = watch(undefined, { clock });
  pausedMs = 3_600_000;
  await inner.advance(500);
  assert.deepEqual([watchdog.stall, deaths], [undefined, []]);
});

test('watchdog: pulses come and the probe does not: the disk hangs, gets no second probe, and is well when it answers', async () => {
  const { watchdog, deaths, live } = watch();
  const synced = Promise.withResolvers<void>();
  let probes = 0;
  watchdog.probeWith(() => {
    probes += 1;
    return synced.promise;
  });
  await live(LIMIT_MS + 1_000);
  assert.deepEqual([watchdog.stall, probes], [{ of: 'disk', isHung: true }, 1]);
  await live(600_000);
  synced.resolve();
  await live(250);
  assert.deepEqual([watchdog.stall, deaths], [undefined, []]);
});

test('watchdog: the probe fails: the disk is named with its error, until a probe succeeds', async () => {
  const { watchdog, live } = watch();
  watchdog.probeWith(() => Promise.reject(new Error('Cannot sync probe: EIO.')));
  await live(1_000);
  assert.ok(watchdog.stall?.isHung);
  assert.equal(describeStall(watchdog.stall, '/disk'), 'the disk with /disk fails: Cannot sync probe: EIO');
  watchdog.probeWith(() => Promise.resolve());
  await live(1_000);
  assert.equal(watchdog.stall, undefined);
});

test('watchdog: stopped: no timer is left', async () => {
  const { clock, watchdog, live } = watch();
  await live(1_000);
  watchdog.stop();
  assert.equal(clock.pending, 0);
});
