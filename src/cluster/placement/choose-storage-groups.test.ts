import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GIB } from '../../base/units.ts';
import { PlacedCluster } from '../testing/placed-cluster.ts';
import { chooseStorageGroups, type MailboxRequest } from './choose-storage-groups.ts';

const people = (count: number, domain = 'a.test'): MailboxRequest[] =>
  Array.from({ length: count }, () => ({ domain }));
const holding = (count: number, domain = 'a.test') => ({ mailboxes: count, domains: new Map([[domain, count]]) });

function counted({ document, measures }: PlacedCluster, wishes: readonly MailboxRequest[]) {
  const names = chooseStorageGroups(document, measures, wishes)?.storageGroups;
  return names && Object.fromEntries([...Map.groupBy(names, String)].map(([name, all]) => [name, all.length]));
}

function pair(first: Parameters<PlacedCluster['add']>[2], second: Parameters<PlacedCluster['add']>[2] = {}) {
  const cluster = new PlacedCluster(2);
  cluster.add('first', ['n0', 'n1'], first);
  cluster.add('second', ['n1', 'n0'], second);
  return cluster;
}

test('new mailboxes: a domain stays together while it fits, and a new one goes to the emptiest storage group', () => {
  const cluster = pair(holding(1_990));
  assert.deepEqual(counted(cluster, people(25)), { first: 10, second: 15 });
  assert.deepEqual(counted(cluster, people(1, 'b.test')), { second: 1 });
});

test('new mailboxes: their storage group has reached its size, or its disk is short: they go elsewhere', () => {
  assert.deepEqual(counted(pair({ ...holding(5), sizeBytes: 200 * GIB }), people(1)), { second: 1 });
  assert.deepEqual(counted(pair({ ...holding(5), sizeBytes: 100 * GIB, freeBytes: 9 * GIB }), people(1)), {
    second: 1,
  });
});

test('new mailboxes: a shared one goes to the people of its domain beyond the targets, but not onto a full disk', () => {
  const shared = [{ domain: 'a.test', staysWithDomain: true }];
  assert.deepEqual(counted(pair(holding(2_000), holding(10)), shared), { first: 1 });
  assert.deepEqual(counted(pair({ ...holding(2_000), freeBytes: 0 }, holding(10)), shared), { second: 1 });
});

test('new mailboxes: of two empty storage groups, the one whose node serves less', () => {
  const cluster = pair({});
  cluster.add('busy', ['n0', 'n1'], holding(1_500, 'b.test'));
  assert.deepEqual(counted(cluster, people(1)), { second: 1 });
});

test('new mailboxes: somebody of the list has a storage group named: the others of his domain follow', () => {
  assert.deepEqual(counted(pair({}), [...people(2), { domain: 'a.test', storageGroup: 'second' }]), { second: 3 });
});

test('new mailboxes: storage groups that are excluded, dismounted or silent get none', () => {
  const cluster = new PlacedCluster(1);
  cluster.add('excluded', ['n0'], holding(3), { provisioning: { isExcluded: true } });
  cluster.add('dismounted', ['n0'], holding(2), { mounted: false });
  cluster.add('silent', ['n0']);
  cluster.measures.groups.delete('silent');
  assert.equal(counted(cluster, people(1)), undefined);
  assert.deepEqual(counted(cluster, [{ domain: 'a.test', storageGroup: 'excluded' }]), { excluded: 1 });
  cluster.add('open', ['n0'], holding(1_000, 'b.test'));
  assert.deepEqual(counted(cluster, people(1)), { open: 1 });
});

test('new mailboxes: all storage groups are full, or short of room: nobody is refused, and it is said', () => {
  const full = pair(holding(2_000), holding(2_000, 'b.test'));
  assert.deepEqual(counted(full, people(400)), { first: 400 });
  const { first = 0, second = 0 } = counted(full, people(6_000)) ?? {};
  assert.ok(first + second === 6_000 && Math.abs(first - second) <= 1_200, `${first} and ${second}`);
  assert.equal(chooseStorageGroups(full.document, full.measures, people(1))?.shortOf, 'targets');
  const tight = pair({ ...holding(1), freeBytes: GIB / 10 }, { freeBytes: GIB / 2 });
  const choice = chooseStorageGroups(tight.document, tight.measures, people(1));
  assert.deepEqual([choice?.storageGroups, choice?.shortOf], [['second'], 'room']);
});

test('new mailboxes: 100,000 people of 500 domains on 500 storage groups and 64 nodes: no domain is split needlessly, and nodes get alike', () => {
  const cluster = new PlacedCluster(64);
  for (let index = 0; index < 500; index++) cluster.add(`g${index}`, [`n${index % 64}`, `n${(index + 1) % 64}`]);
  const sizes = Array.from({ length: 500 }, (_, index) => (index === 0 ? 5_000 : 1 + ((index * 37) % 380)));
  const wishes = sizes.flatMap((size, index) => people(size, `d${index}.test`));
  const { groups } = chooseStorageGroups(cluster.document, cluster.measures, wishes)!.measures;
  const parts = [...groups.values()].flatMap(({ domains }) => [...domains.keys()]);
  assert.equal(parts.length, 500 + 2, 'only the domain of 5,000 takes three storage groups');
  const served = cluster.nodes.map((node) =>
    [...groups].reduce(
      (sum, [name, { mailboxes }]) => sum + (cluster.document.storageGroups[name]?.active === node ? mailboxes : 0),
      0,
    ),
  );
  assert.equal(
    served.reduce((sum, each) => sum + each),
    wishes.length,
  );
  assert.ok(Math.max(...served) <= 1.5 * (wishes.length / 64), `${Math.min(...served)} to ${Math.max(...served)}`);
});
