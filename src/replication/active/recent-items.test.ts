import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queryObjects } from 'node:v8';
import { present } from '../../base/assert.ts';
import type { LogItem } from '../../log/transaction-log.ts';
import { RecentItems } from './recent-items.ts';

const record = (lsn: number, bytes = 100): LogItem => ({ type: 'record', lsn, frame: Buffer.alloc(bytes) });
const file = (generation: number): LogItem => ({ type: 'file', generation, header: Buffer.alloc(100) });
const at = (durableLsn: number, committedLsn = durableLsn) => ({ durableLsn, committedLsn });
const recentOf = (limitBytes: number, endLsn: number, uncommittedBytes = 500) =>
  new RecentItems({ limitBytes, uncommittedBytes, endLsn });
const lsns = (items: LogItem[] | undefined): (number | string)[] =>
  present(items, 'they are here').map((item) => (item.type === 'record' ? item.lsn : `file ${item.generation}`));

test('recent items: a copy that is caught up: gets what is new, in order', () => {
  const recent = recentOf(10_000, 5);
  for (const lsn of [6, 7, 8]) recent.push(record(lsn), at(8));
  assert.deepEqual(lsns(recent.following(6, 1, 10_000)), [7, 8]);
  assert.deepEqual(lsns(recent.following(8, 1, 10_000)), []);
});

test('recent items: a new file: its header comes once, before its first record', () => {
  const recent = recentOf(10_000, 5);
  recent.push(record(6), at(6));
  recent.push(file(2), at(6));
  assert.deepEqual(lsns(recent.following(6, 1, 10_000)), ['file 2']);
  assert.deepEqual(lsns(recent.following(6, 2, 10_000)), []);
  recent.push(record(7), at(7));
  assert.deepEqual(lsns(recent.following(5, 1, 10_000)), [6, 'file 2', 7]);
  assert.deepEqual(lsns(recent.following(6, 2, 10_000)), [7]);
});

test('recent items: a copy that is behind: must read the files', () => {
  const recent = recentOf(250, 0);
  for (let lsn = 1; lsn <= 5; lsn++) recent.push(record(lsn), at(5));
  assert.equal(recent.following(1, 1, 10_000), undefined);
  assert.deepEqual(lsns(recent.following(3, 1, 10_000)), [4, 5]);
});

test('recent items: not durable yet: kept, however much it is', () => {
  const recent = recentOf(250, 0);
  for (let lsn = 1; lsn <= 9; lsn++) recent.push(record(lsn), at(2));
  assert.deepEqual(lsns(recent.following(2, 1, 300)), [3, 4, 5]);
});

test('recent items: large records pass through: what is beyond the limit is not held in memory', () => {
  class Counted {}
  const recent = recentOf(10_000, 0);
  for (let lsn = 1; lsn <= 500; lsn++) recent.push(Object.assign(new Counted(), record(lsn, 5_000)), at(lsn));
  assert.ok(queryObjects(Counted, { format: 'count' }) <= 4);
  assert.deepEqual(lsns(recent.following(498, 1, 10_000)), [499, 500]);
});

test('recent items: durable here, and a copy in sync has yet to get it: kept within a bound, until it is committed', () => {
  const recent = recentOf(250, 0);
  for (let lsn = 1; lsn <= 9; lsn++) recent.push(record(lsn), at(lsn, 0));
  assert.equal(recent.following(3, 1, 10_000), undefined);
  assert.deepEqual(lsns(recent.following(4, 1, 10_000)), [5, 6, 7, 8, 9]);
  recent.trim(at(9));
  assert.equal(recent.following(6, 1, 10_000), undefined);
});
