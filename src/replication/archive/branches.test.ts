import assert from 'node:assert/strict';
import { test } from 'node:test';
import { branchAt, type Fork } from './branches.ts';

const fork = (number: number, endMs: number, foundMs: number): Fork => {
  return { number, behindLsn: 100 * number, logFromLsn: 0, endMs, foundMs };
};
const NOW_MS = 100_000;

test('branches: a restore point: is on the branch that was live then, and the end is on the newest', () => {
  const forks = [fork(1, 10_000, 12_000), fork(2, 30_000, 32_000)];
  const points = [undefined, { timeMs: 11_000 }, { timeMs: 20_000 }, { timeMs: 40_000 }, { lsn: 100 }, { lsn: 201 }];
  assert.deepEqual(
    points.map((point) => branchAt(forks, point, NOW_MS)),
    [2, 0, 1, 2, 0, 2],
  );
});

test('branches: a fork is found by a wrong clock: the other date decides', () => {
  for (const forks of [[fork(1, 10_000, 5)], [fork(1, 10_000, 9e12)], [fork(1, 9e12, 10_000)]]) {
    assert.deepEqual(
      [9_000, 11_000].map((timeMs) => branchAt(forks, { timeMs }, NOW_MS)),
      [0, 1],
    );
  }
});
