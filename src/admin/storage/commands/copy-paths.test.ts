import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import { traitsOf } from '../../../cluster/register/register-document.ts';
import type { Row } from '../../command.ts';
import { execute } from '../../registry.ts';
import { FakeCluster, GROUP } from '../../testing/fake-cluster.ts';

const NODE = 'mbx01-node2';
const PATH = '/disk2/first';

async function run(
  cluster: FakeCluster,
  parameters: object,
  command = 'Move-StorageGroupPath',
): Promise<readonly Row[]> {
  const request = { command, parameters: { Identity: GROUP, Server: NODE, ...parameters } };
  return (await execute(cluster, request, 'Server Administrator')).rows;
}

function newCluster(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { folder: PATH, port: 3344 };
  return cluster;
}

/** What the host was asked, with where the register said that the files are. */
function steps(cluster: FakeCluster): readonly string[] {
  const seen: string[] = [];
  cluster.onAskHost = ({ method, body }) => {
    const { folder = 'usual', movingTo = '' } = traitsOf(cluster.group, NODE);
    seen.push(`${method} ${(body as { step?: string }).step ?? ''} ${folder} ${movingTo}`.replace(/ +/g, ' ').trim());
  };
  return seen;
}

test('copy paths: moved: suspended, on their way, there; the register never names a place without them', async () => {
  const cluster = newCluster();
  const seen = steps(cluster);
  await run(cluster, { LogFolderPath: PATH });
  assert.deepEqual(seen, [
    'prepare-copy usual',
    'move-copy begin usual',
    'suspend-copy usual',
    `move-copy finish usual ${PATH}`,
    `move-copy tidy ${PATH}`,
    `resume-copy ${PATH}`,
  ]);
  cluster.answers['prepare-copy'] = { folder: '/data/copies/first', port: 3344 };
  await run(cluster, { EdbFilePath: 'default' }, 'Move-DatabasePath');
  assert.deepEqual(traitsOf(cluster.group, NODE), {});
});

test('copy paths: the disk is full: everything is as it was; the host is gone: the same command goes on', async () => {
  const cluster = newCluster();
  const seen = steps(cluster);
  const note = cluster.onAskHost;
  let problem = new Problem('DiskFull', 'Cannot bring the files: the disk is full');
  cluster.onAskHost = (asked, onProgress) => {
    note(asked, onProgress);
    if ((asked.body as { step?: string }).step === 'finish') throw problem;
  };
  await assert.rejects(run(cluster, { LogFolderPath: PATH }), { code: 'DiskFull' });
  assert.deepEqual(traitsOf(cluster.group, NODE), {});
  assert.deepEqual(seen.slice(-2), ['move-copy tidy usual', 'resume-copy usual']);
  problem = new Problem('Unreachable', 'Cannot reach it', { temporary: true });
  await assert.rejects(run(cluster, { LogFolderPath: PATH }), { code: 'Unreachable' });
  assert.deepEqual(traitsOf(cluster.group, NODE), { movingTo: PATH });
  await assert.rejects(run(cluster, { LogFolderPath: '/disk3' }), { message: /\/disk2\/first was interrupted/ });
  cluster.onAskHost = note;
  await run(cluster, { LogFolderPath: PATH });
  assert.deepEqual(traitsOf(cluster.group, NODE), { folder: PATH });
});

test('copy paths: the copy that serves, several without a name, shared storage, two folders: refused with the next step', async () => {
  const cluster = newCluster();
  const refuse = (parameters: object, message: RegExp): Promise<void> =>
    assert.rejects(run(cluster, { LogFolderPath: PATH, ...parameters }), { message });
  await refuse({ Server: 'mbx01-node1' }, /Move-ClusteredMailboxServer/);
  await refuse({ Server: undefined }, /Choose one with -Server/);
  await refuse({ Server: 'hub1' }, /it has no copy/);
  await refuse({ SystemFolderPath: '/disk3' }, /in one folder/);
  await refuse({ ConfigurationOnly: true }, /is running and has them open/);
  cluster.group = { ...cluster.group, sharedStorage: true };
  await refuse({}, /several hosts use them/);
  assert.deepEqual(cluster.asked, []);
  cluster.group = { ...cluster.group, sharedStorage: false };
  cluster.silentHosts.add(NODE);
  await run(cluster, { LogFolderPath: PATH, ConfigurationOnly: true });
  assert.deepEqual(traitsOf(cluster.group, NODE), { folder: PATH });
});
