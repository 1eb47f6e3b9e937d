/** docs/failures/forced-quorum.md with etcd, two survivors and several storage groups, on real processes. */
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { EtcdCluster, withoutEtcd } from '../support/etcd.ts';
import {
  ALL_ROLES,
  assertStatusNamesCommand,
  begin,
  FLOATING,
  FORCE,
  GROUP,
  inboxStatus,
  sendTo,
  TAKEOVER_SECONDS,
  untilOnline,
} from '../support/lost-majority.ts';
import { PlannedCluster } from '../support/planned-cluster.ts';
import { waitFor } from '../support/wait.ts';

void test('forced quorum: etcd and one of three nodes are lost', { skip: withoutEtcd }, async (t) => {
  const etcd = await EtcdCluster.start(t);
  const hosts = [
    { name: 'node1', roles: ALL_ROLES, address: '127.0.0.2' },
    { name: 'node2', roles: ALL_ROLES, address: '127.0.0.3' },
    { name: 'node3', roles: ['mailbox'], address: '127.0.0.5' },
  ];
  const storageGroups = [GROUP, 'Second', 'Third'];
  const plan = { witness: { etcd: etcd.settings }, address: FLOATING, storageGroups, copies: 1 };
  const cluster = await PlannedCluster.form(t, hosts, plan);
  await begin(cluster, 'node1', 'node2', 'node3');
  const states = async () => (await cluster.cmdlet('Get-ClusteredMailboxServerStatus')).map((row) => row['State']);

  await t.test('floating address: etcd has no majority: it stays, and the hubs queue mail', async () => {
    await etcd.killAll();
    // No lease lasts so long. A slow machine only makes the pause longer.
    await pause(TAKEOVER_SECONDS * 1_000);
    await sendTo(cluster, FLOATING);
  });

  await t.test('forced quorum: two nodes survive: both vote, and queued mail is delivered', async () => {
    await cluster.kill('node3');
    await assertStatusNamesCommand(cluster);
    const { code, text } = await cluster.type(...FORCE, '-Confirm:false');
    assert.equal(code, 0, text);
    assert.match(text, /Third: no usable copy survives/);
    assert.deepEqual(await cluster.votes(), ['node1', 'node2']);
    await waitFor('queued mail arrives', async () => (await inboxStatus(cluster, 'MESSAGES')) === 3 || undefined);
  });

  await t.test('forced quorum: etcd and the old node return: the node stops', async () => {
    await etcd.startAll();
    cluster.start('node3');
    await cluster.untilEvicted('node3');
  });

  await t.test('forced quorum: a storage group without a copy gets its files back: it is served', async () => {
    assert.notDeepEqual(await states(), ['Online']);
    await cluster.kill('node1');
    const folder = hostFiles.copy(cluster.dataOf('node1'), 'Third');
    rmSync(folder, { recursive: true });
    cpSync(hostFiles.copy(cluster.dataOf('node3'), 'Third'), folder, { recursive: true });
    cluster.start('node1');
    await untilOnline(cluster);
  });

  await t.test('forced quorum: a witness joins two survivors: it votes', async () => {
    await cluster.join(await cluster.joinWords('witness1', '127.0.0.4', { Witness: true }), 'is the witness');
    assert.deepEqual(await cluster.votes(), ['node1', 'node2', 'witness1']);
  });
});
