import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DAY_MS, MINUTE_MS } from '../../base/units.ts';
import {
  agedLsn,
  datesWithin,
  endPeriod,
  noteRemoval,
  type Period,
  parsePeriods,
  printPeriods,
} from './passed-time.ts';

const emptyTally = () => ({ removedFromMs: 0, removedToMs: 0 });

test('passed time: any clock, any periods: what was removed within the age has a date that is known as recent', async () => {
  const step = fc.record({
    passedMs: fc.integer({ min: 0, max: 3 * DAY_MS }),
    dates: fc.array(fc.integer({ min: 1, max: 4e12 }), { maxLength: 3 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), fc.integer({ min: 0, max: 30 * DAY_MS }), (steps, ageMs) => {
      const tally = emptyTally();
      let periods: readonly Period[] = [];
      const removals: { dateMs: number; atMs: number; lsn: number }[] = [];
      let nowMs = 0;
      let lsn = 1;
      for (const { passedMs, dates } of steps) {
        for (const dateMs of dates) {
          noteRemoval(tally, dateMs);
          removals.push({ dateMs, atMs: nowMs, lsn: lsn++ });
        }
        nowMs += passedMs;
        periods = endPeriod(periods, tally, { passedMs, endLsn: lsn++ });
      }
      const recent = datesWithin(periods, tally, ageMs);
      const aged = agedLsn(periods, ageMs);
      for (const removal of removals.filter(({ atMs }) => nowMs - atMs < ageMs)) {
        const isKnown = recent && removal.dateMs >= recent.fromMs && removal.dateMs <= recent.toMs;
        assert.ok(recent === undefined || isKnown);
        assert.ok(removal.lsn > aged);
      }
      assert.deepEqual(parsePeriods(printPeriods(periods)), periods);
    }),
  );
});

test('passed time: two months, counted every ten minutes: some hundred periods, each short for its age', () => {
  const tally = emptyTally();
  let periods: readonly Period[] = [];
  const count = (60 * DAY_MS) / (10 * MINUTE_MS);
  for (let at = 1; at <= count; at++) {
    noteRemoval(tally, at);
    periods = endPeriod(periods, tally, { passedMs: 10 * MINUTE_MS, endLsn: at });
  }
  assert.ok(periods.length < 500, `${periods.length} periods`);
  const behind = (14 * DAY_MS) / (10 * MINUTE_MS);
  const oldest = datesWithin(periods, tally, 14 * DAY_MS)?.fromMs ?? 0;
  assert.ok(oldest <= count - behind + 1 && oldest > count - behind * 1.07, `${count - oldest}`);
});

test('passed time: not counted for long enough: nothing is known to be old, but for what is kept for no time', () => {
  const tally = emptyTally();
  noteRemoval(tally, 5);
  assert.equal(datesWithin([], tally, 1), undefined);
  assert.equal(datesWithin([], tally, 0), null);
  assert.equal(agedLsn([], 1), 0);
  const periods = endPeriod([], tally, { passedMs: 2, endLsn: 9 });
  assert.deepEqual(datesWithin(periods, tally, 1), { fromMs: 5, toMs: 5 });
  assert.equal(agedLsn(periods, 1), 0);
});
