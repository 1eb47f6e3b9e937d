import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { settle } from '../../base/testing/manual-clock.ts';
import { setMode } from '../../cluster/register/configuration-changes.ts';
import { CopyMaker } from './copy-maker.ts';
import { placingLimits as limits } from './limits.ts';
import { PlacingCluster } from './testing/placing-cluster.ts';

const groupOf = (cluster: PlacingCluster, name = 'First') => cluster.document().storageGroups[name]!;
const evict = (cluster: PlacingCluster, node: string, more: object = {}) =>
  cluster.run('Remove-ClusterNode', { Identity: node, ...more }).then(() => cluster.silentHosts.add(node));
const never = (): Promise<void> => new Promise(() => undefined);

/** One look of the maker on `host`, after so much time. */
function makerOn(cluster: PlacingCluster, host: string) {
  const context = new Proxy(cluster, {
    get: (target, key) => {
      const value: unknown = key === 'hostName' ? host : Reflect.get(target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  const maker = new CopyMaker({ context: () => context, clock: cluster.clock, logger: silentLogger });
  return async (afterMs = limits.lookMs): Promise<void> => {
    await cluster.clock.advance(afterMs);
    maker.seen(cluster.document());
    await maker.look();
    await settle();
  };
}

async function inRacks(cluster: PlacingCluster, racks: string): Promise<PlacingCluster> {
  for (const [index, rack] of racks.split('').entries())
    await cluster.run('Set-ClusterNode', { Identity: `N${index}`, Rack: rack });
  return cluster;
}

test('Set-ClusterNode: site and rack are set, shown and cleared; copies in one rack are warned of', async () => {
  const cluster = await inRacks(new PlacingCluster({ First: ['n0', 'n1'] }), 'AA');
  assert.match(cluster.progress.join(), /Warning: all copies of mbx01\\First are in this rack/);
  await cluster.run('Set-ClusterNode', { Identity: 'n0', Site: 'Berlin' });
  const [row] = await cluster.run('Get-ClusterNode', { Identity: 'n0' });
  assert.deepEqual([row?.['Site'], row?.['Rack']], ['Berlin', 'A']);
  await cluster.run('Set-ClusterNode', { Identity: 'n0', Site: 'None', Rack: 'none' });
  assert.equal(cluster.document().locations?.['n0'], undefined);
  await assert.rejects(cluster.run('Set-ClusterNode', { Identity: 'hub1', Rack: 'A' }), { code: 'HostNotFound' });
  await assert.rejects(cluster.run('Set-ClusterNode', { Identity: 'n0' }), { code: 'NothingToSet' });
  await assert.rejects(cluster.run('Set-ClusterNode', { Identity: 'n0', Rack: ' ' }), { code: 'ParameterInvalid' });
});

test('New-StorageGroup -Copies: different racks come before load; more copies than racks are warned of', async () => {
  const cluster = await inRacks(new PlacingCluster({ First: ['n0', 'n1'] }), 'ABCC');
  await cluster.run('New-StorageGroup', { Identity: 'Second', Copies: 2 });
  assert.deepEqual(groupOf(cluster, 'Second').copies, ['n2', 'n0']);
  assert.doesNotMatch(cluster.progress.join(), /Warning/);
  await cluster.run('New-StorageGroup', { Identity: 'Third', Copies: 4 });
  assert.match(cluster.progress.join(), /Warning: there are fewer racks .* n3, n2 shares its rack/);
  await cluster.run('New-StorageGroup', { Identity: 'Fourth', Copies: 1, Machines: ['n0', 'n1'] });
  assert.deepEqual(groupOf(cluster, 'Fourth').copies, ['n1']);
});

test('New-StorageGroup -Copies: more than nodes, or than usable ones, or a node dies meanwhile: nothing is made', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  const make = (copies: number, more: object = {}) =>
    cluster.run('New-StorageGroup', { Identity: 'Second', Copies: copies, ...more });
  await assert.rejects(make(5), /with 5 copies: each needs a node of its own, and there are only 4/);
  await assert.rejects(make(0), { code: 'ParameterInvalid' });
  await assert.rejects(make(2, { SharedStoragePath: '/mnt/mail' }), /shared storage has no copies/);
  cluster.onAskHost = () => void cluster.silentHosts.add('n3');
  await assert.rejects(make(2), { code: 'HostsSilent' });
  await assert.rejects(make(4), /n3 does not answer/);
  assert.equal(groupOf(cluster, 'Second'), undefined);
  await make(2);
  assert.deepEqual(groupOf(cluster, 'Second').copies, ['n2', 'n0']);
});

test('eviction: each lost copy is made on another node, in another rack, by the first node alone', async () => {
  const cluster = await inRacks(new PlacingCluster({ First: ['n0', 'n1'], Second: ['n3', 'n1'] }), 'ABAB');
  await evict(cluster, 'n1');
  assert.match(cluster.progress.join(), /Replaced on other nodes in the background.*First, mbx01\\Second/);
  assert.equal(cluster.document().locations?.['n1'], undefined);
  await makerOn(cluster, 'n2')();
  assert.deepEqual(
    (await cluster.run('Get-StorageGroup')).map((row) => row['MissingCopies']),
    [1, 1],
  );
  const look = makerOn(cluster, 'n0');
  for (let time = 0; time < 3; time++) await look();
  for (const [name, copies] of Object.entries({ First: ['n0', 'n3'], Second: ['n3', 'n2'] })) {
    const { inSync, wantedCopies, traits, suspended } = groupOf(cluster, name);
    assert.deepEqual([inSync, wantedCopies, traits, suspended], [copies, undefined, undefined, {}]);
  }
  cluster.hasQuorum = false;
  await look();
});

test('eviction: nothing is owed with -NoReplacement, without a spare node, or below level 7', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1', 'n2', 'n3'] });
  await evict(cluster, 'n3');
  assert.match(cluster.progress.join(), /Not replaced, as every other node has a copy/);
  const [unwanted, old] = [1, 2].map(() => new PlacingCluster({ First: ['n0', 'n1'] }));
  await evict(unwanted!, 'n1', { NoReplacement: true });
  await old!.changeRegister((document) => ({ ...document, formatLevel: 6 }));
  await evict(old!, 'n1');
  for (const each of [cluster, unwanted!, old!]) assert.equal(groupOf(each).wantedCopies, undefined);
});

test('eviction: the node has the only copy with all mail: refused, and nothing is owed', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  cluster.silentHosts.add('n0');
  await assert.rejects(evict(cluster, 'n0'), { code: 'NodeServes' });
  await assert.rejects(evict(cluster, 'n1'), { code: 'LastGoodCopy' });
  assert.deepEqual([groupOf(cluster).copies, groupOf(cluster).wantedCopies], [['n0', 'n1'], undefined]);
});

test('missing copies: no node is fit: the health check says so, and the copy is made when one is back', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  await evict(cluster, 'n1');
  cluster.silentHosts.add('n2');
  cluster.conditions = { n3: { freeBytes: 1 } };
  const look = makerOn(cluster, 'n0');
  await look();
  assert.match(
    JSON.stringify(await cluster.run('Test-ReplicationHealth')),
    /it is to have 2 copies, and waits for a node/,
  );
  cluster.silentHosts.delete('n2');
  await look(limits.noNodePauseMs);
  assert.deepEqual(groupOf(cluster).inSync, ['n0', 'n2']);
});

test('missing copies: the new node dies during the seed: it is waited for, and then another one is taken', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  await evict(cluster, 'n1');
  cluster.seed = (host) => (host === 'n2' ? never() : Promise.resolve());
  const look = makerOn(cluster, 'n0');
  await look();
  cluster.silentHosts.add('n2');
  await look();
  await look(limits.patienceMs - 1);
  assert.deepEqual(groupOf(cluster).copies, ['n0', 'n2']);
  for (let time = 0; time < 2; time++) await look();
  assert.deepEqual(
    [groupOf(cluster).copies, groupOf(cluster).inSync],
    [
      ['n0', 'n3'],
      ['n0', 'n3'],
    ],
  );
});

test('missing copies: the new node is evicted too: one copy is owed, not two', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  await evict(cluster, 'n1');
  cluster.seed = never;
  await makerOn(cluster, 'n0')();
  await evict(cluster, 'n2');
  assert.deepEqual([groupOf(cluster).copies, groupOf(cluster).wantedCopies], [['n0'], 2]);
});

test('missing copies: a seed fails, and the node that ordered it dies: the next node goes on', async () => {
  const cluster = new PlacingCluster({ First: ['n1', 'n2'] });
  await cluster.run('Set-StorageGroup', { Identity: 'First', Copies: 4 });
  await cluster.run('Set-StorageGroup', { Identity: 'First', Copies: 3 });
  cluster.conditions = { n0: { freeBytes: 1 } };
  cluster.seed = () => Promise.reject(temporaryProblem('Unreachable', 'Cannot reach the source.'));
  const look = makerOn(cluster, 'n0');
  for (let time = 0; time < 3; time++) await look();
  assert.equal(cluster.count('update-copy'), 1, 'it pauses');
  cluster.seed = async () => undefined;
  cluster.silentHosts.add('n0');
  await makerOn(cluster, 'n1')();
  assert.deepEqual(groupOf(cluster).inSync, ['n1', 'n2', 'n3']);
});

test('missing copies: a node sends one seed at a time; a copy that an administrator removes is not made again', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'], Second: ['n0', 'n1'] });
  await evict(cluster, 'n1');
  cluster.seed = never;
  const look = makerOn(cluster, 'n0');
  for (let time = 0; time < 2; time++) await look();
  assert.deepEqual(
    [groupOf(cluster).copies, groupOf(cluster, 'Second').copies],
    [
      ['n0', 'n2'],
      ['n0', 'n3'],
    ],
  );
  assert.equal(cluster.count('update-copy'), 1);
  await cluster.run('Disable-StorageGroupCopy', { Identity: 'First' });
  await look();
  assert.deepEqual([groupOf(cluster).copies, cluster.count('update-copy')], [['n0'], 2]);
});

test('missing copies: in sync-strict no commit waits for the new copy until it has caught up', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  await cluster.changeRegister((document) => setMode(document, 'First', 'sync-strict'));
  await cluster.run('Set-StorageGroup', { Identity: 'First', Copies: 3 });
  const look = makerOn(cluster, 'n0');
  await look();
  assert.equal(groupOf(cluster).traits?.['n2']?.standby?.replayLagMs, 0);
  await look();
  assert.deepEqual([groupOf(cluster).copies, groupOf(cluster).traits], [['n0', 'n1', 'n2'], undefined]);
});

test('Set-StorageGroup -Copies: more than nodes, or fewer than it has: refused with what to do', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  await assert.rejects(cluster.run('Set-StorageGroup', { Identity: 'First', Copies: 5 }), { code: 'TooFewNodes' });
  await assert.rejects(cluster.run('Set-StorageGroup', { Identity: 'First', Copies: 1 }), /Disable-StorageGroupCopy/);
});
