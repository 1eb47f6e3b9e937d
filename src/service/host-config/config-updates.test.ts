import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { addStorageGroup } from '../../cluster/register/configuration/configuration-changes.ts';
import { setPorts } from '../../cluster/register/configuration/description.ts';
import type { Register } from '../../cluster/register/register.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { NO_BALLOT } from '../../cluster/votes/acceptor.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { demoSpecification } from '../../tools/demo/specification.ts';
import { formClusterIn } from '../formation/form-cluster.ts';
import { editsOf } from './config-edits.ts';
import { HostList } from './host-list.ts';
import { look } from './host-list-watch.ts';

const NODE = 'mbx01-node1';
const root = mkdtempSync(join(tmpdir(), 'holdfast-description-'));
after(() => rmSync(root, { recursive: true }));
const { clusterId } = await formClusterIn(root, demoSpecification(2_000, { mode: 'sync' }));

function withGroup(document: RegisterDocument, name: string): RegisterDocument {
  const group = { name, copies: [NODE], mode: 'sync', sharedStorage: false, circularLogging: true } as const;
  return addStorageGroup(document, group) ?? assert.fail();
}

const empty = { clusterId, version: 1, nodes: {}, storageGroups: {}, clusteredMailboxServers: {} };
const older = { ...withGroup(empty, 'First Storage Group'), acceptedDomains: ['example.test'] };
const newer = {
  ...(setPorts(withGroup(older, 'Second'), 'Second', { [NODE]: 5_399 }) ?? assert.fail()),
  acceptedDomains: ['example.test', 'example.org'],
};

function open(host: string) {
  const dataFolder = clusterFiles.host(root, host);
  const parts = { config: loadConfig(dataFolder), dataFolder, logger: silentLogger, clock: machineClock };
  return { ...parts, hostList: new HostList({ ...parts, onChanged: () => undefined, onEvicted: () => assert.fail() }) };
}

test('description: looks that are stale, undecided or of a lower level: they change nothing', async () => {
  const host = open('hub1');
  const see = (seen: RegisterDocument, decided?: RegisterDocument): Promise<void> => {
    const register: Register = {
      peek: async () => ({ document: seen, ballot: NO_BALLOT }),
      change: async () => (decided ? { kind: 'unchanged', document: decided } : { kind: 'unavailable', reason: '' }),
    };
    return look({ ...host, register });
  };
  await see(newer, newer);
  const learned = loadConfig(host.dataFolder);
  assert.deepEqual(learned.acceptedDomains, newer.acceptedDomains);
  assert.equal(hostEntry(learned, NODE).copyPorts['Second'], 5_399);
  const removed = { ...older, version: 99 };
  await see(newer);
  await see(older, older);
  await see(removed, newer);
  await assert.rejects(see(removed), { code: 'NoQuorum' });
  assert.deepEqual(loadConfig(host.dataFolder), learned);
  await see(removed, removed);
  assert.doesNotMatch(JSON.stringify(loadConfig(host.dataFolder)), /Second|example\.org/);
});

test('description: the file has edits: they stay, and what is learned is none', async () => {
  const { config, dataFolder, hostList } = open(NODE);
  const path = hostFiles.config(dataFolder);
  const text = readFileSync(path, 'utf8');
  writeFileSync(
    path,
    text.replace(/ +- (example\.test|First Storage Group)\n/g, (line) => line + line.replace('- ', '- my')),
  );
  const networks = (config.networks ?? []).map((network) => ({ ...network, priority: 3 - network.priority }));
  await hostList.learn({ ...newer, networks });
  assert.deepEqual(config.networks, networks);
  assert.deepEqual(
    editsOf(config, loadConfig(dataFolder)).map(({ line }) => line),
    ['Add-AcceptedDomain myexample.test', "New-StorageGroup 'myFirst Storage Group'"],
  );
});

test('description: settings that do not fit the networks here: that is shown, and the rest is learned', async () => {
  const { config, hostList } = open('mbx01-node2');
  const networks = (config.networks ?? []).map((network) => ({ ...network, role: 'public' as const }));
  await hostList.learn({ ...newer, networks });
  assert.match(hostList.unlearned.join(), /^the settings of networks in the register differ from this host's/);
  assert.deepEqual(config.acceptedDomains, newer.acceptedDomains);
  await hostList.learn(newer);
  assert.deepEqual(hostList.unlearned, []);
});
