/** Which changes of the register set, keep and remove a storage group's `base` and `witnessLog` (K1, K3, K5, K6). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../../base/assert.ts';
import { leaseMarkOf } from '../../lease.ts';
import { documentOf, GROUP, groupRecord } from '../../testing/documents.ts';
import { removeCopy, setMode } from '../configuration/configuration-changes.ts';
import { member, type RegisterDocument, type StorageGroupRecord } from '../register-document.ts';
import { type FailoverClaim, failOver, giveUp, growInSync, moveTo, publishHint, shrinkInSync } from './changes.ts';
import { type CountingLog, countingLog, isOnOneMachine, isSameLog, keepersFor } from './witness-log.ts';
import { namedWitnessLogs, recordWitnessLog } from './witness-log-changes.ts';

type Group = Partial<StorageGroupRecord>;
type Change = (document: RegisterDocument) => RegisterDocument | undefined;
type Outcome = Pick<StorageGroupRecord, 'base' | 'witnessLog'> | 'refused';

const NAMED = { id: 'log', keeper: 'W' };
const LOG = { ...NAMED, claim: 'first' };
const CLAIMED = { ...NAMED, claim: 'second' };
const OWNER = { storageGroup: GROUP, host: 'A', epoch: 5 };
const HINT_LSN = groupRecord().hint.lsn;
const LATER = { lsn: 2_000, generation: 20 };
const LOSS = {
  from: 'A',
  to: 'B',
  missingGenerations: 1,
  lastKept: LATER,
  hint: LATER,
  cause: 'administrator',
} as const;

const atHint = (...holders: string[]) => ({ lsn: HINT_LSN, holders });
const atBase = (...holders: string[]) => ({ lsn: 900, holders });
const KEPT = { base: atBase('B'), witnessLog: LOG };
const COUNTING: Group = { inSync: ['A'], ...KEPT };
const UNLOGGED: Group = { inSync: ['A'], base: atBase('B') };
const THREE: Group = { copies: ['A', 'B', 'C'], inSync: ['A', 'B', 'C'] };
const LOCAL: Group = { copies: ['A', 'A:local', 'B'], inSync: ['A', 'A:local', 'B'] };
const STRICT: Group = { mode: 'sync-strict' };

function registerWith(group: Group, changes: Partial<RegisterDocument> = {}): RegisterDocument {
  return { ...documentOf(group), keepsWitnessLogs: true, ...changes };
}

function outcomeOf(document: RegisterDocument | undefined): Outcome {
  if (document === undefined) return 'refused';
  const { base, witnessLog } = present(member(document.storageGroups, GROUP), 'The group stays');
  return { ...(base && { base }), ...(witnessLog && { witnessLog }) };
}

function shrink(inSync: readonly string[], witnessLog?: CountingLog): Change {
  return (document) => shrinkInSync(document, { ...OWNER, inSync, witnessLog });
}

function takeOver(host: 'A' | 'B', changes: Partial<FailoverClaim> = {}): Change {
  return (document) => {
    const expected = present(leaseMarkOf(document, GROUP), 'The group exists');
    const node = { host, incarnation: member(document.nodes, host)?.incarnation ?? 0, lease: 100 };
    const claim = { ...node, storageGroup: GROUP, copy: host, expected, epoch: 6, inSync: [host], lossy: null };
    return failOver(document, { ...claim, ...changes });
  };
}

const grow =
  (joiner: string): Change =>
  (document) =>
    growInSync(document, { ...OWNER, joiner });
const record =
  (log: typeof NAMED | undefined, epoch = 5): Change =>
  (document) =>
    recordWitnessLog(document, { ...OWNER, epoch }, log);

const changes: readonly (readonly [string, Group, Change, Outcome])[] = [
  ['a shrink with a log', {}, shrink(['A'], LOG), { base: atHint('B'), witnessLog: LOG }],
  ['a shrink without a log', {}, shrink(['A']), { base: atHint('B') }],
  ['a shrink that leaves two machines', THREE, shrink(['A', 'B'], LOG), {}],
  [
    'a shrink while a third copy is out of sync',
    { ...THREE, inSync: ['A', 'C'] },
    shrink(['A']),
    { base: atHint('C') },
  ],
  ['a shrink to two copies on one machine', LOCAL, shrink(['A', 'A:local']), { base: atHint('B') }],
  ['a shrink of the second copy on the machine', { ...LOCAL, ...KEPT, inSync: ['A', 'A:local'] }, shrink(['A']), KEPT],
  ['a shrink on a single machine', { copies: ['A', 'A:local'], inSync: ['A', 'A:local'] }, shrink(['A'], LOG), {}],
  ['sync-strict, a shrink with a log', STRICT, shrink(['A'], LOG), { base: atHint('B'), witnessLog: LOG }],
  ['sync-strict, a shrink without a log', STRICT, shrink(['A']), 'refused'],
  ['sync-strict, a shrink to one machine without a log', { ...STRICT, ...LOCAL }, shrink(['A', 'A:local']), 'refused'],
  ['sync-strict, a shrink that leaves two machines', { ...STRICT, ...THREE }, shrink(['A', 'C']), {}],
  ['a failover with a new log', {}, takeOver('B', { witnessLog: LOG }), { base: atHint('A'), witnessLog: LOG }],
  ['a failover among three', THREE, takeOver('B'), { base: atHint('A', 'C') }],
  ['a cold start alone', {}, takeOver('A'), { base: atHint('B') }],
  ['a restart with the partner', {}, takeOver('A', { inSync: ['A', 'B'] }), {}],
  ['a restart with a claim', COUNTING, takeOver('A', { witnessLog: CLAIMED }), { ...KEPT, witnessLog: CLAIMED }],
  ['a restart without a claim', COUNTING, takeOver('A'), { ...KEPT, witnessLog: NAMED }],
  [
    'a takeover by the holder',
    COUNTING,
    takeOver('B', { witnessLog: CLAIMED }),
    { base: atBase('A'), witnessLog: CLAIMED },
  ],
  ['a lossy failover', COUNTING, takeOver('B', { witnessLog: CLAIMED, lossy: LOSS }), {}],
  [
    'a restart after an earlier loss',
    { ...COUNTING, lossy: { ...LOSS, epoch: 3 } },
    takeOver('A', { witnessLog: LOG }),
    KEPT,
  ],
  ['a failover in async', { mode: 'async' }, takeOver('B', { witnessLog: LOG }), {}],
  ['a grow to another machine', COUNTING, grow('B'), {}],
  ['a grow on the same machine', { ...LOCAL, ...COUNTING }, grow('A:local'), KEPT],
  ['a later hint', COUNTING, (document) => publishHint(document, { ...OWNER, hint: LATER }), KEPT],
  ['giving up', COUNTING, (document) => giveUp(document, { ...OWNER, isClosed: true }), KEPT],
  [
    'a move on the same machine',
    { ...LOCAL, ...KEPT, inSync: ['A', 'A:local'] },
    (document) => moveTo(document, { ...OWNER, target: 'A:local', hint: LATER }),
    KEPT,
  ],
  ['a switch to sync-strict', COUNTING, (document) => setMode(document, GROUP, 'sync-strict'), KEPT],
  ['a switch of a pair to async', {}, (document) => setMode(document, GROUP, 'async'), {}],
  ['a switch of a lone copy to async', UNLOGGED, (document) => setMode(document, GROUP, 'async'), {}],
  ['the removal of the holder while the owner serves', COUNTING, (document) => removeCopy(document, GROUP, 'B', 5), {}],
  [
    'the removal of the holder while none serves',
    COUNTING,
    (document) => removeCopy(document, GROUP, 'B', undefined),
    'refused',
  ],
  ['the owner counts a log', UNLOGGED, record(LOG), KEPT],
  ['the owner names a log', UNLOGGED, record(NAMED), { ...KEPT, witnessLog: NAMED }],
  ['the owner stops counting', COUNTING, record(undefined), { ...KEPT, witnessLog: NAMED }],
  ['the owner repeats its claim', COUNTING, record(LOG), 'refused'],
  ['a deposed owner stops counting', COUNTING, record(undefined, 4), 'refused'],
  ['the owner counts a log while two machines are in sync', {}, record(LOG), 'refused'],
];

function describe(outcome: Outcome): string {
  if (outcome === 'refused') return 'is refused';
  if (outcome.base === undefined) return 'leaves no base';
  const log = countingLog(outcome) ? 'a log that counts' : outcome.witnessLog ? 'a named log' : 'no log';
  return `leaves a base for ${outcome.base.holders.join(' and ')}, and ${log}`;
}

for (const [situation, group, change, expected] of changes) {
  test(`witness log in the register: ${situation}: ${describe(expected)}`, () => {
    assert.deepEqual(outcomeOf(change(registerWith(group))), expected);
  });
}

test('witness log in the register: logs are switched off: a prepared log is not stored, but the base is', () => {
  const off = (group: Group) => registerWith(group, { keepsWitnessLogs: false });
  assert.deepEqual(outcomeOf(shrink(['A'], LOG)(off({}))), { base: atHint('B') });
  assert.deepEqual(outcomeOf(takeOver('B', { witnessLog: LOG })(off({}))), { base: atHint('A') });
  assert.equal(outcomeOf(record(LOG)(off(UNLOGGED))), 'refused');
  assert.equal(outcomeOf(shrink(['A'], LOG)(off(STRICT))), 'refused');
});

test('witness log in the register: a log that has stopped counting: is still named for the keeper', () => {
  assert.deepEqual(namedWitnessLogs(registerWith({ ...COUNTING, witnessLog: NAMED })), [NAMED.id]);
  assert.deepEqual(namedWitnessLogs(registerWith(UNLOGGED)), []);
});

test('witness log: two logs: are the same only with the same id and claim', () => {
  const others = [{ ...LOG }, CLAIMED, NAMED, { ...LOG, id: 'other' }, undefined];
  assert.deepEqual(
    others.map((other) => isSameLog(LOG, other)),
    [true, false, false, false, false],
  );
});

test("witness log: a host's second copy: is on the same machine", () => {
  assert.deepEqual([['A'], ['A', 'A:local'], ['A', 'B:local']].map(isOnOneMachine), [true, true, false]);
});

test('witness log: keepers: are the witnesses without a copy, and none in async or on shared storage', () => {
  const keepers = (group: Group) => keepersFor(groupRecord(group), ['B', 'W', 'X']);
  assert.deepEqual(keepers({ copies: ['A', 'B:local'] }), ['W', 'X']);
  assert.deepEqual([keepers({ mode: 'async' }), keepers({ sharedStorage: true })], [[], []]);
});
