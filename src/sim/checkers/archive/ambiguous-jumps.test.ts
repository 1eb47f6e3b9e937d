import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MINUTE_MS } from '../../../base/units.ts';
import { ambiguousRanges } from './ambiguous-jumps.ts';

/** A sending every 10 minutes; the clock is behind by an hour from `fromMinute` on. */
function isAmbiguous(spans: readonly (readonly [number, number])[], fromMinute: number): boolean {
  const minutes = spans.flatMap(([from, to]) => Array.from({ length: (to - from) / 10 + 1 }, (_, n) => from + 10 * n));
  const sendings = minutes.map((at) => ({ atMs: at * MINUTE_MS, errorMs: at < fromMinute ? 0 : -60 * MINUTE_MS }));
  return ambiguousRanges(sendings).length > 0;
}

test('ambiguous jumps: only a downtime at the jump, or beside the shorter and right side, exempts a restore', () => {
  const spans = [
    [0, 100],
    [200, 400],
  ] as const;
  assert.equal(isAmbiguous([[0, 400]], 50), false, 'no downtime');
  assert.equal(isAmbiguous(spans, 200), true, 'the downtime hides the jump');
  assert.equal(isAmbiguous(spans, 230), true, 'the right side is shorter');
  assert.equal(isAmbiguous(spans, 370), false, 'the wrong side is shorter');
});

test('ambiguous jumps: two downtimes around the right side: they exempt a restore if they hide the jump together', () => {
  const count = (gapMinutes: number, endMinutes: number): number => {
    const right = Array.from({ length: 11 }, (_, n) => gapMinutes + 10 * n);
    const sendings = [...right, gapMinutes + 100 + endMinutes].map((at) => ({ atMs: at * MINUTE_MS, errorMs: 0 }));
    return ambiguousRanges([{ atMs: 0, errorMs: 180 * MINUTE_MS }, ...sendings]).length;
  };
  assert.deepEqual([count(80, 70), count(80, 50), count(30, 120), count(130, 30)], [1, 0, 0, 0]);
});
