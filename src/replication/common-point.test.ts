import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { makeLsn } from '../base/lsn.ts';
import { lastCommonLsn, searchCommonLsn } from './common-point.ts';

const end = (epoch: number, number: number) => ({ epoch, lastLsn: makeLsn(epoch, number) });

test('common point: the copy is a prefix of the active one: it goes on at its end', () => {
  assert.equal(lastCommonLsn([end(1, 50), end(2, 9)], [end(1, 50), end(2, 4)]), makeLsn(2, 4));
});

test('common point: the old active one has a tail that nobody else has: it goes back to where the next epoch began', () => {
  assert.equal(lastCommonLsn([end(3, 100), end(4, 7)], [end(3, 105)]), makeLsn(3, 100));
});

test('common point: the copy missed several epochs: it goes on in the one it knows', () => {
  assert.equal(lastCommonLsn([end(3, 100), end(4, 7), end(5, 1)], [end(2, 9), end(3, 80)]), makeLsn(3, 80));
});

test('common point: epochs of a loser that the active one never saw: they count for nothing', () => {
  assert.equal(lastCommonLsn([end(3, 100), end(5, 1)], [end(3, 100), end(4, 3)]), makeLsn(3, 100));
});

test('common point: no epoch in common: there is none', () => {
  assert.equal(lastCommonLsn([end(7, 1)], [end(3, 100)]), 0);
  assert.equal(lastCommonLsn([end(7, 1)], []), 0);
});

test('common point: one epoch had two writers: the search finds the last equal record in few comparisons', async () => {
  const lengths = fc.array(fc.integer({ min: 1, max: 100_000 }), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(lengths, lengths, fc.nat(3), fc.nat(100_000), async (own, other, forkIndex, forkNumber) => {
      const rangesOf = (counts: readonly number[]) =>
        counts.map((count, index) => ({ ...end(index + 1, count), firstLsn: makeLsn(index + 1, 1) }));
      const lastEqualLsn = makeLsn(forkIndex + 1, forkNumber);
      let comparisons = 0;
      const found = await searchCommonLsn(rangesOf(own), rangesOf(other), async (lsn) => {
        comparisons += 1;
        return lsn <= lastEqualLsn;
      });
      const shared = own
        .slice(0, other.length)
        .map((count, index) => makeLsn(index + 1, Math.min(count, other[index] ?? 0)));
      const candidates = shared.map((lsn, index) =>
        lastEqualLsn > makeLsn(index + 1, 0) ? Math.min(lsn, lastEqualLsn) : 0,
      );
      assert.equal(found, Math.max(...candidates));
      assert(comparisons <= 2 * own.length + 17, `${comparisons} comparisons`);
    }),
  );
});
