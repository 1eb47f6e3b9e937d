/**
 * Several servers on shared storage and the same three nodes, one of them the spare.
 *
 * All nodes run on this machine, and must not see each other's mounts. Each runs in its data folder, so
 * the mount point is named through /proc/self/cwd, and to mount is to make a link there. Linux.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { readMailbox } from '../support/read-mail.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const [FIRST, SECOND, SPARE] = ['mbx01-node1', 'mbx01-node2', 'mbx01-node3'];
const demo = await Demo.start({ users: 1, topology: 'scc', nodes: 3, witness: 'disk' });
after(() => demo.stop());
// A node that is merely slow would be switched off.
await demo.cmdlet('Set-Cluster', { TakeoverTime: '20s' });
const { address, ports } = demo.description;
const fence = String((await demo.cmdlet('Get-StorageGroup'))[0]?.['FenceCommand']);
const at = (...names: string[]): string => join(demo.folder, ...names);
const account = (name: string) => ({ address: `${name}@example.test`, password: 'a-long-enough-password' });
const mounted = (): string[] => [FIRST, SECOND, SPARE].filter((host) => existsSync(at(host, 'mnt')));

async function servedBy(server: string, host: string): Promise<void> {
  await waitFor(`${host} serves ${server}`, async () => {
    const [row] = await demo.cmdlet('Get-ClusteredMailboxServerStatus', { Identity: server });
    assert.ok(
      row?.['State'] === 'Online' && String(row['OperationalMachines']).includes(`${host} <Active`),
      JSON.stringify(row),
    );
    return true;
  });
}

async function move(server: string, host: string): Promise<void> {
  await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: server, TargetMachine: host, MoveComment: 'try' });
  await servedBy(server, host);
}

/** A new server begins on whichever of its nodes is ready first. */
async function bringTo(server: string, host: string): Promise<void> {
  const owner = await waitFor(`${server} is online`, async () => {
    const [row] = await demo.cmdlet('Get-ClusteredMailboxServerStatus', { Identity: server });
    return row?.['State'] === 'Online' ? String(row['OperationalMachines']) : undefined;
  });
  if (!owner.includes(`${host} <Active`)) await move(server, host);
}

async function storeMail(group: string): Promise<void> {
  const user = account(group);
  const mailbox = { Identity: user.address, Password: user.password, StorageGroup: group };
  await waitFor('all storage groups answer', () => demo.cmdlet('New-Mailbox', mailbox));
  await waitFor('the front ends take its mail', async () => {
    const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
    const envelope = { sender: 'a@example.org', recipients: [user.address] };
    const [outcome] = await client.send(envelope, Buffer.from('Subject: one\r\n\r\none\r\n'));
    client.close();
    return outcome === 'acknowledged' || undefined;
  });
  await hasMail(group);
}

async function hasMail(group: string): Promise<void> {
  await waitFor('its mail is read', async () => (await readMailbox({ address, port: ports.imap }, account(group)))[0]);
}

async function start(host: string): Promise<void> {
  await demo.startHost(host);
  await waitFor(
    `${host} is up`,
    async () => (await demo.cmdlet('Get-ClusterNode', { Identity: host }))[0]?.['State'] === 'Up' || undefined,
  );
}

test('several servers: active on different nodes, one node dies: the spare takes its server, the other stays', async () => {
  const storage = { StorageGroup: 'sales', SharedStoragePath: at('sales'), FenceCommand: fence };
  await demo.cmdlet('New-ClusteredMailboxServer', { Identity: 'mbx02', Machines: [SECOND, SPARE], ...storage });
  await storeMail('sales');
  await bringTo('mbx01', FIRST);
  await bringTo('mbx02', SECOND);
  assert.deepEqual(
    readdirSync(at('sales')).filter((name) => name.endsWith('-shm')),
    [],
    'SQLite maps no file there',
  );
  await demo.kill(SECOND);
  await servedBy('mbx02', SPARE);
  await hasMail('sales');
  await servedBy('mbx01', FIRST);
});

test('attached file system: made and moved: only the owner has it mounted', async () => {
  await start(SECOND);
  mkdirSync(at('disk', 'mail'), { recursive: true });
  symlinkSync(at('disk'), at(SECOND, 'mnt'));
  await demo.cmdlet('New-ClusteredMailboxServer', {
    Identity: 'mbx03',
    StorageGroup: 'legal',
    Machines: [SECOND, SPARE],
    SharedStoragePath: '/proc/self/cwd/mnt/mail',
    AttachCommand: 'ls -d ../*/mnt >> ../twice; ln -s ../disk mnt',
    DetachCommand: 'test ! -e busy && rm -f mnt',
  });
  await storeMail('legal');
  await bringTo('mbx03', SECOND);
  assert.deepEqual(mounted(), [SECOND]);
  await move('mbx03', SPARE);
  assert.deepEqual(mounted(), [SPARE]);
  await hasMail('legal');
});

test('attached file system: the service of the owner stops: the other node goes on without fencing', async () => {
  await demo.stopHost(SPARE);
  await servedBy('mbx03', SECOND);
  assert.deepEqual(mounted(), [SECOND]);
  await start(SPARE);
});

test('attached file system: the process of the copy dies twice, and it cannot be detached: the other node waits for that', async () => {
  const copyProcess = (): number => Number(readFileSync(at('disk', 'mail', 'holdfast.lock.pid'), 'utf8'));
  const killed = copyProcess();
  process.kill(killed, 'SIGKILL');
  await waitFor('another process has the files', async () => ![0, killed].includes(copyProcess()) || undefined);
  await bringTo('mbx03', SECOND);
  await demo.cmdlet('Set-StorageGroup', { Identity: 'legal', FenceCommand: 'touch ../tried; false' });
  writeFileSync(at(SECOND, 'busy'), '');
  process.kill(copyProcess(), 'SIGKILL');
  await waitFor('fencing is tried', async () => existsSync(at('tried')) || undefined);
  assert.deepEqual(mounted(), [SECOND]);
  rmSync(at(SECOND, 'busy'));
  await bringTo('mbx03', SPARE);
});

test('attached file system: a move cannot detach it: the other node mounts only after fencing', async () => {
  const FenceCommand = `${fence} && rm -f "../$HOLDFAST_FENCE_HOST/mnt"`;
  await demo.cmdlet('Set-StorageGroup', { Identity: 'legal', FenceCommand });
  writeFileSync(at(SPARE, 'busy'), '');
  await assert.rejects(move('mbx03', SECOND), /Cannot detach the storage of legal/);
  await servedBy('mbx03', SECOND);
  assert.equal(demo.isRunning(SPARE), false);
  await hasMail('legal');
  assert.equal(readFileSync(at('twice'), 'utf8'), '', 'nobody ever mounted beside another');
});
