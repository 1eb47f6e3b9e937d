import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { repeatIfUnanswered } from './own-cluster.ts';

/** The step fails with these codes, and then succeeds. Returns the outcome and the number of notices. */
async function outcomeAfter(...codes: string[]): Promise<readonly [string, number]> {
  const clock = new ManualClock();
  const printed: string[] = [];
  const step = async (): Promise<string> => {
    const code = codes.shift();
    if (code !== undefined) throw new Problem(code, 'Cannot ask node2.');
    return 'done';
  };
  const outcome = repeatIfUnanswered(clock, step, (line) => printed.push(line)).catch(({ code }: Problem) => code);
  for (let second = 0; second < 30; second++) await clock.advance(1_000);
  return [await outcome, printed.length];
}

test('join: a step gets no answer: it is repeated three times, and a refusal never', async () => {
  assert.deepEqual(await outcomeAfter('ChannelClosed', 'TimedOut', 'Unreachable'), ['done', 3]);
  assert.deepEqual(await outcomeAfter(...Array(4).fill('ChannelClosed')), ['ChannelClosed', 3]);
  assert.deepEqual(await outcomeAfter('CopyRefused'), ['CopyRefused', 0]);
});
