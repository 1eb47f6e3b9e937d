import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS } from '../../../base/units.ts';
import { execute, registry } from '../../registry.ts';
import { certificate, FakeCluster, GROUP, NOW_MS } from '../../testing/fake-cluster.ts';
import { emptyQueue, noTraffic } from '../../testing/fake-responses.ts';

async function run(cluster: FakeCluster, command: string, parameters: Record<string, unknown> = {}) {
  return (await execute(cluster, { command, parameters }, 'View-Only Administrator')).rows;
}

async function failed(cluster: FakeCluster) {
  const rows = await run(cluster, 'Test-ReplicationHealth', { Quiet: true });
  return rows.map((row) => [row['Server'], `${String(row['Check'])}:`, row['Error']].join(' '));
}

test('health: -Quiet: nothing when all is well, else what failed, and the exit code says so', async () => {
  const cluster = new FakeCluster();
  const { isFailure } = registry.find('Test-ReplicationHealth');
  const well = await run(cluster, 'Test-ReplicationHealth', { Quiet: true });
  assert.deepEqual(well, []);
  assert.equal(isFailure?.({ Quiet: true }, well), false);
  cluster.acceptorFailures.set('witness', 'the share is not there');
  const rows = await run(cluster, 'Test-ReplicationHealth', { Quiet: true });
  assert.deepEqual(
    rows.map((row) => row['Check']),
    ['FileShareQuorum'],
  );
  assert.equal(isFailure?.({ Quiet: true }, rows), true);
  assert.equal(isFailure?.({ Quiet: false }, rows), false, 'programs rely on the exit code of today');
});

test('health: a front end: a port that is silent, a copy that it does not find, a host that is dead', async () => {
  const cluster = new FakeCluster();
  const fault = 'IMAP at 192.0.2.3:143: no greeting within 1000 ms';
  cluster.conditions['hub1'] = {
    doors: [
      { role: 'hub', faults: [], lost: [GROUP] },
      { role: 'access', faults: [fault], lost: [] },
    ],
  };
  const lost = `the role hub does not find the active copy of ${GROUP}: check the network`;
  assert.deepEqual(await failed(cluster), [`hub1 ClientAccess: ${lost}; ${fault}`]);
  cluster.group = { ...cluster.group, mounted: false };
  cluster.changeView('mbx01-node1', { state: 'passive' });
  const [, frontEnd] = await failed(cluster);
  assert.equal(frontEnd, `hub1 ClientAccess: ${fault}`, 'nobody finds a copy that does not serve');
  cluster.silentHosts.add('hub1');
  assert.ok((await failed(cluster)).includes('hub1 ClientAccess: hub1 does not answer'));
});

test('health: certificates that end within 30 days, and a full disk below a queue: said without a quorum, too', async () => {
  const cluster = new FakeCluster();
  const ends = (days: number) => ({ ...certificate('clients', 'hub1'), validToMs: NOW_MS + days * DAY_MS });
  cluster.conditions['hub1'] = { certificates: [ends(30)] };
  assert.deepEqual(await failed(cluster), []);
  cluster.conditions['hub1'] = { certificates: [ends(29.5)], freeBytes: 5 * 1024 ** 2 };
  const expected = [
    'hub1 Certificates: the certificate for clients: it expires in 29 days. Renew it',
    'hub1 QueueDiskSpace: the disk is nearly full, 5 MiB free',
  ];
  assert.deepEqual(await failed(cluster), expected);
  cluster.hasQuorum = false;
  assert.deepEqual((await failed(cluster)).slice(1), expected);
});

test('health: mail that waits on one disk alone, and a hub that is the only one: each hub says so', async () => {
  const cluster = new FakeCluster();
  const hub = (exposedMessages: number, reached: number, known = 2) => {
    const queue = { ...emptyQueue, storageGroup: GROUP, messages: 9, bytes: 9_000, exposedMessages };
    const traffic = { ...noTraffic, queues: [queue], otherHubs: { known, reached } };
    cluster.conditions['hub1'] = { doors: [{ role: 'hub', faults: [], lost: [], traffic }] };
  };
  hub(0, 1);
  assert.deepEqual(await failed(cluster), []);
  hub(0, 0, 0);
  assert.deepEqual(await failed(cluster), [], 'a cluster with one hub is no fault');
  hub(7, 0);
  const alone = 'accepted mail is queued on this disk only (messages: 7)';
  assert.deepEqual(await failed(cluster), [`hub1 QueueRedundancy: ${alone}`]);
  hub(0, 0);
  assert.match(
    (await failed(cluster)).join(),
    /^hub1 QueueRedundancy: no other hub can keep a shadow of the mail queued here/,
  );
});

test('health: delivered mail that is in one dumpster alone: its hub says how much, although it reaches another one', async () => {
  const cluster = new FakeCluster();
  const queue = { ...emptyQueue, storageGroup: GROUP, exposedDumpsterMessages: 4 };
  const traffic = { ...noTraffic, queues: [queue], otherHubs: { known: 1, reached: 1 } };
  cluster.conditions['hub1'] = { doors: [{ role: 'hub', faults: [], lost: [], traffic }] };
  const alone = 'delivered mail is in the transport dumpster of this hub alone (messages: 4)';
  assert.deepEqual(await failed(cluster), [`hub1 QueueRedundancy: ${alone}`]);
});

test('Get-ExchangeCertificate: by host, with what is wrong', async () => {
  const cluster = new FakeCluster();
  const wrong = { ...certificate('clients', 'hub1'), fault: 'key.pem is not its key. Put the two together' };
  cluster.conditions['hub1'] = { certificates: [certificate('hosts', 'hub1'), wrong] };
  const rows = await run(cluster, 'Get-ExchangeCertificate', { Server: 'HUB1' });
  assert.deepEqual(
    rows.map((row) => [row['ShownTo'], row['Status'], row['NotAfter'], row['Error']]),
    [
      ['Hosts', 'Valid', '2036-11-22T00:00:00.000Z', null],
      ['Clients', 'Invalid', '2036-11-22T00:00:00.000Z', wrong.fault],
    ],
  );
  assert.equal((await run(cluster, 'Get-ExchangeCertificate')).length, 4);
  await assert.rejects(run(cluster, 'Get-ExchangeCertificate', { Server: 'nobody' }), { code: 'HostNotFound' });
});

test('health: an overloaded node: it is named, with a longer takeover time where one can be set', async () => {
  const cluster = new FakeCluster();
  cluster.conditions['mbx01-node1'] = { overload: { failovers: 2, stalls: 14, graceMs: 1_900 } };
  const [row, ...others] = await failed(cluster);
  assert.match(row ?? '', /^mbx01-node1 HostOverload: this host is overloaded.*: 2, .*: 14\).* -TakeoverTime 8s$/);
  assert.deepEqual(others, []);
  cluster.conditions['mbx01-node1'] = { overload: { failovers: 2, stalls: 14, graceMs: 60_000 } };
  assert.match((await failed(cluster)).join(), /CPUs, disks and network$/);
});
