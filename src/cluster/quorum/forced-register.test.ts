import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { makeLsn } from '../../base/lsn.ts';
import type { CopyView } from '../copy-control.ts';
import { decideFailover } from '../decisions/failover.ts';
import { parseRegisterDocument } from '../register/document-schema.ts';
import { isEvicted, type RegisterDocument } from '../register/register-document.ts';
import { copyView, documentOf, GROUP } from '../testing/documents.ts';
import { MemoryVote } from '../testing/memory-acceptor.ts';
import { defaultTiming } from '../timing.ts';
import { parseAcceptorRequest } from '../votes/acceptor-message.ts';
import { forcedRegister, SKIPPED_EPOCHS } from './forced-register.ts';
import { forceRequest, isOutranked } from './forced-set.ts';

/** `views`: by surviving node; undefined if no copy runs there. */
function force(before: RegisterDocument, views: Readonly<Record<string, CopyView | undefined>>, incarnation = 1) {
  const copies = Object.entries(views).flatMap(([copy, view]) => (view ? [{ storageGroup: GROUP, copy, view }] : []));
  const document = forcedRegister({ document: before, incarnation, nodes: Object.keys(views), absent: ['W'], copies });
  parseRegisterDocument(document);
  const decisionOf = (copy: string, view = views[copy]) => {
    const times = { stoodStillMs: 60_000, ownedIdleMs: 0, isAbstaining: false };
    return decideFailover({ copy, storageGroup: GROUP, document, view, ...times }, defaultTiming);
  };
  return { document, group: present(document.storageGroups[GROUP], 'It stays'), decisionOf };
}

test('forced register: the survivor was not in sync: it leads alone, far ahead, and the loss is recorded', () => {
  const before = documentOf({ inSync: ['A'] }, { addresses: ['192.0.2.20'], addressHolder: 'A' });
  const { document, group, decisionOf } = force(before, {
    B: copyView({ durableLsn: 700, generation: 7, epochSeen: 6 }),
  });
  assert.deepEqual([group.copies, group.inSync, group.epoch], [['B'], ['B'], 6 + SKIPPED_EPOCHS]);
  assert.deepEqual([group.lossy?.from, group.lossy?.missingGenerations, group.lossy?.hint.lsn], ['A', 3, 1_000]);
  assert.equal(decisionOf('B').kind, 'take');
  assert(isEvicted(document, 'A') && isEvicted(document, 'W'));
  assert.equal(document.clusteredMailboxServers['mbx01']?.addressHolder, undefined);
});

test('forced register: two copies survive: the longer log leads, whatever the old register says', () => {
  const before = documentOf({ copies: ['A', 'B', 'C'], inSync: ['B'], active: 'B', mode: 'sync-strict' });
  const { group } = force(before, { B: copyView(), C: copyView({ durableLsn: 1_200 }) });
  assert.deepEqual([group.active, group.inSync, group.copies, group.mode], ['C', ['C'], ['B', 'C'], 'sync-strict']);
});

test('forced register: a suspended standby copy survives alone: it becomes an ordinary copy, in mode sync', () => {
  const traits = { S: { standby: { replayLagMs: 1, truncationLagMs: 0 } } };
  const before = documentOf({ copies: ['A', 'B', 'S'], traits, suspended: { S: 'why' }, mode: 'sync-strict' });
  const { document, group } = force(before, { S: copyView() });
  assert.deepEqual([group.active, group.traits?.['S'], group.suspended, group.mode], ['S', {}, {}, 'sync']);
  assert.deepEqual(document.clusteredMailboxServers['mbx01']?.redundantMachines, ['S']);
});

test('forced register: no copy survives, or an empty one: nothing is served until the files are back', () => {
  const empty = copyView({ durableLsn: 0, generation: 0 });
  for (const [node, view] of [['C', undefined] as const, ['B', empty] as const]) {
    const { group, decisionOf } = force(documentOf({ hint: { lsn: 0, generation: 0 } }), { [node]: view });
    assert.deepEqual([group.active, group.copies], [null, [node]]);
    assert.equal(decisionOf(node, empty).kind, 'wait');
    assert.equal(decisionOf(node, copyView({ durableLsn: makeLsn(5, 1) })).kind, 'take');
  }
});

test('forced register: shared storage: every absent host is fenced first, whoever had the files open', () => {
  const copies = ['A', 'B', 'C'];
  const before = documentOf({ sharedStorage: true, copies, inSync: copies, openedBy: ['A'] });
  const { group, decisionOf } = force(before, { C: undefined });
  assert.deepEqual([group.openedBy, group.lossy], [['A', 'B'], undefined]);
  assert.deepEqual(decisionOf('C', copyView()), { kind: 'fence', copy: 'A' });
});

test('forced register: earlier losses and switch points: the new loss accounts for them', () => {
  const { lossy } = force(documentOf(), { B: copyView() }).group;
  const switchPoints = [{ epoch: 5, lsn: 900 }];
  const before = documentOf({ switchPoints, ...(lossy && { lossy }) });
  const { group } = force(before, { B: copyView({ logEpoch: 4 }) });
  assert.deepEqual([group.lossy?.switchPoint, group.hint.lsn], [switchPoints[0], 900]);
  assert.equal(group.lossy?.earlierGaps?.length, 1);
});

test('forced register: the loss names the forced quorum as its cause', () => {
  assert.equal(force(documentOf(), { B: copyView() }).group.lossy?.isQuorumForced, true);
});

test('forced set: forced twice: each outranks all sets of the term before, and none of its own', () => {
  const first = force(documentOf(), { B: copyView() }, 3).document.votes.incarnation;
  const second = force(documentOf(), { B: copyView() }, first + 5).document.votes.incarnation;
  assert(isOutranked(5_000, first) && isOutranked(first + 5_000, second));
  assert(!isOutranked(first, first + 5) && !isOutranked(1, 5));
});

test('forced set: a second command at the same time, or another host: the vote refuses', () => {
  const request = forceRequest(force(documentOf(), { B: copyView() }).document);
  const vote = new MemoryVote('B');
  assert.deepEqual([vote.ask(request).kind, vote.ask(request).kind], ['initialised', 'not-admitted']);
  assert.throws(() => parseAcceptorRequest(request), { code: 'AcceptorMessageInvalid' });
});
