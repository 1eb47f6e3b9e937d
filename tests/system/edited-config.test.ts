/**
 * Administrators edit holdfast.yaml on single hosts, differently, and start these again: the whole cluster has what
 * they want, but for what a command would refuse.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { loadConfig } from '../../src/platform/config/config.ts';
import { Demo, HUB, NODES } from '../support/demo.ts';
import { waitFor } from '../support/wait.ts';

const demo = await Demo.start({ users: 1, takeover: 'long' });
after(() => demo.stop());
await demo.waitUntilHealthy();

async function editAndRestart(host: string, change: (text: string) => string): Promise<void> {
  await demo.stopHost(host);
  const path = hostFiles.config(demo.hostFolder(host));
  const text = readFileSync(path, 'utf8');
  assert.notEqual(change(text), text);
  writeFileSync(path, change(text));
  await demo.startHost(host);
}

function everywhere(what: string, isSo: (config: ReturnType<typeof loadConfig>) => boolean): Promise<unknown> {
  const look = (host: string): boolean => isSo(loadConfig(demo.hostFolder(host)));
  return waitFor(what, async () => ([...NODES, HUB].every(look) ? true : undefined));
}

test('edited configuration: two hosts start with different edits: the cluster has both', async () => {
  const active = await demo.waitForActive();
  const passive = NODES.find((node) => node !== active) ?? assert.fail();
  await editAndRestart(HUB, (text) => text.replace('  - example.test', '  - example.test\n  - example.org'));
  await editAndRestart(passive, (text) => text.replace('intervalMs: 250', 'intervalMs: 500'));
  await everywhere('every host takes mail for example.org', ({ acceptedDomains }) =>
    acceptedDomains.includes('example.org'),
  );
  await everywhere('heartbeats are slower', ({ networks = [] }) => networks[0]?.heartbeat.intervalMs === 500);
  await demo.cmdlet('New-Mailbox', { Identity: 'anna@example.org', Password: 'secret1' });
});

test('edited configuration: what a command would refuse: the host starts all the same, and the reason is shown', async () => {
  await editAndRestart(HUB, (text) => text.replace('  - example.org\n', ''));
  await waitFor('the difference is shown', async () => {
    const rows = await demo.cmdlet('Test-ReplicationHealth');
    const row = rows.find(({ Check: check, Server: server }) => check === 'HostConfiguration' && server === HUB);
    assert.match(JSON.stringify(row), /Remove-AcceptedDomain example\.org.*anna@example\.org/);
    return true;
  });
  const domains = await demo.cmdlet('Get-AcceptedDomain');
  assert.ok(domains.some(({ DomainName: name }) => name === 'example.org'));
});

test('edited configuration: a node is dead while the cluster changes: it learns all of it, and its old file undoes nothing', async () => {
  const active = await demo.waitUntilHealthy();
  const dead = NODES.find((node) => node !== active) ?? assert.fail();
  await demo.kill(dead);
  await demo.cmdlet('Add-AcceptedDomain', { DomainName: 'example.net' });
  await demo.cmdlet('Set-ClusterNetwork', { Identity: 'Public', ToleratedHeartbeats: 12 });
  await assert.rejects(demo.cmdlet('New-StorageGroup', { Identity: 'Second' }), new RegExp(`no answer from ${dead}`));
  await demo.cmdlet('New-StorageGroup', { Identity: 'Second', Machines: [active] });
  await demo.startHost(dead);
  await everywhere(
    'the domain, the heartbeats, the storage group and its port are known',
    ({ acceptedDomains, networks = [], clusteredMailboxServer, hosts }) =>
      acceptedDomains.includes('example.net') &&
      networks.some(({ heartbeat }) => heartbeat.toleratedMissed === 12) &&
      clusteredMailboxServer.storageGroups.includes('Second') &&
      hosts.some(({ copyPorts }) => 'Second' in copyPorts),
  );
  await waitFor(`${dead} gets its copy`, () =>
    demo.cmdlet('Enable-StorageGroupCopy', { Identity: 'Second', StandbyMachine: dead }),
  );
  await demo.cmdlet('Remove-StorageGroup', { Identity: 'Second' });
  await everywhere('it is gone', (config) => !JSON.stringify(config).includes('Second'));
});

test('edited configuration: a node has another address, in its own file only: the others find it there', async () => {
  const active = await demo.waitUntilHealthy();
  const passive = NODES.find((node) => node !== active) ?? assert.fail();
  const last = passive === NODES[0] ? 2 : 3;
  const ownAddress = new RegExp(`\\b127\\.0\\.([01])\\.${last}$`, 'gm');
  await editAndRestart(passive, (text) => text.replaceAll(ownAddress, `127.0.$1.3${last}`));
  await everywhere(`${passive} is elsewhere`, ({ hosts }) =>
    hosts.some(({ name, address }) => name === passive && address.endsWith(`.3${last}`)),
  );
  await demo.waitUntilHealthy();
});
