import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HistoryPoint } from '../../admin/monitoring/history.ts';
import { describeLine, lineOf, loneValues } from './plot-line.ts';

test('console: a plot: nobody looked, or nothing was measured: a gap, and a dot for what stands alone', () => {
  const point = (atMs: number, replyMs: number | null) => ({ atMs, values: { replyMs } }) as HistoryPoint;
  const line = lineOf([point(0, 7), point(2, 9), point(10, 0), point(12, null), point(14, null)], 'replyMs', 3);
  assert.deepEqual(line[0], [0, 2, 6, 10, 12, 14]);
  assert.deepEqual(line[1], [7, 9, null, 0, null, null]);
  assert.deepEqual(loneValues(line), [3]);
  assert.equal(describeLine(line, 3, String), 'Last 0, peak 9');
  assert.equal(describeLine([[0], [null]], 3, String), 'No data');
});
