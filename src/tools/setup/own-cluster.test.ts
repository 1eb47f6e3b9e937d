import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { repeatDuringOutage } from './own-cluster.ts';

/** The step fails with these codes, and then succeeds. Returns the outcome and the number of notices. */
async function outcomeAfter(...codes: string[]): Promise<readonly [string, number]> {
  const clock = new ManualClock();
  const printed: string[] = [];
  const step = async (): Promise<string> => {
    const code = codes.shift();
    if (code === 'host not seen yet') throw temporaryProblem('CopyRefused', 'Cannot create a copy on node2.');
    if (code !== undefined) throw new Problem(code, 'Cannot ask node2.');
    return 'done';
  };
  const outcome = repeatDuringOutage(clock, step, (line) => printed.push(line)).catch(({ code }: Problem) => code);
  for (let second = 0; second < 200; second++) await clock.advance(1_000);
  return [await outcome, printed.length];
}

test('join: a step gets no answer: it is repeated for three minutes, and a refusal never', async () => {
  assert.deepEqual(await outcomeAfter('ChannelClosed', 'TimedOut', 'NoQuorum', 'ClusterUnreachable'), ['done', 1]);
  assert.deepEqual(await outcomeAfter(...Array(91).fill('ChannelClosed')), ['ChannelClosed', 1]);
  assert.deepEqual(await outcomeAfter('host not seen yet'), ['done', 1]);
  assert.deepEqual(await outcomeAfter('CopyRefused'), ['CopyRefused', 0]);
});
