import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

/** Both nodes are front ends. */
function clusterWithFrontEnds(): FakeCluster {
  const cluster = new FakeCluster();
  const { configuration } = cluster;
  const hosts = configuration.hosts.map((host) => ({ ...host, roles: [...host.roles, 'hub', 'access'] }));
  Object.defineProperty(cluster, 'configuration', { value: { ...configuration, hosts } });
  return cluster;
}

const set = (cluster: FakeCluster, parameters: Record<string, unknown>) =>
  execute(
    cluster,
    { command: 'Set-ClusteredMailboxServer', parameters: { Identity: 'mbx01', ...parameters } },
    'Server Administrator',
  );

test('moving address: given, shown with its holder, taken back', async () => {
  const cluster = clusterWithFrontEnds();
  await set(cluster, { Address: ['192.0.2.20/24', '2001:db8::20'] });
  assert.deepEqual(
    cluster.asked.map(({ to, method }) => [to, method]),
    [
      ['mbx01-node1', 'check-addresses'],
      ['mbx01-node2', 'check-addresses'],
    ],
  );
  cluster.server = { ...cluster.server, addressHolder: 'mbx01-node1' };
  const status = { command: 'Get-ClusteredMailboxServerStatus', parameters: {} };
  const { rows } = await execute(cluster, status, 'View-Only Administrator');
  assert.deepEqual(rows[0]?.['Addresses'], ['192.0.2.20/24 <mbx01-node1>', '2001:db8::20 <mbx01-node1>']);
  await set(cluster, { AddressCommand: '/usr/local/bin/move-address' });
  assert.equal(cluster.server.addressCommand, '/usr/local/bin/move-address');
  await set(cluster, { Address: ['none'] });
  const { addresses, addressCommand, addressHolder } = cluster.server;
  assert.deepEqual([addresses, addressCommand, addressHolder], [undefined, undefined, undefined]);
});

test("moving address: the cluster's own: given, shown, no server's at the same time, taken back", async () => {
  const cluster = clusterWithFrontEnds();
  const run = (command: string, parameters: Record<string, unknown>) =>
    execute(cluster, { command, parameters }, 'Server Administrator');
  await set(cluster, { Address: ['192.0.2.20/24'] });
  await assert.rejects(run('Set-Cluster', { Address: ['192.0.2.20'] }), { code: 'AddressTaken', message: /mbx01 has/ });
  await run('Set-Cluster', { Address: ['192.0.2.30'] });
  assert.deepEqual(cluster.clusterAddresses, { addresses: ['192.0.2.30'] });
  await assert.rejects(set(cluster, { Address: ['192.0.2.30'] }), { code: 'AddressTaken', message: /the cluster has/ });
  assert.deepEqual((await run('Get-Cluster', {})).rows[0]?.['Addresses'], ['192.0.2.30 <nobody yet>']);
  await run('Set-Cluster', { Address: ['none'] });
  assert.deepEqual((await run('Get-Cluster', {})).rows[0]?.['Addresses'], []);
});

test('moving address: what cannot be one: refused with what to write, and nothing is changed', async () => {
  const cluster = clusterWithFrontEnds();
  const refused = (code: string, message: RegExp, parameters: Record<string, unknown>) =>
    assert.rejects(set(cluster, parameters), { code, message });
  await refused('NothingToSet', /Give -Address, -AddressCommand or -SpreadAddresses/, {});
  await refused('AddressInvalid', /write it as 192\.0\.2\.20/, { Address: ['mail.example.org'] });
  await refused('AddressInvalid', /write it as/, { Address: ['192.0.2.20/33'] });
  await refused('AddressInvalid', /192\.0\.2\.20\/24: it is in the list twice/, {
    Address: ['192.0.2.20', '192.0.2.20/24'],
  });
  await refused('AddressOfHost', /it is mbx01-node2's own/, { Address: ['10.0.0.2'] });
  await refused('ParameterInvalid', /the absolute path of a program/, { AddressCommand: 'move-address' });
  cluster.answers['check-addresses'] = { fault: '198.51.100.20: mbx01-node1 has no address in its subnet' };
  await refused('AddressUnfit', /Cannot give mbx01 the address 198\.51\.100\.20: mbx01-node1 has no/, {
    Address: ['198.51.100.20'],
  });
  assert.equal(cluster.server.addresses, undefined);
  const withoutFrontEnds = new FakeCluster();
  await assert.rejects(set(withoutFrontEnds, { Address: ['192.0.2.20'] }), { code: 'NoDoor' });
});

test('moving address: a machine that is down: the others are asked, and its silence is told', async () => {
  const cluster = clusterWithFrontEnds();
  cluster.silentHosts.add('mbx01-node2');
  await set(cluster, { Address: ['192.0.2.20'] });
  assert.match(cluster.progress.join(), /mbx01-node2 does not answer/);
  assert.deepEqual(cluster.server.addresses, ['192.0.2.20']);
});
