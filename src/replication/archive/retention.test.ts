import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countExpired } from './retention.ts';

/** Times are in days: 30 are kept, with a base every 7. */
function expired(days: readonly number[], nowMs: number, currentIndex = -1): number {
  const bases = days.map((takenMs, lsn) => ({ name: `${lsn}`, lsn, takenMs, logFromLsn: 0, sizeBytes: 0 }));
  return countExpired(bases, {
    keepMs: 30,
    baseIntervalMs: 7,
    agesMs: days.map((day) => nowMs - day),
    current: bases.at(currentIndex) ?? assert.fail(),
  });
}

const WEEKLY = [0, 7, 14, 21, 28, 35, 42, 49];

test('retention: weekly bases: the newest one before the retention stays', () => {
  assert.deepEqual(
    [36, 37, 43, 44, 50].map((now) => expired(WEEKLY, now)),
    [0, 1, 1, 2, 2],
  );
});

test('retention: a clock that is a year ahead: a month of bases stays', () => {
  assert.equal(expired([...WEEKLY, 415], 415), 3);
});

test('retention: a base that was taken by a wrong clock: takes none with it that is within the retention', () => {
  assert.equal(expired([30, 32, 34, 36, 38, 40, -9_000, 44], 50), 0);
});

test('retention: the base that a restore needs: stays, however old', () => {
  assert.equal(expired(WEEKLY, 100, 1), 1);
});
