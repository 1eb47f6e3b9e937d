import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../logger.ts';
import { temporaryProblem } from '../problem.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import {
  type BackgroundJob,
  BackgroundRunner,
  backgroundLimits as limits,
  type Priority,
} from './background-runner.ts';

function start() {
  const clock = new ManualClock();
  const log = { lsn: 0, isBusy: false, commit: Promise.resolve() };
  const errors: unknown[] = [];
  const runner = new BackgroundRunner({
    clock,
    logger: { ...silentLogger, error: (fields) => void errors.push(fields) },
    appliedLsn: () => (log.isBusy ? ++log.lsn : log.lsn),
    settled: () => log.commit,
  });
  /** A job of `count` steps, each of which holds the thread for `stepMs`. */
  const add = (count: number, stepMs = 1, priority: Priority = 'normal') => {
    const progress = { steps: 0 };
    runner.add({
      name: 'steps',
      dueMs: () => (progress.steps < count ? 0 : Infinity),
      priority: () => priority,
      run: async (pacer) => {
        for (; progress.steps < count; progress.steps++) {
          await pacer.step();
          clock.skip(stepMs);
        }
      },
    });
    return progress;
  };
  return { clock, log, errors, runner, add };
}

test('background runner: many long jobs: equal shares of half the thread, and one slice between requests', async () => {
  const { clock, add } = start();
  const jobs = Array.from({ length: 20 }, () => add(Infinity));
  const total = (): number => jobs.reduce((sum, { steps }) => sum + steps, 0);
  let [seen, most] = [0, 0];
  const request = (): void => {
    [most, seen] = [Math.max(most, total() - seen), total()];
    clock.after(1, request);
  };
  request();
  await clock.advance(2_000);
  assert.equal(most, limits.sliceMs);
  assert.deepEqual(new Set(jobs.map(({ steps }) => steps)), new Set([50]));
});

test('background runner: steps that take no time, as in the simulator: slices still end', async () => {
  const { clock, add } = start();
  const job = add(10_000, 0);
  await clock.advance(3 * limits.pauseMs);
  assert.equal(job.steps, 3 * limits.stepsPerSlice - 1);
});

for (const [priority, slices] of [
  ['high', 402],
  ['normal', 89],
  ['low', 4],
] as const)
  test(`background runner: clients never stop changing the group: a ${priority} priority still advances`, async () => {
    const { clock, log, add } = start();
    log.isBusy = true;
    const job = add(Infinity, limits.sliceMs, priority);
    await clock.advance(4_020);
    assert.equal(job.steps, slices);
  });

test('background runner: a commit is late, and then fails: no slice begins until it has ended', async () => {
  const { clock, log, add } = start();
  const { promise, reject } = Promise.withResolvers<void>();
  log.commit = promise;
  const job = add(3);
  await clock.advance(1_000);
  assert.equal(job.steps, 0);
  reject(new Error('The commit failed'));
  await clock.advance(100);
  assert.equal(job.steps, 3);
});

test('background runner: work comes and goes: one run at a time, when it is due, and no timer at rest', async () => {
  const { clock, runner } = start();
  let dueMs = Infinity;
  const startsMs: number[] = [];
  const run = async (): Promise<void> => {
    startsMs.push(clock.monotonicMs());
    runner.wake();
    await new Promise<void>((resolve) => clock.after(100, resolve));
    dueMs = Infinity;
  };
  runner.add({ name: 'timed', dueMs: () => dueMs, run });
  assert.equal(clock.pending, 0);
  dueMs = 500;
  runner.wake();
  await clock.advance(1_000);
  assert.deepEqual([startsMs, clock.pending], [[500 + limits.pauseMs], 0]);
});

test('background runner: jobs fail or hang: the others finish, and only a lasting error is logged', async () => {
  const { clock, errors, runner, add } = start();
  const runs = { busy: 0, broken: 0, hung: 0 };
  const failing = (name: keyof typeof runs, outcome: () => Promise<void>): BackgroundJob => ({
    name,
    dueMs: () => 0,
    run: () => {
      runs[name]++;
      return outcome();
    },
  });
  runner.add(
    failing('busy', () => Promise.reject(temporaryProblem('LogBusy', 'Cannot accept a change'))),
    failing('broken', () => Promise.reject(new Error('a bug'))),
    failing('hung', () => new Promise(() => undefined)),
  );
  const job = add(100);
  await clock.advance(limits.retryAfterErrorMs + limits.retryMs / 2);
  assert.deepEqual([job.steps, runs], [100, { busy: 61, broken: 2, hung: 1 }]);
  assert.deepEqual(errors, Array(2).fill({ job: 'broken', error: 'a bug' }));
  assert.deepEqual(runner.failures, ['broken: a bug']);
  runner.stopJobs();
  assert.deepEqual(runner.failures, []);
});

test('background runner: a failed job succeeds: it is no longer reported', async () => {
  const { clock, runner } = start();
  let runs = 0;
  runner.add({
    name: 'expiry',
    dueMs: () => (runs < 2 ? 0 : Infinity),
    run: async () => assert.ok(runs++ > 0, 'a bug'),
  });
  await clock.advance(limits.retryMs);
  assert.deepEqual(runner.failures, ['expiry: a bug']);
  await clock.advance(limits.retryAfterErrorMs);
  assert.deepEqual(runner.failures, []);
});

test('background runner: the jobs are stopped: none takes another step, and later ones run', async () => {
  const { clock, errors, runner, add } = start();
  const jobs = [add(Infinity), add(Infinity)];
  runner.add({ name: 'later', dueMs: () => 10_000, run: () => assert.fail('It was stopped') });
  await clock.advance(100);
  runner.stopJobs();
  const before = structuredClone(jobs);
  await clock.advance(100);
  assert.deepEqual([jobs, errors, clock.pending], [before, [], 0]);
  const next = add(20);
  await clock.advance(20_000);
  assert.deepEqual([next.steps, errors], [20, []]);
});
