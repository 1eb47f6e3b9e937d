import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HIGHEST_LEVEL } from '../../../base/format-levels.ts';
import type { Row } from '../../command.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const NODES = { 'mbx01-node1': { incarnation: 1, lease: 1 }, 'mbx01-node2': { incarnation: 1, lease: 1 } };

function world(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.nodes = NODES;
  return cluster;
}

async function get(cluster: FakeCluster): Promise<Row | undefined> {
  return (await execute(cluster, { command: 'Get-Cluster', parameters: {} }, 'View-Only Administrator')).rows[0];
}

async function set(cluster: FakeCluster, parameters: object): Promise<void> {
  await execute(cluster, { command: 'Set-Cluster', parameters }, 'Server Administrator');
}

test('Get-Cluster: nobody has changed anything: the usual times, obeyed by all', async () => {
  assert.deepEqual(await get(world()), {
    Identity: '0123456789abcdef0123456789abcdef',
    Nodes: ['mbx01-node1', 'mbx01-node2'],
    SpreadAddresses: false,
    TakeoverTime: '1.9 s',
    ObeyedTimes: ['mbx01-node1 1.9 s (lease 1.5 s)', 'mbx01-node2 1.9 s (lease 1.5 s)'],
    NotYetObeyedBy: [],
    WitnessLog: false,
    Addresses: [],
    FormatLevel: HIGHEST_LEVEL,
  });
});

test('Set-Cluster -TakeoverTime: hosts that are slow, or down: named, and the change stands', async () => {
  const cluster = world();
  await set(cluster, { TakeoverTime: '5s' });
  assert.match(cluster.progress.at(-1) ?? '', /^mbx01-node1, mbx01-node2 will apply it later/);
  const times = { leaseMs: 4_300, graceMs: 5_000 };
  cluster.nodes = { ...NODES, 'mbx01-node1': { ...NODES['mbx01-node1'], times } };
  cluster.silentHosts.add('mbx01-node2');
  await set(cluster, { TakeoverTime: '00:00:05' });
  assert.match(cluster.progress.at(-1) ?? '', /^mbx01-node2 will apply it later/);
  const row = await get(cluster);
  assert.deepEqual([row?.['TakeoverTime'], row?.['NotYetObeyedBy']], ['5 s', ['mbx01-node2']]);
  cluster.nodes = { 'mbx01-node1': { incarnation: 1, lease: 1, times } };
  await set(cluster, { TakeoverTime: '5' });
  assert.equal(cluster.progress.at(-1), 'every host takes over after 5 s from now on');
});

test('Set-Cluster: too short, too long, no time, nothing: refused, and nothing is changed', async () => {
  const cluster = world();
  for (const TakeoverTime of ['1s', '2m', 'soon', '']) {
    await assert.rejects(set(cluster, { TakeoverTime }), { code: 'ParameterInvalid', message: /1\.5 s to 60 s/ });
  }
  await assert.rejects(set(cluster, {}), { code: 'NothingToSet' });
  assert.equal(cluster.takeoverMs, undefined);
});
