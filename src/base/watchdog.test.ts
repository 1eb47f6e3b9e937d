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
  const synced = Promise.withResolvers<undefined>();
  let probes = 0;
  watchdog.probeWith(() => {
    probes += 1;
    return synced.promise;
  });
  await live(LIMIT_MS + 1_000);
  assert.deepEqual([watchdog.stall, probes], [{ of: 'disk', isHung: true }, 1]);
  await live(600_000);
  synced.resolve(undefined);
  await live(250);
  assert.deepEqual([watchdog.stall, deaths], [undefined, []]);
});

test('watchdog: the probe fails: the disk is named with its error, until a probe succeeds', async () => {
  const { watchdog, live } = watch();
  watchdog.probeWith(() => Promise.reject(new Error('Cannot sync probe: EIO.')));
  await live(1_000);
  assert.ok(watchdog.stall?.isHung);
  assert.equal(describeStall(watchdog.stall, '/disk'), 'the disk with /disk fails: Cannot sync probe: EIO');
  watchdog.probeWith(() => Promise.resolve(undefined));
  await live(1_000);
  assert.equal(watchdog.stall, undefined);
});

test('watchdog: stopped: no timer is left', async () => {
  const { clock, watchdog, live } = watch();
  await live(1_000);
  watchdog.stop();
  assert.equal(clock.pending, 0);
});

test('watchdog: one pulse a check, now before it and now after it: none is missed', async () => {
  let silentChecks = 0;
  const clock = new ManualClock();
  // Timers of one moment fire in the order in which they were set, so these pulses precede their checks.
  for (const atMs of [500, 1_500, 2_500]) clock.after(atMs, () => watched.heard());
  const effort = (): Effort => ({ ...ASLEEP, ioBytes: ++silentChecks });
  const watched = new Watchdog({ clock, limitMs: () => LIMIT_MS, effort, onDead: () => undefined });
  for (const atMs of [0, 1_001, 2_001]) clock.after(atMs, () => watched.heard());
  await clock.advance(3_000);
  assert.equal(silentChecks, 0);
});

test('watchdog: checks come late by varying amounts: a silent process is ended at the same check', async () => {
  const inner = new ManualClock();
  const clock: Clock = {
    monotonicMs: () => inner.monotonicMs(),
    wallMs: () => 0,
    after: (delayMs, fire) => inner.after(delayMs + (inner.monotonicMs() === 0 ? 20 : 0), fire),
  };
  const { watchdog, deaths } = watch(undefined, { clock });
  watchdog.heard();
  await inner.advance(500 + LIMIT_MS);
  assert.equal(deaths.length, 1);
});

test('watchdog: real syncs replace the probes, then the disk freezes: it is hung within 6 s of the last sync', async () => {
  for (let frozenMs = 3_000; frozenMs < 4_000; frozenMs += 50) {
    const { clock, watchdog, live } = watch();
    let probes = 0;
    watchdog.probeWith((recentMs) => {
      if (clock.monotonicMs() - frozenMs < recentMs) return Promise.resolve('skipped');
      probes += 1;
      return new Promise(() => undefined);
    });
    while (watchdog.stall?.isHung !== true) await live(250);
    const tookMs = clock.monotonicMs() - frozenMs;
    assert.ok(tookMs >= LIMIT_MS && tookMs <= LIMIT_MS + 1_000, `${tookMs} ms`);
    assert.equal(probes, 1);
  }
});

test('watchdog: an idle disk: is probed once a second, and a probe on request accepts no earlier sync', async () => {
  const { watchdog, live } = watch();
  const accepted: number[] = [];
  watchdog.probeWith(async (recentMs) => void accepted.push(recentMs));
  await live(1_000);
  accepted.length = 0;
  await live(2_250);
  await watchdog.probe();
  assert.deepEqual(accepted, [500, 500, 0]);
});
