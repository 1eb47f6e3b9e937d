import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeLsn } from '../../base/lsn.ts';
import { type ForkFacts, forkPoint, isFork, skipsPast } from './find-fork.ts';
import type { HistoryDescription } from './history-service.ts';

const range = (epoch: number, first: number, last: number) => ({
  epoch,
  firstLsn: makeLsn(epoch, first),
  lastLsn: makeLsn(epoch, last),
});

/** This copy has committed 3:50. The active copy left epoch 3 after record 20. */
function facts(
  own: Partial<HistoryDescription> = {},
  active: Partial<HistoryDescription> = {},
  commonLsn = makeLsn(3, 20),
): ForkFacts {
  const log = { signature: 'aa', databaseLsn: makeLsn(3, 10), isComplete: true };
  return {
    own: { ...log, epochs: [range(3, 1, 55)], committedLsn: makeLsn(3, 50), ...own },
    active: {
      ...log,
      epochs: [range(3, 1, 20), range(68, 1, 9)],
      committedLsn: makeLsn(68, 9),
      lossyEpoch: 0,
      ...active,
    },
    commonLsn,
  };
}

const unverified = { epoch: 68, fromLsn: makeLsn(3, 20) };

test('fork: the active history lacks a committed record: it is one, also after an earlier loss', () => {
  assert(isFork(facts()));
  assert(isFork(facts({}, { lossyEpoch: 3 })));
});

test('fork: an uncommitted tail, a recorded loss or another log stream: none', () => {
  assert(!isFork(facts({ committedLsn: makeLsn(3, 20) })));
  assert(!isFork(facts({}, { lossyEpoch: 4 })));
  assert(!isFork(facts({}, { signature: 'bb' })));
});

test('fork: an async failover that reached the hint: it is one only if this database is beyond that', () => {
  const active = { lossyEpoch: 68, unsuspectedFromLsn: makeLsn(3, 20) };
  assert(!isFork(facts({}, active)));
  assert(isFork(facts({ databaseLsn: makeLsn(3, 21) }, active)));
  assert(skipsPast(facts({ databaseLsn: makeLsn(3, 21) }, active)));
});

test("fork: the active copy's log begins after this one's end: only an unverified start proves one", () => {
  const epochs = [range(68, 500, 900)];
  assert(!isFork(facts({}, { epochs }, 0)));
  assert(isFork(facts({}, { epochs, unverified }, 0)));
  assert(!isFork(facts({ committedLsn: makeLsn(3, 20) }, { epochs, unverified }, 0)));
  assert(!isFork(facts({ committedLsn: makeLsn(68, 20) }, { epochs, unverified }, 0)));
});

test("fork: this copy's log begins after the fork: the point is known from an unverified start only", () => {
  const own = { epochs: [range(3, 40, 55)] };
  assert(isFork(facts(own, {}, 0)));
  assert.equal(forkPoint(facts(own, {}, 0)), 0);
  assert.equal(forkPoint(facts(own, { unverified }, 0)), unverified.fromLsn);
});

test('fork: UIDs are safe only if the active history skipped from the common record, and past every epoch here', () => {
  assert(skipsPast(facts({}, { unverified })));
  assert(!skipsPast(facts()));
  assert(!skipsPast(facts({}, { unverified }, makeLsn(3, 19))));
  assert(!skipsPast(facts({ epochs: [range(3, 1, 55), range(68, 1, 2)] }, { unverified })));
});
