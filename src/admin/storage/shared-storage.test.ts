import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../registry.ts';
import { FakeCluster, IDENTITY } from '../testing/fake-cluster.ts';

const attached = { Identity: 'Sales', SharedStoragePath: '/mnt/a/mail', AttachCommand: 'on', DetachCommand: 'off' };

function world() {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { port: 3345, isShared: true };
  const run = (command: string, parameters: Record<string, unknown>) =>
    execute(cluster, { command, parameters }, 'Server Administrator');
  return { cluster, run };
}

test('attached file system: made, given to one more node, a command changed: only the first node touches it', async () => {
  const { cluster, run } = world();
  await run('New-StorageGroup', { ...attached, Machines: ['mbx01-node1'] });
  await run('Enable-StorageGroupCopy', { Identity: 'Sales', StandbyMachine: 'mbx01-node2' });
  await run('Set-StorageGroup', { Identity: 'Sales', DetachCommand: 'away', FenceCommand: 'none' });
  assert.deepEqual(cluster.others['Sales']?.attachment, { attach: 'on', detach: 'away' });
  const asked = cluster.asked.filter(({ method }) => ['prepare-copy', 'lock-storage'].includes(method));
  assert.deepEqual(
    asked.map(({ to, body }) => [to, (body as { attached: object }).attached]),
    [
      ['mbx01-node1', { detach: 'off' }],
      ['mbx01-node2', {}],
    ],
  );
});

test('attached file system: half given, or for another kind of storage: refused before a host is asked', async () => {
  const { cluster, run } = world();
  await assert.rejects(run('New-StorageGroup', { ...attached, DetachCommand: undefined }), /Give both/);
  await assert.rejects(run('New-StorageGroup', { ...attached, DetachCommand: 'none' }), /a shell command is expected/);
  await assert.rejects(run('New-StorageGroup', { Identity: 'Sales', AttachCommand: 'on' }), /-SharedStoragePath too/);
  await assert.rejects(run('Set-StorageGroup', { Identity: IDENTITY, AttachCommand: 'on' }), /was created without/);
  assert.deepEqual(cluster.asked, []);
});

test('new server: on shared storage: its first storage group is there', async () => {
  const given = { Identity: 'mbx02', StorageGroup: 'Sales', SharedStoragePath: '/mnt/a', FenceCommand: 'off' };
  const { cluster, run } = world();
  await run('New-ClusteredMailboxServer', given);
  assert.partialDeepStrictEqual(cluster.others['Sales'], { sharedStorage: true, fenceCommand: 'off' });
  assert.deepEqual(cluster.otherServers['mbx02']?.storageGroups, ['Sales']);
});
