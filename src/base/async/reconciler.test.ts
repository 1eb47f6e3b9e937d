import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../logger.ts';
import { temporaryProblem } from '../problem.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { Reconciler } from './reconciler.ts';

const pauses = { afterChangeMs: 2, firstRetryMs: 1, longestRetryMs: 4, recheckMs: 20 };

function start(run: () => Promise<boolean>) {
  const [clock, errors] = [new ManualClock(), [] as string[]];
  const logger = { ...silentLogger, error: (_: object, text: string) => void errors.push(text) };
  let runs = 0;
  const reconciler = new Reconciler<string | undefined>(
    { clock, logger },
    {
      name: 'work',
      pauses,
      stateOf: (value) => value,
      run: () => {
        runs += 1;
        return run();
      },
    },
  );
  /** Polls once a millisecond, and returns the polls that started a run. */
  const poll = async (value: string | undefined, count: number) => {
    const started: number[] = [];
    for (let number = 0; number < count; number++) {
      const before = runs;
      await reconciler.seen(value);
      if (runs > before) started.push(number);
      clock.skip(1);
    }
    return started;
  };
  return { reconciler, poll, errors };
}

test('reconciler: the work succeeds: it runs after each change, and otherwise rarely', async () => {
  const { reconciler, poll } = start(() => Promise.resolve(true));
  assert.deepEqual(await poll('a', 30), [2, 22]);
  assert.deepEqual(await poll('b', 5), [2]);
  reconciler.invalidate();
  assert.deepEqual(await poll('b', 5), [2]);
  assert.deepEqual(await poll(undefined, 50), []);
  assert.deepEqual(await poll('b', 5), [2]);
});

test('reconciler: the work fails: the pauses grow until the next change, and only bugs are logged', async () => {
  const outcomes: [() => Promise<boolean>, number][] = [
    [() => Promise.resolve(false), 0],
    [() => Promise.reject(temporaryProblem('NoQuorum', 'no quorum')), 0],
    [() => Promise.reject(new Error('a bug')), 8],
  ];
  for (const [run, logged] of outcomes) {
    const { poll, errors } = start(run);
    assert.deepEqual(await poll('a', 15), [2, 3, 5, 9, 13]);
    assert.deepEqual(await poll('b', 6), [2, 3, 5]);
    assert.deepEqual(
      errors,
      Array.from({ length: logged }, () => 'work: internal error'),
    );
  }
});

test('reconciler: a change or an invalidation during a run: no second run starts, and another follows', async () => {
  for (const isInvalidated of [false, true]) {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const { reconciler, poll } = start(() => promise);
    const next = isInvalidated ? 'a' : 'b';
    await poll('a', 2);
    const running = reconciler.seen('a');
    if (isInvalidated) reconciler.invalidate();
    assert.deepEqual(await poll(next, 50), []);
    resolve(true);
    await running;
    assert.deepEqual(await poll(next, 5), [2]);
  }
});
