import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { stallProofClock } from '../../base/testing/stall-proof-clock.ts';
import { evictNode, placeNode } from '../../cluster/register/configuration/configuration-changes.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { encodeRegisterValue } from '../../cluster/register/register-value.ts';
import { acceptorFrom, NO_BALLOT } from '../../cluster/votes/acceptor.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { demoNode, demoSpecification } from '../../tools/demo/specification.ts';
import { formClusterIn } from '../formation/form-cluster.ts';
import { belongsTo } from '../security/host-callers.ts';
import { HostList } from './host-list.ts';
import { learnHosts } from './host-list-watch.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-host-list-watch-'));
after(() => rmSync(root, { recursive: true }));
const { clusterId } = await formClusterIn(root, demoSpecification(2_000, { mode: 'sync' }));

const empty = { clusterId, version: 1, nodes: {}, storageGroups: {}, clusteredMailboxServers: {} };
const { name, address, privateAddress } = demoNode(3);
const place = {
  address,
  clusterPort: 5_343,
  roles: ['mailbox'],
  copyPorts: { 'First Storage Group': 5_344 },
  addresses: { Private: privateAddress, Public: address },
};

test('list of hosts: a line was edited: it counts until the register says something new of that host', async () => {
  const dataFolder = clusterFiles.host(root, 'mbx01-node1');
  const config = loadConfig(dataFolder);
  const other = config.hosts[1] ?? assert.fail();
  const options = { config, dataFolder, logger: silentLogger, onChanged: () => undefined };
  const hostList = new HostList({ ...options, moved: [other.name], onEvicted: () => assert.fail('nobody is') });
  const learn = async (address: string): Promise<string | undefined> => {
    const { clusterPort, roles, copyPorts } = other;
    const document = placeNode(empty, other.name, { address, clusterPort, roles, copyPorts, addresses: {} });
    const register = { peek: async () => document && { document, ballot: NO_BALLOT } };
    await learnHosts({ config, register, hostList, clock: stallProofClock, logger: silentLogger });
    return config.hosts.find(({ name: called }) => called === other.name)?.address;
  };
  assert.equal(await learn('127.0.0.88'), other.address);
  assert.equal(await learn('127.0.0.88'), other.address);
  assert.equal(await learn('127.0.0.89'), '127.0.0.89');
});

test('list of hosts: a host that missed two orders: it learns both from the register, once', async () => {
  const dataFolder = clusterFiles.host(root, 'hub1');
  const config = loadConfig(dataFolder);
  const told: number[] = [];
  const hostList = new HostList({
    config,
    dataFolder,
    logger: silentLogger,
    onChanged: () => told.push(config.hosts.length),
    onEvicted: () => assert.fail('it is another one'),
  });
  const learn = (document: RegisterDocument | undefined): Promise<void> => {
    const register = { peek: async () => document && { document, ballot: NO_BALLOT } };
    return learnHosts({ config, register, hostList, clock: stallProofClock, logger: silentLogger });
  };
  await learn(undefined);
  const added = placeNode(empty, name, place);
  await learn(added);
  await learn(added);
  assert.deepEqual(loadConfig(dataFolder).hosts.at(-1)?.address, address);
  const known = added && placeNode(added, name, { ...place, key: 'a1' });
  await learn(known);
  await learn(known);
  assert.equal(belongsTo(config)(name, 'a1'), true);
  assert.equal(belongsTo(config)(name, 'a2'), false, 'an earlier certificate of this name');
  await learn(known && evictNode(known, name));
  assert.deepEqual(told, [4, 4, 3]);
  assert.deepEqual(loadConfig(dataFolder).hosts, config.hosts);
});

test('list of hosts: a line was edited, and the register agrees: a later key of that host is learned', async () => {
  const dataFolder = clusterFiles.host(root, 'mbx01-node2');
  const config = loadConfig(dataFolder);
  const { name: other, ...where } = config.hosts[0] ?? assert.fail();
  const options = { config, dataFolder, logger: silentLogger, onChanged: () => undefined };
  const hostList = new HostList({ ...options, moved: [other], onEvicted: () => assert.fail('nobody is') });
  await hostList.saveKeys(new Map([[other, 'a1']]));
  for (const key of ['a1', 'a2']) {
    const document = placeNode(empty, other, { ...where, addresses: {}, key });
    const register = { peek: async () => document && { document, ballot: NO_BALLOT } };
    await learnHosts({ config, register, hostList, clock: stallProofClock, logger: silentLogger });
  }
  assert.equal(belongsTo(config)(other, 'a2'), true);
});

test('list of hosts: the majority needs a vote that this host has missed: one vote tells its address, and no other', async () => {
  const dataFolder = clusterFiles.host(root, 'hub1');
  const config = loadConfig(dataFolder);
  const options = { config, dataFolder, logger: silentLogger, onChanged: () => undefined };
  const hostList = new HostList({ ...options, onEvicted: () => assert.fail('nobody is') });
  const document = { ...empty, places: { [name]: place, hub9: { ...place, address: '127.0.0.99' } } };
  const accepted = { ballot: NO_BALLOT, value: encodeRegisterValue({ document, writes: {} }) };
  const places = ['mbx01-node1', 'mbx01-node2', name].map((each) => ({ kind: 'host', name: each }) as const);
  const acceptors = places.map((each) =>
    acceptorFrom(each.name, { clusterId, incarnation: 2 }, async () => {
      if (each.name !== 'mbx01-node2') throw new Error('it is not reached');
      return { kind: 'state', promised: NO_BALLOT, accepted };
    }),
  );
  const register = { peek: async () => undefined, places, acceptors };
  const before = config.hosts.map((host) => host.name);
  await learnHosts({ config, register, hostList, clock: stallProofClock, logger: silentLogger });
  assert.deepEqual(
    config.hosts.map((host) => host.name),
    [...before, name],
  );
});
