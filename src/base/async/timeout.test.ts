import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../clock.ts';
import { backoffMs, retry } from './retry.ts';
import { withDeadline, withTimeout } from './timeout.ts';

/** Fires each timer in the next turn, and records the delays and cancellations. */
function hastyClock() {
  const calls: (number | 'cancel')[] = [];
  const clock: Clock = {
    monotonicMs: () => 100,
    wallMs: () => 0,
    after: (delayMs, fire) => {
      calls.push(delayMs);
      const turn = setImmediate(fire);
      return () => {
        calls.push('cancel');
        clearImmediate(turn);
      };
    },
  };
  return { clock, calls };
}

test('timeout: work that settles in time: gives its outcome and cancels the timer', async () => {
  const { clock, calls } = hastyClock();
  assert.equal(await withTimeout(clock, 5, Promise.resolve('done'), assert.fail), 'done');
  await assert.rejects(withTimeout(clock, 6, Promise.reject(new Error('broken'))), /broken/);
  assert.deepEqual(calls, [5, 'cancel', 6, 'cancel']);
});

test('timeout: work that is late: gives the fallback or the error, and drops a later failure', async () => {
  const { clock, calls } = hastyClock();
  const work = Promise.withResolvers<never>();
  assert.equal(await withTimeout(clock, 5, work.promise), undefined);
  assert.equal(await withTimeout(clock, 5, work.promise, () => 'late'), 'late');
  await assert.rejects(withDeadline(clock, 90, 'read', work.promise), { code: 'TimedOut', temporary: true });
  assert.equal(calls.at(-2), 0);
  work.reject(new Error('too late to matter'));
});

test('retry: failures: pause as the caller decides, until a success or until the caller gives up', async () => {
  for (const succeedsAt of [4, 9]) {
    const { clock, calls } = hastyClock();
    let attempts = 0;
    const attempt = async () => (++attempts === succeedsAt ? 'done' : assert.fail(`attempt ${attempts}`));
    const result = retry(clock, attempt, (_error, retries) => (retries < 3 ? backoffMs(retries, 10, 30) : undefined));
    assert.equal(await result.catch((error) => error.message), succeedsAt === 4 ? 'done' : 'attempt 4');
    assert.deepEqual(calls, [10, 20, 30]);
  }
  assert.deepEqual([backoffMs(5_000, 0, 30), backoffMs(5_000, 1, 30)], [0, 30]);
});
