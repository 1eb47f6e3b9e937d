import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryProblem } from '../../base/problem.ts';
import { withRetries } from './merge-mailbox.ts';
import { pauseAfter } from './merge-thread.ts';

/** When a request that fails for `outageMs` succeeds. */
async function resumesAfter(outageMs: number): Promise<number> {
  let [nowMs, failures] = [0, 0];
  const rest = async () => {
    nowMs += pauseAfter(++failures);
  };
  return await withRetries(rest, () =>
    nowMs < outageMs ? Promise.reject(temporaryProblem('NotActive', 'offline')) : Promise.resolve(nowMs),
  );
}

test('export and restore: continue soon after a failover, outlast a restart, and give up in the end', async () => {
  assert((await resumesAfter(3_000)) < 5_000);
  assert((await resumesAfter(10 * 60_000)) < 11 * 60_000);
  await assert.rejects(resumesAfter(20 * 60_000), { code: 'NotActive' });
});
