/** Archives with several senders, restarts and resent batches, in which one clock at a time is far wrong. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/random.ts';
import { HOUR_MS } from '../../../base/units.ts';
import { correctedTimes } from './clock-corrections.ts';

const ERRORS_MS = [2, 72, 87_600].flatMap((hours) => [hours * HOUR_MS, -hours * HOUR_MS]);
const START_MS = Date.UTC(2026, 0, 1);
const SLACK_MS = 4_000;

function drawArchive(seed: number) {
  const random = new SeededRandom(seed);
  let [nowMs, lastSender, lsn, wrongHost, errorMs] = [START_MS, 0, 0, -1, 0];
  const start = () => ({ sender: ++lastSender, startMs: nowMs, hasSent: false });
  const hosts = [start(), start()];
  const batches = [];
  const laterMs = random.below(3) === 0 ? 40 * 24 * HOUR_MS : 1_000;
  for (let step = 0, host = 0; step < 60; step++) {
    nowMs += 500 + random.below(random.below(10) === 0 ? 60_000 : 3_000);
    if (step > 3 && random.below(12) === 0) {
      wrongHost = wrongHost < 0 ? random.below(2) : -1;
      errorMs = ERRORS_MS[random.below(ERRORS_MS.length)] ?? 0;
    }
    // Long afterwards, a clock that was wrong to the end cannot be told from downtime.
    if (step > 45 && laterMs > HOUR_MS) wrongHost = -1;
    if (random.below(4) === 0) host = 1 - host;
    if (step > 3 && random.below(15) === 0) hosts[host] = start();
    const process = hosts[host] ?? assert.fail();
    const isResent = step > 3 && random.below(8) === 0;
    const sentMs = nowMs + (host === wrongHost ? errorMs : 0);
    const notBeforeMs = isResent || (step > 3 && !process.hasSent) ? 0 : sentMs - 500;
    const clock = { sender: process.sender, monotonicMs: nowMs - process.startMs, notBeforeMs };
    process.hasSent = true;
    batches.push({ lastLsn: isResent ? 1 + random.below(lsn) : ++lsn, trueMs: nowMs, sentMs, clock });
  }
  return { batches: batches.sort((one, other) => one.lastLsn - other.lastLsn), nowMs: nowMs + laterMs };
}

function faultOf(seed: number): string | undefined {
  const { batches, nowMs } = drawArchive(seed);
  const times = correctedTimes(batches, nowMs, nowMs);
  const right = batches.filter(({ sentMs, trueMs }) => sentMs === trueMs);
  for (const [index, { trueMs, lastLsn, clock }] of batches.entries()) {
    const timeMs = times[index] ?? assert.fail();
    const errorMs = timeMs - trueMs;
    const isMeasurable = clock.notBeforeMs > 0 && right.some((each) => each.clock.sender === clock.sender);
    if (isMeasurable && Math.abs(errorMs) > SLACK_MS) return `batch ${index} is dated ${errorMs} ms wrongly`;
    const earlier = right.filter((each) => each.lastLsn <= lastLsn).map((each) => each.clock.notBeforeMs);
    if (timeMs < Math.max(...earlier) - SLACK_MS) return `batch ${index} is dated before earlier records`;
  }
  return undefined;
}

test('clock corrections: random archives: a sender that ever had the right time is dated exactly, and none too early', () => {
  const faults = Array.from({ length: 2_000 }, (_, seed) => [seed, faultOf(seed)]).filter(([, fault]) => fault);
  assert.deepEqual(faults.slice(0, 10), [], `${faults.length} archives`);
});
