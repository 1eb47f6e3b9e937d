import assert from 'node:assert/strict';
import { test } from 'node:test';
import { watchedView } from '../../cluster/decisions/hang.ts';
import { adminLimits } from '../limits.ts';
import { execute } from '../registry.ts';
import { FakeCluster, passiveView } from '../testing/fake-cluster.ts';

const [ACTIVE, PASSIVE] = ['mbx01-node1', 'mbx01-node2'];
const OVERDUE_MS = adminLimits.pendingMs + 1;

/** The state, and the failed resources in one line. */
async function statusOf(cluster: FakeCluster): Promise<string> {
  const request = { command: 'Get-ClusteredMailboxServerStatus', parameters: {} };
  const [row] = (await execute(cluster, request, 'Server Administrator')).rows;
  return `${String(row?.['State'])} | ${String(row?.['FailedResources'])}`;
}

function hangActive(cluster: FakeCluster): void {
  cluster.views[ACTIVE] = watchedView({ ...passiveView, state: 'active' }, { of: 'disk', isHung: true }, '/disk1');
}

test('service state: the copy says that it serves, and no front end can read: pending with the cause, then failed', async () => {
  const cluster = new FakeCluster();
  assert.equal(await statusOf(cluster), 'Online | ');
  cluster.probed = { fault: 'it does not find the active copy', unreadMs: 2_000, disk: null };
  assert.match(
    await statusOf(cluster),
    /^Online Pending \| .*the role access on hub1: it does not find the active copy/,
  );
  cluster.probed.unreadMs = OVERDUE_MS;
  assert.match(await statusOf(cluster), /^Failed \| .*See Test-ReplicationHealth$/);
});

test('service state: front ends read, and the disk does not sync: it is not online', async () => {
  const cluster = new FakeCluster();
  cluster.probed.disk = 'the disk with /disk1 is slow to answer';
  assert.match(await statusOf(cluster), /^Online Pending \| .*mbx01-node1: the disk with \/disk1 is slow/);
});

test('service state: the active copy hangs: pending where another one takes over, failed with the command where none may', async () => {
  const cluster = new FakeCluster();
  hangActive(cluster);
  assert.equal(await statusOf(cluster), 'Online Pending | ');
  cluster.group = { ...cluster.group, inSync: [ACTIVE] };
  const failed = /^Failed \| .*the disk with \/disk1 hangs.*Restore-StorageGroupCopy -StandbyMachine mbx01-node2$/;
  assert.match(await statusOf(cluster), failed);
});

test('service state: no other copy may lead, and an administrator names one: the hung owner is asked to give up first', async () => {
  const cluster = new FakeCluster();
  hangActive(cluster);
  cluster.group = { ...cluster.group, inSync: [ACTIVE] };
  const parameters = { Identity: 'First Storage Group', Force: true };
  await execute(cluster, { command: 'Restore-StorageGroupCopy', parameters }, 'Server Administrator');
  assert.deepEqual(
    cluster.asked.map(({ to, method }) => `${to} ${method}`),
    [`${ACTIVE} release-copy`, `${PASSIVE} restore-copy`],
  );
});

test('service state: a takeover that does not come: pending has a bound, which grows with the takeover time', async () => {
  const cluster = new FakeCluster();
  cluster.silentHosts.add(ACTIVE);
  cluster.probed.unreadMs = OVERDUE_MS;
  assert.match(await statusOf(cluster), /^Failed \| .*mbx01-node1 does not answer.*Restore-StorageGroupCopy/);
  cluster.takeoverMs = 30_000;
  assert.equal(await statusOf(cluster), 'Online Pending | ');
});

test('service state: the owner of shared storage is dead and there is no fence command: failed at once, with what to do', async () => {
  const cluster = new FakeCluster();
  cluster.group = { ...cluster.group, sharedStorage: true, openedBy: [ACTIVE] };
  cluster.silentHosts.add(ACTIVE);
  assert.match(await statusOf(cluster), /^Failed \| .*no fence command.*power it off and run Restore-StorageGroupCopy/);
  cluster.group = { ...cluster.group, fenceCommand: 'cut-off' };
  assert.equal(await statusOf(cluster), 'Online Pending | ');
});

test('service state: the only host with a front end is down: failed, and it is named', async () => {
  const cluster = new FakeCluster();
  cluster.silentHosts.add('hub1');
  assert.match(await statusOf(cluster), /^Failed \| .*no host with a front end answers: start hub1/);
});
