import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PlacingCluster } from './testing/placing-cluster.ts';

test('Set-ClusterNode: site and rack are set, shown and cleared; copies in one rack are warned of', async () => {
  const cluster = await new PlacingCluster({ First: ['n0', 'n1'] }).inRacks('AA');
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
  const cluster = await new PlacingCluster({ First: ['n0', 'n1'] }).inRacks('ABCC');
  await cluster.run('New-StorageGroup', { Identity: 'Second', Copies: 2 });
  assert.deepEqual(cluster.groupOf('Second').copies, ['n2', 'n0']);
  assert.doesNotMatch(cluster.progress.join(), /Warning/);
  await cluster.run('New-StorageGroup', { Identity: 'Third', Copies: 4 });
  assert.match(cluster.progress.join(), /Warning: there are fewer racks .* n3, n2 shares its rack/);
  await cluster.run('New-StorageGroup', { Identity: 'Fourth', Copies: 1, Machines: ['n0', 'n1'] });
  assert.deepEqual(cluster.groupOf('Fourth').copies, ['n1']);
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
  assert.equal(cluster.groupOf('Second'), undefined);
  await make(2);
  assert.deepEqual(cluster.groupOf('Second').copies, ['n2', 'n0']);
});

test('eviction: nothing is owed with -NoReplacement, or without a spare node', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1', 'n2', 'n3'] });
  await cluster.evict('n3');
  assert.match(cluster.progress.join(), /Not replaced, as every other node has a copy/);
  const unwanted = new PlacingCluster({ First: ['n0', 'n1'] });
  await unwanted.evict('n1', { NoReplacement: true });
  for (const each of [cluster, unwanted]) assert.equal(each.groupOf().wantedCopies, undefined);
});

test('eviction: the node has the only copy with all mail: refused, and nothing is owed', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  cluster.silentHosts.add('n0');
  await assert.rejects(cluster.evict('n0'), { code: 'NodeServes' });
  await assert.rejects(cluster.evict('n1'), { code: 'LastGoodCopy' });
  assert.deepEqual([cluster.groupOf().copies, cluster.groupOf().wantedCopies], [['n0', 'n1'], undefined]);
});

test('Set-StorageGroup -Copies: more than nodes, or fewer than it has: refused with what to do', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  await assert.rejects(cluster.run('Set-StorageGroup', { Identity: 'First', Copies: 5 }), { code: 'TooFewNodes' });
  await assert.rejects(cluster.run('Set-StorageGroup', { Identity: 'First', Copies: 1 }), /Disable-StorageGroupCopy/);
});
