import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Announced } from '../heartbeat/announcements.ts';
import { documentOf } from '../testing/documents.ts';
import { defaultTiming } from '../timing.ts';
import { reasonToRead, type WatchFacts, withAnnouncedRenewals } from './watch.ts';

const NOW_MS = 10_000;
const CHECKSUM = 7;

/** A has renewed once since the document was read. */
function ofOwner(changes: Partial<Announced> = {}): ReadonlyMap<string, Announced> {
  const renewal = { version: 13, checksum: CHECKSUM, incarnation: 3, lease: 41, renewedMs: NOW_MS - 100 };
  return new Map([['A', { ...renewal, isLate: false, receivedMs: NOW_MS, ...changes }]]);
}

function reasonWith(changes: Partial<WatchFacts>) {
  const calm = { document: documentOf(), checksum: CHECKSUM, ageMs: 300, nowMs: NOW_MS, announced: ofOwner() };
  return reasonToRead({ ...calm, hearsEveryPeer: true, areVotesHealthy: true, ...changes }, defaultTiming);
}

test('watch: only renewals are announced: no read, until the trust in the votes needs one', () => {
  assert.equal(reasonWith({}), undefined);
  assert.equal(reasonWith({ ageMs: 650 }), 'old');
});

test('watch: a host is not heard, or a vote is in doubt: read', () => {
  assert.equal(reasonWith({ hearsEveryPeer: false }), 'heartbeats-missing');
  assert.equal(reasonWith({ areVotesHealthy: false }), 'vote-in-doubt');
});

test('watch: another checksum: read, unless it is of an earlier version', () => {
  const reasonAt = (version: number) => reasonWith({ announced: ofOwner({ version, checksum: 8 }) });
  assert.deepEqual([11, 12, 13].map(reasonAt), [undefined, 'changed', 'changed']);
});

test('watch: heartbeats arrive, and the counter of a lease holder stands still: read', () => {
  assert.equal(reasonWith({ announced: ofOwner({ renewedMs: NOW_MS - 400 }) }), undefined);
  assert.equal(reasonWith({ announced: ofOwner({ renewedMs: NOW_MS - 450 }) }), 'renewal-overdue');
  assert.equal(reasonWith({ announced: ofOwner({ isLate: true }) }), 'renewal-overdue');
  assert.equal(reasonWith({ document: documentOf({ active: 'B:local' }) }), 'renewal-overdue');
  assert.equal(reasonWith({ document: documentOf({}, { addressHolder: 'B' }) }), 'renewal-overdue');
  assert.equal(reasonWith({ document: documentOf({ active: 'B', mounted: false }) }), undefined);
});

test('watch: an announced counter: counts only if it is higher, of the same run, and newer than the read', () => {
  const leaseWith = (changes: Partial<Announced>) =>
    withAnnouncedRenewals(documentOf(), NOW_MS - 300, ofOwner(changes)).nodes['A']?.lease;
  assert.equal(leaseWith({}), 41);
  assert.equal(leaseWith({ lease: 39 }), 40);
  assert.equal(leaseWith({ incarnation: 2 }), 40);
  assert.equal(leaseWith({ renewedMs: NOW_MS - 301 }), 40);
});
