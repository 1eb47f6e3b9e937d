/** Commands that change what all hosts have in common, where the register describes it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { portsOf } from '../../../cluster/register/configuration/description.ts';
import { moveDomainsToRegister } from '../../domains/accepted-domains.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const [ALIVE, DEAD] = ['mbx01-node1', 'mbx01-node2'];

function withDeadNode(acceptedDomains: readonly string[] = []) {
  const cluster = new FakeCluster();
  cluster.acceptedDomains = ['example.test'];
  cluster.silentHosts.add(DEAD);
  cluster.answers['learn-description'] = { acceptedDomains, listsNetworks: true, faults: [] };
  cluster.answers['prepare-copy'] = { port: 3345 };
  const run = (command: string, parameters = {}) => execute(cluster, { command, parameters }, 'Server Administrator');
  return { cluster, run };
}

test('description: domains: the register begins with those of all files, and a host that is behind undoes nothing', async () => {
  const { cluster, run } = withDeadNode(['hub.test']);
  await run('Add-AcceptedDomain', { DomainName: 'example.org' });
  assert.deepEqual(cluster.described.acceptedDomains, ['example.test', 'hub.test', 'example.org']);
  await run('Remove-AcceptedDomain', { Identity: 'HUB.test' });
  await run('Add-AcceptedDomain', { DomainName: 'Example.org' });
  cluster.mailboxes.push({ guid: '1', address: 'anna@example.org', displayName: '', createdMs: 0 });
  await assert.rejects(run('Remove-AcceptedDomain', { Identity: 'example.org' }), /would get no more mail/);
  assert.deepEqual(cluster.described.acceptedDomains, ['example.test', 'example.org']);
});

test('description: an upgraded cluster: the register gets the domains of the files, if every host says its own', async () => {
  for (const isWhole of [true, false]) {
    const { cluster } = withDeadNode(['hub.test']);
    if (isWhole) cluster.silentHosts.clear();
    await moveDomainsToRegister(cluster);
    assert.deepEqual(cluster.described.acceptedDomains, isWhole ? ['example.test', 'hub.test'] : undefined);
  }
});

test('description: more domains than the register takes: no further one; those of files stay there', async () => {
  const long = Array.from({ length: 400 }, (_, index) => `${'a'.repeat(60)}.${'b'.repeat(60)}.n${index}.test`);
  const { cluster, run } = withDeadNode(long);
  const add = () => run('Add-AcceptedDomain', { DomainName: 'example.org' });
  await assert.rejects(add(), { code: 'HostsSilent' });
  cluster.described = { acceptedDomains: long };
  await assert.rejects(add(), { code: 'DomainRefused', message: /32768 bytes/ });
});

test('description: a storage group: only its machines must answer, and no port of an earlier one counts', async () => {
  const { cluster, run } = withDeadNode();
  const place = { address: '192.0.2.2', clusterPort: 3343, roles: ['mailbox'], addresses: {} };
  cluster.places = { [ALIVE]: { ...place, copyPorts: { Second: 3399 } } };
  await assert.rejects(run('New-StorageGroup', { Identity: 'Second' }), /no answer from mbx01-node2/);
  assert.ok(cluster.asked.every(({ method }) => method === 'settle-organisation'));
  await run('New-StorageGroup', { Identity: 'Second', Machines: [ALIVE] });
  assert.deepEqual(portsOf(cluster.document(), ALIVE), { Second: 3345 });
  await run('Remove-StorageGroup', { Identity: 'Second' });
  assert.deepEqual(cluster.others, {});
});

test('description: networks: a change is made and judged on what the register says', async () => {
  const { cluster, run } = withDeadNode();
  await run('Set-ClusterNetwork', { Identity: 'Public', Role: 'public' });
  await run('Set-ClusterNetwork', { Identity: 'Public', ToleratedHeartbeats: 12 });
  const { networks } = cluster.described;
  assert.equal(networks?.find(({ name }) => name === 'Public')?.role, 'public');
  await assert.rejects(run('Set-ClusterNetwork', { Identity: 'Private', Role: 'public' }), { code: 'NetworksUnfit' });
  assert.equal(cluster.described.networks, networks);
});
