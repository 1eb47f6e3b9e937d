import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { thresholdLimits } from '../limits.ts';
import { readFinding } from './rspamd-protocol.ts';
import { SpamThreshold } from './rspamd-threshold.ts';

/** tests/peers/rspamd.test.ts shows that rspamd responds like this. */
function story(thresholds: Record<string, number>, addedScore = 0) {
  const [clock, asked] = [new ManualClock(), [] as number[]];
  const threshold = new SpamThreshold(async ({ Settings = '' }) => {
    const score = JSON.parse(Settings).HOLDFAST_PROBE + addedScore;
    asked.push(score);
    const action = Object.entries(thresholds).findLast(([, from]) => score >= from)?.[0] ?? 'no action';
    return readFinding({ status: 200, text: JSON.stringify({ action, score }) });
  }, clock);
  return { threshold, clock, asked };
}

test('spam threshold: many messages at once, then a change: one search for each period', async () => {
  const thresholds = { greylist: 4, 'add header': 6.3, reject: 15 };
  const { threshold, clock, asked } = story(thresholds);
  assert.deepEqual(await Promise.all([threshold.find(), threshold.find()]), [6.3, 6.3]);
  thresholds['add header'] = 5;
  assert.deepEqual([await threshold.find(), asked.length], [6.3, 10]);
  await clock.advance(thresholdLimits.keptMs);
  assert.equal(await threshold.find(), 5);
});

test('spam threshold: no score leads to Junk, or the filter changes the score or fails: none is claimed', async () => {
  const failing = new SpamThreshold(async () => 'it is down', new ManualClock());
  const others = [story({ reject: 15 }), story({}), story({ 'add header': -1 }), story({ 'add header': 6 }, 2)];
  for (const each of [failing, ...others.map(({ threshold }) => threshold)]) assert.equal(await each.find(), undefined);
});
