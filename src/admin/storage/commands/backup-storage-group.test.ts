import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import { execute } from '../../registry.ts';
import { FakeCluster, IDENTITY } from '../../testing/fake-cluster.ts';

const [ACTIVE, PASSIVE] = ['mbx01-node1', 'mbx01-node2'];

/** Each node has a /backup of its own. */
class LocalDisks extends FakeCluster {
  readonly withFull = new Set<string>();

  override async answerHost(host: string, method: string, body: object): Promise<unknown> {
    await super.answerHost(host, method, body);
    if ((body as { type: string }).type === 'Full') this.withFull.add(host);
    if (!this.withFull.has(host))
      throw new Problem('BackupNotPossible', 'Cannot take an incremental backup: there is no full backup.');
    return { id: 'id', host, takenMs: 0, startLsn: 1, endLsn: 2, files: 1, sizeBytes: 1 };
  }

  async backUp(parameters: object): Promise<unknown> {
    const request = {
      command: 'Backup-StorageGroup',
      parameters: { Identity: IDENTITY, Path: '/backup', ...parameters },
    };
    return (await execute(this, request, 'Server Administrator')).rows[0]?.['Server'];
  }
}

async function movedAfterFull(): Promise<LocalDisks> {
  const cluster = new LocalDisks();
  assert.equal(await cluster.backUp({}), PASSIVE);
  cluster.group = { ...cluster.group, active: PASSIVE };
  return cluster;
}

test('backup: an incremental one after a move: goes on at the node with the full one, until a new series begins', async () => {
  const cluster = await movedAfterFull();
  assert.equal(await cluster.backUp({ Type: 'Incremental' }), PASSIVE);
  assert.equal(await cluster.backUp({}), ACTIVE);
  assert.equal(await cluster.backUp({ Type: 'Incremental' }), ACTIVE);
});

test('backup: the node with the full one is down: refused, with the reason of each node', async () => {
  const cluster = await movedAfterFull();
  cluster.silentHosts.add(PASSIVE);
  await assert.rejects(cluster.backUp({ Type: 'Incremental' }), {
    code: 'BackupNotPossible',
    message: /^On mbx01-node1: .* no full backup\. On mbx01-node2: Cannot reach/,
  });
});

test('backup: the copy to read is named: no other is read, and the refusal says how to go on', async () => {
  const cluster = await movedAfterFull();
  await assert.rejects(cluster.backUp({ Type: 'Incremental', Source: 'Passive' }), /leave out -Source/);
  assert.equal(cluster.asked.at(-1)?.to, ACTIVE);
});

test('backup: shared storage: is read by its owner, since no other host has the files open', async () => {
  const cluster = new LocalDisks();
  cluster.group = { ...cluster.group, sharedStorage: true };
  assert.equal(await cluster.backUp({}), ACTIVE);
});
