import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countUnneeded, type LogBounds, type RetentionFacts } from './log-retention.ts';

const SIZE = 10;
/** Ten records in each: the first file ends with the record 10. */
const files = Array.from({ length: 20 }, (_, index) => ({ lastLsn: (index + 1) * 10, sizeBytes: SIZE }));
const bounds: LogBounds = { keptLogFiles: 0, absentLogBytes: 1_000, marginBytes: 50 };
const facts: RetentionFacts = {
  files,
  checkpointedLsn: 201,
  backedUpLsn: Number.MAX_SAFE_INTEGER,
  needs: [],
  freeBytes: null,
};

const count = (change: Partial<RetentionFacts>, changedBounds: Partial<LogBounds> = {}) =>
  countUnneeded({ ...facts, ...change }, { ...bounds, ...changedBounds });

test('log keeping: whoever goes on from a record needs the file that holds it, also when it is the last one in it', () => {
  for (const isAbsent of [true, false]) {
    assert.equal(count({ needs: [{ lsn: 50, isAbsent }] }), 4);
    assert.equal(count({ needs: [{ lsn: 51, isAbsent }] }), 5);
    assert.equal(count({ needs: [{ lsn: 0, isAbsent }] }), 0);
  }
  assert.equal(count({ checkpointedLsn: 50 }), 4);
});

test('log keeping: nobody needs anything: only the newest files stay', () => {
  assert.equal(count({}), 20);
  assert.equal(count({}, { keptLogFiles: 7 }), 13);
  assert.equal(count({}, { keptLogFiles: 30 }), 0);
});

test('log keeping: backups: what is in one may go, what is in none stays whatever the disk says', () => {
  assert.equal(count({ backedUpLsn: 50 }), 5);
  assert.equal(count({ backedUpLsn: 50, freeBytes: 0 }), 5);
});

test('log keeping: a copy is away for long: its log is kept up to a size, and that of one that catches up beyond it', () => {
  assert.equal(count({ needs: [{ lsn: 10, isAbsent: true }] }, { absentLogBytes: 60 }), 14);
  assert.equal(count({ needs: [{ lsn: 10, isAbsent: false }] }, { absentLogBytes: 60 }), 0);
  const both = [
    { lsn: 10, isAbsent: true },
    { lsn: 100, isAbsent: false },
  ];
  assert.equal(count({ needs: both }, { absentLogBytes: 60 }), 9);
});

test('log keeping: the disk runs full: what is kept for others is no more than what is free beyond the margin, and nothing in the end', () => {
  const needs = [{ lsn: 0, isAbsent: true }];
  assert.equal(count({ needs, freeBytes: 250 }), 0);
  assert.equal(count({ needs, freeBytes: 210 }), 2);
  assert.equal(count({ needs, freeBytes: 50 }), 10);
  assert.equal(count({ needs, freeBytes: 0 }), 13);
  assert.equal(count({ needs, freeBytes: 0 }, { marginBytes: 500 }), 20);
  assert.equal(count({ needs, freeBytes: 0, checkpointedLsn: 100 }, { marginBytes: 500 }), 9);
});
