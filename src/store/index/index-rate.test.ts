import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IndexRate } from './index-rate.ts';

function watching() {
  const pace = new IndexRate();
  return (second: number, indexed: number, backlog: number) =>
    pace.secondsLeft({ atMs: second * 1_000, indexed, backlog });
}

test('index pace: an import: no time is promised at first, then that of the backlog at the pace so far', () => {
  const at = watching();
  assert.deepEqual([at(0, 0, 9_000), at(0.3, 500, 8_500), at(2, 2_000, 7_000)], [null, null, 7]);
  assert.equal(at(4, 4_000, 20_000), 20, 'more has come than was done');
});

test('index pace: the machine becomes busy: after a minute only the new pace counts', () => {
  const at = watching();
  for (let second = 0; second <= 100; second++) at(second, 1_000 * second, 200_000 - 1_000 * second);
  for (let second = 1; second < 60; second++) at(100 + second, 100_000 + 10 * second, 100_000 - 10 * second);
  assert.equal(at(160, 100_600, 99_400), 9_940);
});

test('index pace: hours without work are no part of the next backlog, and one that stands still has no end', () => {
  const at = watching();
  assert.deepEqual([at(0, 0, 50), at(1, 50, 0), at(9_000, 50, 300), at(9_001, 150, 200)], [null, 0, null, 2]);
  assert.deepEqual([at(9_030, 150, 200), at(9_100, 150, 200)], [60, null]);
});
