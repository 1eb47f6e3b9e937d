/**
 * Who may call which service of which host, on real processes, with the certificates that the hosts themselves have.
 */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { descriptionMethods, hostMethods } from '../../src/admin/host-methods.ts';
import { storageMethods } from '../../src/admin/storage-methods.ts';
import { transferMethods } from '../../src/admin/transfer-methods.ts';
import { formatRange } from '../../src/cluster/register/format-level.ts';
import { issueCertificate } from '../../src/platform/certificates/certificates.ts';
import { identityFolders, readIdentity, writeIdentity } from '../../src/platform/certificates/identity.ts';
import { clusterFiles } from '../../src/platform/config/cluster-files.ts';
import { Caller, problemOf } from '../support/caller.ts';
import { Demo, HUB, NODES, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { waitFor } from '../support/wait.ts';

const WITNESS = 'witness1';
const THIRD = 'mbx01-node3';
const GROUP = 'First Storage Group';
const USER = { address: 'user1@example.test' };

const hostMethodNames = [hostMethods, descriptionMethods, storageMethods, transferMethods]
  .flatMap((methods) => Object.values(methods))
  .map(({ name }) => name);

const hellos = [
  { service: 'mail' },
  { service: 'imap', mailboxId: 1, tag: 'a', restMark: 'a1'.repeat(16), invited: 0 },
  {
    service: 'replication',
    storageGroup: GROUP,
    incarnation: 1,
    epoch: 0,
    logSignature: '',
    ends: [],
    seededLsn: 0,
    formats: formatRange,
  },
  { service: 'seed', storageGroup: GROUP },
  { service: 'repair', storageGroup: GROUP },
];

let demo: Demo;
let active: string;

before(async () => {
  demo = await Demo.start({ users: 1, takeover: 'long', witness: 'process' });
  active = await demo.waitUntilHealthy();
});
after(() => demo?.stop());

const callerWith = (host: string): Caller => new Caller(demo.hostFolder(host), demo.hostFolder(HUB));

async function servicesHeard(caller: Caller): Promise<readonly string[]> {
  const heard: string[] = [];
  for (const hello of hellos) if (await caller.isHeard(`${active}/copy/${GROUP}`, hello)) heard.push(hello.service);
  return heard;
}

async function refusedOrders(caller: Caller, host: string): Promise<readonly string[]> {
  const methods = hostMethodNames;
  const codes = await Promise.all(methods.map((method) => problemOf(caller.ask(host, method, {}))));
  return methods.filter((_, index) => codes[index] === 'NotAllowed');
}

test('who may call: a copy, service by service: each role reaches what it needs', async () => {
  const expected = {
    [otherNode(active)]: ['mail', 'replication', 'seed', 'repair'],
    [HUB]: ['mail', 'imap'],
    [WITNESS]: [],
  };
  for (const [host, services] of Object.entries(expected)) {
    assert.deepEqual(await servicesHeard(callerWith(host)), services, host);
  }
});

test('who may call: the hash of a password: where people log in and commands are carried out, and nobody else', async () => {
  const ask = (host: string) => problemOf(callerWith(host).askCopy(`${active}/copy/${GROUP}`, 'credential', USER));
  assert.equal(await ask(HUB), undefined);
  assert.equal(
    await problemOf(callerWith(otherNode(active)).askCopy(`${active}/copy/${GROUP}`, 'resolve', {})),
    'NotAllowed',
  );
  assert.equal(await ask(WITNESS), 'ChannelClosed');
});

test('who may call: the queue of a hub: other hubs, and nobody else', async () => {
  const ask = (host: string) => problemOf(callerWith(host).askHub(HUB, 'read', {}));
  assert.equal(await ask(HUB), 'UnknownMethod');
  for (const host of [active, WITNESS]) assert.equal(await ask(host), 'ChannelClosed', host);
});

test('who may call: orders between hosts: a mere witness gives none, and changes no vote', async () => {
  const witness = callerWith(WITNESS);
  assert.deepEqual(
    await refusedOrders(witness, active),
    hostMethodNames.filter((method) => method !== 'ping'),
  );
  const identity = { clusterId: '0'.repeat(32), incarnation: 1 };
  const ballot = { counter: 1, proposer: 'x' };
  assert.equal(await problemOf(witness.ask(active, 'acceptor', { kind: 'peek', identity })), undefined);
  assert.equal(await problemOf(witness.ask(active, 'acceptor', { kind: 'prepare', identity, ballot })), 'NotAllowed');
});

test("who may call: certificates that somebody has signed with the authority's key: true names, and no port is open to them", async () => {
  const authority = readIdentity(clusterFiles.authority(demo.folder));
  const looks = { kind: 'peek', identity: { clusterId: '0'.repeat(32), incarnation: 1 } };
  for (const name of [otherNode(active), HUB, WITNESS]) {
    const folder = join(demo.folder, `forged-${name}`);
    const request = { name, role: 'host', alternativeNames: [] } as const;
    writeIdentity(join(folder, identityFolders.host), await issueCertificate(authority, request, Date.now()));
    const forger = new Caller(folder, demo.hostFolder(HUB));
    assert.deepEqual(await servicesHeard(forger), [], name);
    for (const host of [...NODES, HUB, WITNESS])
      assert.equal(await problemOf(forger.ask(host, 'acceptor', looks)), 'ChannelClosed', `${name} to ${host}`);
  }
});

test('who may call: a node is evicted while it is connected: it loses that, and is heard on no port of any host', async () => {
  await demo.cmdlet('Add-ClusterNode', { ...(await demo.addHost(THIRD)), WitnessHost: WITNESS });
  const evicted = callerWith(THIRD);
  const endpoints = [...[...NODES, HUB, WITNESS].map((host) => `${host}/cluster`), `${active}/copy/${GROUP}`];
  const channels = await Promise.all(endpoints.map((endpoint) => evicted.connect(endpoint)));
  const open = new Set(endpoints);
  for (const [index, channel] of channels.entries()) channel.onClose(() => open.delete(endpoints[index] ?? ''));
  assert.ok(await evicted.isHeard(`${active}/copy/${GROUP}`, { service: 'mail' }));

  await demo.cmdlet('Remove-ClusterNode', { Identity: THIRD, WitnessHost: WITNESS });
  await waitFor('its connections are closed', () => Promise.resolve(open.size === 0 ? true : undefined));
  assert.deepEqual(await servicesHeard(evicted), []);
  for (const host of [...NODES, HUB, WITNESS]) {
    assert.deepEqual(await refusedOrders(evicted, host), hostMethodNames, host);
  }
  const look = { kind: 'peek', identity: { clusterId: '0'.repeat(32), incarnation: 1 } };
  assert.equal(await problemOf(evicted.ask(HUB, 'acceptor', look)), 'UnknownMethod', 'a hub has no vote');
});

test('who may call: the evicted node comes back under its name, on a new folder: the new certificate counts, the old one does not', async () => {
  const old = `${demo.hostFolder(THIRD)}.old`;
  renameSync(demo.hostFolder(THIRD), old);
  await demo.cmdlet('Add-ClusterNode', { ...(await demo.addHost(THIRD)), WitnessHost: WITNESS });
  const earlier = new Caller(old, demo.hostFolder(HUB));
  await waitFor('every host knows the certificate', async () => {
    const answers = await Promise.all([...NODES, HUB, WITNESS].map((host) => problemOf(earlier.ask(host, 'ping', {}))));
    return answers.every((code) => code !== undefined) ? true : undefined;
  });
  assert.equal(await earlier.isHeard(`${active}/copy/${GROUP}`, { service: 'mail' }), false);
  const present = callerWith(THIRD);
  assert.ok(await present.isHeard(`${active}/copy/${GROUP}`, { service: 'mail' }));
  for (const host of [...NODES, HUB, WITNESS]) assert.equal(await problemOf(present.ask(host, 'ping', {})), undefined);
});

test('who may call: the cluster goes on: copies are healthy, commands are carried out', async () => {
  await demo.waitUntilHealthy();
  assert.equal((await demo.cmdlet('Get-StorageGroup', { Identity: STORAGE_GROUP })).length, 1);
  assert.equal((await demo.cmdlet('Get-Mailbox')).length, 1);
});
