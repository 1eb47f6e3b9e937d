import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../base/format-levels.ts';
import { PlacingCluster } from './placement/testing/placing-cluster.ts';
import { execute } from './registry.ts';
import { FakeCluster, GROUP } from './testing/fake-cluster.ts';

const [ACTIVE, PASSIVE] = ['mbx01-node1', 'mbx01-node2'];
const DISMOUNT = ['Dismount-Database', { Identity: GROUP }] as const;
const MOUNT = ['Mount-Database', { Identity: GROUP }] as const;
const STOP = ['Stop-ClusteredMailboxServer', { Identity: 'mbx01', StopReason: 'new switch' }] as const;
const START = ['Start-ClusteredMailboxServer', { Identity: 'mbx01' }] as const;
const nothing = (): void => undefined;

function give(cluster: FakeCluster, [command, parameters]: readonly [string, object]): Promise<unknown> {
  return execute(cluster, { command, parameters: { ...parameters } }, 'Server Administrator');
}

for (const [down, up] of [
  [DISMOUNT, MOUNT],
  [STOP, START],
] as const) {
  test(`until obeyed: ${down[0]} and ${up[0]}: each returns at the look that shows it`, async () => {
    const cluster = new FakeCluster();
    cluster.meanwhile = [nothing, () => cluster.changeView(ACTIVE, { state: 'passive' }), assert.fail];
    await give(cluster, down);
    assert.equal(cluster.views[ACTIVE]?.state, 'passive');
    cluster.meanwhile = [nothing, () => cluster.changeView(ACTIVE, { state: 'active' }), assert.fail];
    await give(cluster, up);
    assert.deepEqual([cluster.views[ACTIVE]?.state, cluster.progress], ['active', []]);
  });

  test(`until obeyed: ${down[0]} and ${up[0]}: the host does not obey: an error names it, and the order stands`, async () => {
    const cluster = new FakeCluster();
    cluster.meanwhile = [nothing];
    await assert.rejects(give(cluster, down), { code: 'NotObeyed', message: /mbx01-node1 still serves.*Get-Cl/ });
    assert.ok(!cluster.group.mounted || cluster.server.stopped !== undefined);
    cluster.changeView(ACTIVE, { state: 'passive' });
    await assert.rejects(give(cluster, up), { code: 'NotObeyed', message: /no copy serves mbx01\\First/ });
  });
}

test('until obeyed: waiting cannot help: a warning says why, at once', async () => {
  const cluster = new FakeCluster();
  cluster.meanwhile = [nothing, assert.fail];
  for (const host of [ACTIVE, PASSIVE]) cluster.silentHosts.add(host);
  for (const command of [DISMOUNT, MOUNT, STOP, MOUNT]) await give(cluster, command);
  const [dismounted, mounted, , stopped] = cluster.progress;
  assert.match(dismounted ?? '', /^Warning: mbx01-node1 does not answer/);
  assert.match(mounted ?? '', /^Warning: .* is not served: mbx01-node1 has every acknowledged change/);
  assert.match(stopped ?? '', /^Warning: .* its server is stopped/);
});

for (const command of [
  ['Set-StorageGroup', { Identity: GROUP, ReplicationMode: 'sync-strict' }],
  ['Set-ClusterVersion', { FormatLevel: HIGHEST_LEVEL }],
] as const) {
  test(`until obeyed: ${command[0]}: returns when the next epoch is served`, async () => {
    const cluster = new FakeCluster();
    cluster.formatLevel = PREVIOUS_LEVEL;
    const formats = { lowest: 1, highest: HIGHEST_LEVEL, software: '1.1.0' };
    cluster.nodes = Object.fromEntries([ACTIVE, PASSIVE].map((host) => [host, { incarnation: 1, lease: 1, formats }]));
    const beginEpoch = (): void => {
      cluster.group = { ...cluster.group, epoch: 2 };
      cluster.changeView(ACTIVE, { state: 'passive' });
    };
    cluster.meanwhile = [nothing, beginEpoch, () => cluster.changeView(ACTIVE, { state: 'active' }), assert.fail];
    await give(cluster, command);
    assert.deepEqual([cluster.group.epoch, cluster.views[ACTIVE]?.state], [2, 'active']);
  });
}

const NEW_GROUP = ['New-StorageGroup', { Identity: 'Second', Machines: ['n0', 'n1'] }] as const;

test('until obeyed: New-StorageGroup: returns at the look that shows its copies Healthy', async () => {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
  const looks: string[] = [];
  const grow = (): void => void Object.assign(cluster.groupOf('Second'), { inSync: ['n0', 'n1'] });
  cluster.meanwhile = [nothing, grow, assert.fail].map((happen) => () => {
    happen();
    looks.push(cluster.groupOf('Second').inSync.join());
  });
  await give(cluster, NEW_GROUP);
  assert.deepEqual(looks, ['n0', 'n0,n1']);
  assert.doesNotMatch(cluster.progress.join(), /Warning/);
});

test('until obeyed: New-StorageGroup: a copy stays behind, or its host fails: a warning names it', async () => {
  for (const isFailing of [false, true]) {
    const cluster = new PlacingCluster({ First: ['n0', 'n1'] });
    cluster.meanwhile = isFailing ? [() => void cluster.silentHosts.add('n1'), assert.fail] : [nothing];
    await give(cluster, NEW_GROUP);
    assert.match(cluster.progress.join(), /Warning: mbx01\\Second has no Healthy copy on n1/);
  }
});
