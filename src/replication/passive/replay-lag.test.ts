import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastLsnBefore, ReplayLag } from './replay-lag.ts';

const closed = [
  { lastLsn: 10, createdMs: 1_000 },
  { lastLsn: 20, createdMs: 2_000 },
  { lastLsn: 30, createdMs: 3_000 },
];

test('replay lag: a file counts when the one after it is old enough, so that all its records are', () => {
  assert.equal(lastLsnBefore(closed, 4_000, 4_000), 30);
  assert.equal(lastLsnBefore(closed, 4_000, 3_999), 20);
  assert.equal(lastLsnBefore(closed, 4_000, 2_000), 10);
  assert.equal(lastLsnBefore(closed, 4_000, 1_999), 0);
  assert.equal(lastLsnBefore([], null, 9_000), 0);
});

test('replay lag: a clock that was set back between two files delays, and never hurries', () => {
  const back = [closed[0]!, { lastLsn: 20, createdMs: 9_000 }, { lastLsn: 30, createdMs: 2_500 }];
  assert.equal(lastLsnBefore(back, 2_600, 2_550), 20);
  assert.equal(lastLsnBefore(back, 2_600, 1_000), 0);
});

test('replay lag: the log is closed while its tail is cut off: nothing is replayed and all is kept', () => {
  const files = {
    isOpen: false,
    fileCreatedMs: null,
    get log(): never {
      throw new Error('The log is closed');
    },
  };
  const lag = () => ({ replayLagMs: 1_000, truncationLagMs: 0 });
  const standby = new ReplayLag({ files, clock: { wallMs: () => 9_000 }, lag });
  assert.equal(standby.limitLsn, 0);
  assert.deepEqual(standby.logNeeds, [{ lsn: 0, isAbsent: false }]);
});
