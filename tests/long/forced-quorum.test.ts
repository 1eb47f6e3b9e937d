/** docs/failures/forced-quorum.md, played on real processes. tests/large/forced-quorum.test.ts plays it with etcd. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import type { Joining } from '../support/joining.ts';
import {
  ALL_ROLES,
  ANNA,
  append,
  assertStatusNamesCommand,
  BYTES,
  begin,
  FLOATING,
  FORCE,
  GROUP,
  inbox,
  inboxStatus,
  sendTo,
  untilRow,
} from '../support/lost-majority.ts';
import { clusterIn, holdfast, signInAt, untilCopiesHealthy } from '../support/lost-site.ts';
import { appendNumbers } from '../support/numbered-mail.ts';
import { PlannedCluster } from '../support/planned-cluster.ts';
import { runHoldfast } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

/** Only node2 has messages 3 and 4. node1 then starts alone, so no copy runs there. */
async function loseMajority(cluster: PlannedCluster): Promise<void> {
  await untilRow(cluster, 'Get-StorageGroup', (row) => String(row['InSyncCopies']).includes(','));
  await cluster.kill('node1');
  cluster.asked = 'node2';
  await untilRow(cluster, 'Get-StorageGroup', (row) => String(row['InSyncCopies']) === 'node2');
  await append(cluster, 3, 4);
  await cluster.kill('node2', 'witness1');
  cluster.start('node1');
  cluster.asked = 'node1';
}

async function recoverMailOf(cluster: PlannedCluster, old: string, node: string): Promise<void> {
  cpSync(hostFiles.copy(cluster.dataOf(old), GROUP), hostFiles.copy(cluster.dataOf(node), GROUP), { recursive: true });
  const copy = { Identity: GROUP, StandbyMachine: node };
  await cluster.cmdlet('Enable-StorageGroupCopy', { ...copy, SeedingPostponed: true });
  await cluster.cmdlet('Update-StorageGroupCopy', { ...copy, DeleteExistingFiles: true });
  await cluster.cmdlet('Restore-QuarantinedMail', { Identity: GROUP, Server: node });
}

void test('forced quorum: the survivor was not in sync', async (t) => {
  const hosts = [
    { name: 'node1', roles: ALL_ROLES, address: '127.0.0.2' },
    { name: 'node2', roles: ALL_ROLES, address: '127.0.0.3' },
    { name: 'witness1', roles: ['witness'], address: '127.0.0.4' },
  ];
  const cluster = await PlannedCluster.form(t, hosts, { witness: { host: 'witness1' }, address: FLOATING });
  await begin(cluster, 'node1', 'node2', 'witness1');
  const archive = [join(cluster.root, 'archive'), join(cluster.root, 'archive.key')] as const;
  await holdfast(['Enable-Archive', ...archive, '--data', cluster.folder]);
  const before = await untilRow(cluster, 'Get-Archive', (row) => row['Status'] === 'Healthy');

  await t.test('forced quorum: a majority answers: it is refused', async () => {
    await assert.rejects(cluster.cmdlet('Start-ClusterNode', { ForceQuorum: true }), { code: 'QuorumHolds' });
  });

  await t.test('forced quorum: no majority answers: status names the command, and -WhatIf the risks', async () => {
    await loseMajority(cluster);
    await assertStatusNamesCommand(cluster);
    const { text } = await cluster.type(...FORCE, '-WhatIf');
    assert.match(text, /node2, witness1 will be evicted.*split brain.*acknowledged mail may be lost/s);
    await assert.rejects(cluster.cmdlet('Get-StorageGroup'), { code: 'NoQuorum' });
  });

  await t.test(
    'forced quorum: afterwards: the node serves, skips UIDs, records the loss and is backed up',
    async () => {
      const { code, text } = await cluster.type(...FORCE, '-FromArchive:false', '-Confirm:false');
      assert.equal(code, 0, text);
      assert.deepEqual(await inbox(cluster), [1, 2]);
      assert((await inboxStatus(cluster, 'UIDNEXT')) > 100_000_000);
      await append(cluster, 5);
      assert.match((await cluster.type('Get-LossReport')).text, /node1 took over.*Start-ClusterNode -ForceQuorum/);
      await cluster.cmdlet('Backup-StorageGroup', { Identity: GROUP, Path: join(cluster.root, 'backup') });
      await untilRow(
        cluster,
        'Get-Archive',
        (row) => row['Status'] === 'Healthy' && row['History'] !== before['History'],
      );
      await assert.rejects(cluster.cmdlet('Start-ClusterNode', { ForceQuorum: true }), { code: 'QuorumHolds' });
    },
  );

  let witness: Joining | undefined;
  let node: Joining | undefined;
  await t.test('forced quorum: a new witness and a new node: both join and vote', async () => {
    witness = await cluster.join(await cluster.joinWords('witness2', '127.0.0.6', { Witness: true }), 'is the witness');
    node = await cluster.join(await cluster.joinWords('node3', '127.0.0.5'), 'It has no copy of the mail yet');
    assert.deepEqual(await cluster.votes(), ['node1', 'node3', 'witness2']);
  });

  await t.test('forced quorum: the old majority returns and serves: it stops on first contact', async () => {
    await cluster.kill('node1');
    cluster.start('node2', 'witness1');
    const client = await signInAt('127.0.0.3', cluster.ports.imap, ANNA);
    await appendNumbers(client, [6], BYTES).finally(() => client.close());
    await clusterIn(cluster.dataOf('node2')).cmdlet('Dismount-Database', { Identity: GROUP });
    await sendTo(cluster, '127.0.0.3');
    cluster.start('node1');
    await cluster.untilEvicted('node2', 'witness1');
    assert.deepEqual(await inbox(cluster), [1, 2, 5]);
  });

  await t.test('forced quorum: the copy of an old node is put on a new one: its mail comes back once', async () => {
    await recoverMailOf(cluster, 'node2', 'node3');
    await waitFor('the mail is back', async () => (await inbox(cluster)).length >= 6 || undefined);
    await untilCopiesHealthy(cluster, 1);
    assert.deepEqual(await inbox(cluster), [1, 2, 3, 4, 5, 6]);
  });

  await t.test('forced quorum: the queue of an old hub is put on a new node: its mail is delivered', async () => {
    await node?.kill();
    const queues = hostFiles.queues(cluster.dataOf('node3'));
    rmSync(queues, { recursive: true });
    cpSync(hostFiles.queues(cluster.dataOf('node2')), queues, { recursive: true });
    cluster.start('node3');
    await waitFor('queued mail arrives', async () => (await inboxStatus(cluster, 'MESSAGES')) === 7 || undefined);
  });

  await t.test('witness: it is reinstalled: the steps that join and Remove-ClusterNode name work', async () => {
    await witness?.kill();
    rmSync(cluster.dataOf('witness2'), { recursive: true });
    const words = await cluster.joinWords('witness2', '127.0.0.6', { Witness: true });
    assert.match((await runHoldfast(['join', ...words])).stderr, /evict it first with Remove-ClusterNode/);
    assert.match((await cluster.type('Remove-ClusterNode', 'witness2')).text, /New-ClusterToken -Witness/);
    await cluster.join(words, 'is the witness');
    assert.deepEqual(await cluster.votes(), ['node1', 'node3', 'witness2']);
  });
});

void test('forced quorum: the voting share is lost, and the keeper survives: its log is fetched first', async (t) => {
  const hosts = [
    { name: 'node1', roles: ALL_ROLES, address: '127.0.0.2' },
    { name: 'node2', roles: ALL_ROLES, address: '127.0.0.3' },
    { name: 'keeper1', roles: ['witness'], address: '127.0.0.4' },
  ];
  const share = mkdtempSync(join(tmpdir(), 'holdfast-share-'));
  t.after(() => rmSync(share, { recursive: true, force: true }));
  const cluster = await PlannedCluster.form(t, hosts, { witness: { share }, address: FLOATING });
  await begin(cluster, 'node1', 'node2', 'keeper1');
  await untilRow(cluster, 'Get-StorageGroup', (row) => String(row['InSyncCopies']).includes(','));
  await cluster.kill('node1');
  cluster.asked = 'node2';
  await untilRow(cluster, 'Get-StorageGroup', (row) => String(row['InSyncCopies']) === 'node2');
  await append(cluster, 3, 4);
  const names = hostFiles.witnessLogNames(cluster.dataOf('keeper1'));
  await untilRow(cluster, 'Get-StorageGroup', () => existsSync(names) && readFileSync(names).includes('First Storage'));
  await cluster.kill('node2');
  await cluster.kill('keeper1');
  rmSync(share, { recursive: true });
  cluster.start('keeper1');
  cluster.start('node1');
  cluster.asked = 'node1';
  await assertStatusNamesCommand(cluster);
  assert.match((await cluster.type(...FORCE, '-WhatIf')).text, /node1 first fetches the witness log from keeper1/);
  const { code, text } = await cluster.type(...FORCE, '-Confirm:false');
  assert.equal(code, 0, text);
  assert.deepEqual(await inbox(cluster), [1, 2, 3, 4]);
});
