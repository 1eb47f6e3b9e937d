import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setAddresses, takeAddresses } from '../addresses/address-changes.ts';
import { CLUSTER } from '../addresses/address-owners.ts';
import { successorsOf } from '../ownership/reachability.ts';
import { evictNode } from '../register/configuration/configuration-changes.ts';
import { markMaintenance } from '../register/configuration/node-maintenance.ts';
import { parseRegisterDocument } from '../register/document-schema.ts';
import type { RegisterDocument, StorageGroupRecord } from '../register/register-document.ts';
import { copyView, documentOf, GROUP } from '../testing/documents.ts';
import { defaultTiming } from '../timing.ts';
import { decideFailback } from './failback.ts';
import { decideFailover } from './failover.ts';
import { decideHandOff } from './hand-off.ts';
import { judgeMaintenance, type MaintenanceFacts } from './maintenance.ts';

const NODES = ['A', 'B', 'C'];
const three = { copies: NODES, inSync: NODES };

function marked(document: RegisterDocument, ...hosts: readonly string[]): RegisterDocument {
  const mark = { sinceMs: 1, comment: '', served: [] };
  return parseRegisterDocument(hosts.reduce((each, host) => markMaintenance(each, host, mark), document));
}

/** Of A, in a cluster of five nodes that all answer and vote. A copy is Healthy if it is in sync. */
function verdictOn(group: Partial<StorageGroupRecord>, facts: Partial<MaintenanceFacts> = {}, others: string[] = []) {
  const document = marked(documentOf(group), ...others);
  const all = [...NODES, 'D', 'E'];
  const { objections, risks } = judgeMaintenance({
    document,
    host: 'A',
    reachable: new Set(all),
    statusOf: (name, copy) => (document.storageGroups[name]?.inSync.includes(copy) ? 'Healthy' : 'Copying'),
    votes: all.map((host) => ({ host, counts: true })),
    hosts: all.map((host) => ({ host, roles: ['mailbox', 'hub', 'access'] })),
    exposedMessages: 0,
    keeperOf: () => undefined,
    addressObstacleOf: () => undefined,
    ...facts,
  });
  return [...objections.map((each) => `no: ${each}`), ...risks.map((each) => `risk: ${each}`)].join('; ');
}

const ONE_DISK = /^risk: while A is off, new mail in .* is on one disk only$/;

test('maintenance: two good copies stay: nothing speaks against it', () => {
  assert.equal(verdictOn(three), '');
  assert.equal(verdictOn({ sharedStorage: true }), '');
});

test('maintenance: one good copy stays: a risk, whether the third is missing, behind, dead, a standby or in maintenance', () => {
  assert.match(verdictOn({}), ONE_DISK);
  assert.match(verdictOn({ active: 'B' }), ONE_DISK);
  assert.match(verdictOn({ copies: NODES }), ONE_DISK);
  assert.match(verdictOn(three, { reachable: new Set(['A', 'B']) }), ONE_DISK);
  assert.match(verdictOn({ ...three, traits: { C: { standby: { replayLagMs: 1, truncationLagMs: 0 } } } }), ONE_DISK);
  assert.match(verdictOn(three, {}, ['C']), ONE_DISK);
});

test('maintenance: mail would stop: an objection', () => {
  assert.match(verdictOn({ inSync: ['A'] }), /^no: no other node has a healthy copy/);
  assert.match(verdictOn({}, {}, ['B']), /^no: no other node/);
  assert.match(verdictOn({ traits: { B: { isManual: true } } }), /^no: no other node/);
  assert.match(verdictOn({ copies: ['A', 'A:local'], inSync: ['A', 'A:local'] }), /^no: no other node/);
  assert.match(verdictOn({ mode: 'sync-strict' }), /^no: .* sync-strict needs two machines$/);
});

test('maintenance: sync-strict: two machines must stay, and two copies on one machine are not that', () => {
  assert.equal(verdictOn({ ...three, mode: 'sync-strict' }), '');
  const local = { copies: ['A', 'B', 'B:local'], inSync: ['A', 'B', 'B:local'] };
  assert.match(verdictOn({ ...local, mode: 'sync-strict' }), /^no: .* sync-strict needs two machines$/);
  assert.equal(verdictOn(local), '');
});

test('maintenance: a keeper replaces the second copy, unless it is unfit, in maintenance, or the node itself', () => {
  const keeper = (host: string, fault?: string) => ({ keeperOf: () => ({ host, fault, roomNote: '' }) });
  assert.equal(verdictOn({}, keeper('E')), '');
  assert.equal(verdictOn({ mode: 'sync-strict' }, keeper('E')), '');
  assert.match(verdictOn({}, keeper('E', 'E is full')), /^risk: .* one disk only \(E is full\)$/);
  assert.match(verdictOn({}, keeper('E'), ['E']), ONE_DISK);
  const elsewhere = { copies: ['B', 'C'], active: 'B' };
  assert.equal(verdictOn({ ...elsewhere, inSync: ['B', 'C'] }, keeper('A')), '');
  assert.match(verdictOn({ ...elsewhere, inSync: ['B'], base: { lsn: 1, holders: ['C'] } }, keeper('A')), ONE_DISK);
});

test('maintenance: its copy counts for nothing now, or the storage group is dismounted: it changes nothing', () => {
  assert.equal(verdictOn({ active: 'B', inSync: ['B'] }), '');
  assert.equal(verdictOn({ inSync: ['A'], mounted: false }), '');
});

test('maintenance: the quorum: votes that are lost or in maintenance count as gone, and etcd needs no node', () => {
  const lost = 'no: the other votes do not form a quorum without it';
  assert.equal(verdictOn(three, {}, ['D']), '');
  assert.equal(verdictOn(three, {}, ['D', 'E']), lost);
  const pair = [
    { host: 'A', counts: true },
    { host: 'B', counts: true },
  ];
  assert.equal(verdictOn(three, { votes: [...pair, { host: undefined, counts: true }] }), '');
  assert.equal(verdictOn(three, { votes: [...pair, { host: undefined, counts: false }] }), lost);
  assert.equal(verdictOn(three, { votes: [{ host: undefined, counts: true }] }, ['D', 'E']), '');
});

test('maintenance: queued mail on its disk alone, and the last front end: risks', () => {
  assert.match(verdictOn(three, { exposedMessages: 2 }), /^risk: its hub has queued mail .*2\)$/);
  const hosts = [
    { host: 'A', roles: ['hub'] },
    { host: 'D', roles: ['hub'] },
  ];
  assert.equal(verdictOn(three, { hosts }, ['D']), 'risk: no other host with the role hub is in service');
});

test('a node in maintenance: no failback and no move leads onto it, and it is the last heir', () => {
  const document = marked(documentOf({ ...three, active: 'B' }, { failback: { policy: 'immediate' } }), 'A');
  const facts = { document, storageGroup: GROUP, copy: 'B', inSyncForMs: () => 3_600_000, wallMs: 0 };
  assert.equal(decideFailback(facts, defaultTiming).kind, 'stay');
  const statusAtTarget = new Map([[GROUP, 'Healthy'] as const]);
  const move = decideHandOff({ document, server: 'mbx01', target: 'A', statusAtTarget, ignoreDismounted: false });
  assert.deepEqual(move, { kind: 'refused', objections: ['A is in maintenance, until Stop-NodeMaintenance'] });
  assert.deepEqual(successorsOf(document, GROUP), ['C', 'A']);
});

test('a node in maintenance: it takes over only after the others had their time, and at once if there are none', () => {
  const firstTryMs = (copy: string, inSync: readonly string[]): number => {
    const document = marked(documentOf({ ...three, inSync }), 'B');
    const facts = { copy, storageGroup: GROUP, document, view: copyView(), ownedIdleMs: 0, isAbstaining: false };
    let stoodStillMs = 0;
    while (decideFailover({ ...facts, stoodStillMs }, defaultTiming).kind !== 'take') stoodStillMs += 10;
    return stoodStillMs;
  };
  assert.equal(firstTryMs('C', NODES), defaultTiming.graceMs);
  assert.ok(firstTryMs('B', NODES) >= defaultTiming.graceMs + 4 * defaultTiming.watchMs);
  assert.equal(firstTryMs('B', ['A', 'B']), defaultTiming.graceMs);
});

test('a node in maintenance: it is evicted: its mark goes with it', () => {
  const document = marked(documentOf(), 'C');
  const evicted = evictNode(document, 'C');
  assert.deepEqual([evicted?.maintenance, evicted?.version], [undefined, document.version + 1]);
});

test('maintenance: no other node can take over a floating address: a risk, with the reason of each node', () => {
  const address = { addresses: ['192.0.2.20'], command: undefined };
  const unheld = setAddresses(documentOf(three), CLUSTER, address) ?? assert.fail();
  const heldBy = (host: string) =>
    takeAddresses(unheld, { owner: CLUSTER, share: 0, host, faultMs: undefined }) ?? assert.fail();
  const unfit = (...hosts: string[]) => ({
    addressObstacleOf: (_: string, host: string) => (hosts.includes(host) ? `${host} lacks the subnet` : undefined),
  });
  assert.equal(verdictOn(three, { document: heldBy('A'), ...unfit('B') }), '');
  assert.equal(verdictOn(three, { document: heldBy('B'), ...unfit('C') }), '');
  assert.equal(
    verdictOn(three, { document: heldBy('A'), ...unfit('B', 'C') }),
    'risk: no other node can take over 192.0.2.20 from A (B lacks the subnet; C lacks the subnet)',
  );
  assert.match(verdictOn(three, { document: marked(heldBy('A'), 'C'), ...unfit('B') }), /; C is in maintenance\)/);
});
