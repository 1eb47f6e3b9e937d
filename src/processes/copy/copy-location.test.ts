import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { NO_OWN_PORT } from '../../platform/network/channels/endpoints.ts';
import { configurationsOf } from '../../service/formation/cluster-specification.ts';
import { demoSpecification } from '../../tools/demo/specification.ts';
import { prepareCopyLocation } from './copy-location.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-place-'));
after(() => rmSync(root, { recursive: true }));
const dataFolder = join(root, 'node1');
const storageGroup = 'First Storage Group';
mkdirSync(join(dataFolder, 'copies', storageGroup), { recursive: true });
const configurations = configurationsOf(root, demoSpecification(13_000, { mode: 'sync' }), '');
const config = { ...configurations[0]!, host: 'mbx01-node1' };

function prepare(folder: string, others: readonly string[] = []) {
  return prepareCopyLocation(config, dataFolder, { storageGroup, copy: 'mbx01-node1:local', folder, others });
}

test('a place for a second copy: new or empty: made, with no port of its own, and told of when the disk is the same', async () => {
  const folder = join(root, 'disk2', 'first');
  assert.deepEqual(await prepare(folder), { folder, port: NO_OWN_PORT, isSameDisk: true, isShared: false });
});

test('a place for a copy: an upgraded cluster: a copy keeps its port, and a new one gets none', async () => {
  const { clusterPort } = config.hosts[0]!;
  const first = clusterPort + 1;
  const upgraded = {
    ...config,
    hosts: config.hosts.map((host) => ({ ...host, copyPorts: { [storageGroup]: first } })),
  };
  const portOf = async (name: string) =>
    (await prepareCopyLocation(upgraded, dataFolder, { storageGroup: name, copy: config.host })).port;
  assert.equal(await portOf(storageGroup), first);
  assert.equal(await portOf('Second'), NO_OWN_PORT);
});

test('a place for a second copy: relative, not empty, a file, in or around what this host has: refused, nothing made', async () => {
  const refused = (folder: string, state: RegExp, others: readonly string[] = []) =>
    assert.rejects(prepare(folder, others), { code: 'FolderUnfit', message: state });
  await refused('disk2/first', /relative/);
  await refused(join(dataFolder, 'second'), /has files of this host/);
  await refused(root, /has files of this host/);
  await refused(join(root, 'disk3', 'a'), /has files of this host/, [join(root, 'disk3')]);
  symlinkSync(dataFolder, join(root, 'other-name'));
  await refused(join(root, 'other-name', 'second'), /has files of this host/);
  mkdirSync(join(root, 'full'));
  writeFileSync(join(root, 'full', 'letter.txt'), '');
  await refused(join(root, 'full'), /not empty \(letter\.txt\)/);
  await refused(join(root, 'full', 'letter.txt'), /Fix that/);
});

test('a place on shared storage: the second host finds what the first one left; another folder by the same name is not shared', async () => {
  const folder = join(root, 'shared', 'first');
  const ask = (host: string, sharedToken: string) =>
    prepareCopyLocation(config, join(root, host), { storageGroup, copy: host, folder, sharedToken });
  assert.equal((await ask('node1', 'one')).isShared, false);
  assert.equal((await ask('node2', 'one')).isShared, true);
  const askLater = (host: string, inUse: 'leave' | 'find') =>
    prepareCopyLocation(config, join(root, host), { storageGroup, copy: host, folder, sharedToken: 'later', inUse });
  writeFileSync(join(folder, 'mail.db'), '');
  assert.equal((await askLater('node4', 'find')).isShared, false);
  assert.equal((await askLater('node1', 'leave')).isShared, true);
  assert.equal((await askLater('node4', 'find')).isShared, true);
  rmSync(folder, { recursive: true });
  assert.equal((await askLater('node4', 'find')).isShared, false);
  assert.ok(!existsSync(folder), 'nothing is made where nothing is mounted');
  assert.equal((await ask('node3', 'one')).isShared, false);
  assert.equal((await ask('node3', 'another attempt')).isShared, false);
});

test('a place on an attached file system: the first host has it and unmounts it, no other has it', {
  skip: process.platform !== 'linux' && 'needs flock(1)',
}, async () => {
  const folder = join(root, 'attached');
  const ask = (attached: { detach?: string }) =>
    prepareCopyLocation(config, dataFolder, { storageGroup, copy: config.host, folder, attached });
  const detach = 'mv "$HOLDFAST_FOLDER" "$HOLDFAST_FOLDER.away"';
  await assert.rejects(ask({ detach }), /Mount the file system there/);
  mkdirSync(folder);
  await assert.rejects(ask({}), /is not the owner/);
  await assert.rejects(ask({ detach: 'false' }), { code: 'StorageCommandFailed' });
  await ask({ detach });
  await ask({});
  assert.ok(existsSync(join(`${folder}.away`, 'shared-storage')));
});
