/** One set of files that both nodes reach: a new cluster serves from them, and the other node goes on with them. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { readMailbox } from '../support/read-mail.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const demo = await Demo.start({ users: 1, topology: 'scc' });
after(() => demo.stop());

test('shared storage: a new cluster takes a message, and the other node has it after a move', async () => {
  const { address, ports, users } = demo.description;
  const [user] = users;
  assert.ok(user);
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  const envelope = { sender: 'a@example.org', recipients: [user.address] };
  assert.deepEqual(await client.send(envelope, Buffer.from('Subject: one\r\n\r\none\r\n')), ['acknowledged']);
  client.close();
  const active = await demo.waitForActive();
  const other = active === 'mbx01-node1' ? 'mbx01-node2' : 'mbx01-node1';
  await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine: other, MoveComment: 'try' });
  assert.equal(await demo.waitForActive(), other);
  assert.equal((await readMailbox({ address, port: ports.imap }, user)).length, 1);
});

test('shared storage: a further storage group there, without a fence command: the nodes find that locks are kept, and it is made', async () => {
  const folder = join(demo.folder, 'shared-storage', 'second');
  await demo.cmdlet('New-StorageGroup', { Identity: 'Second', SharedStoragePath: folder });
  const groups = await demo.cmdlet('Get-StorageGroup');
  const second = groups.find(({ Identity }) => Identity === 'mbx01\\Second');
  assert.deepEqual([second?.['Replicated'], second?.['SharedStoragePath']], ['Shared', folder]);
  assert.ok(!existsSync(join(folder, 'lock-trial')), 'nothing of the trial is left');
});

test('shared storage: without a fence command: the health check has a result for its locks, and storage that keeps them passes', async () => {
  await demo.cmdlet('Set-StorageGroup', { Identity: 'First Storage Group', FenceCommand: 'none' });
  const checks = await demo.cmdlet('Test-ReplicationHealth');
  const locks = checks.filter(({ Check }) => Check === 'SharedStorageLocks');
  assert.ok(locks.length > 0);
  assert.deepEqual([...new Set(locks.map(({ Result }) => Result))], ['Passed']);
});

test('shared storage: without a fence command its owner dies: the status says so, and the command that it names helps', async () => {
  const groups = await demo.cmdlet('Get-StorageGroup');
  await demo.kill(String(groups.find(({ Name }) => Name === 'First Storage Group')?.['ActiveCopy']));
  await waitFor('the status says that it needs help', async () => {
    const [row] = await demo.cmdlet('Get-ClusteredMailboxServerStatus');
    assert.match(String(row?.['FailedResources']), /First Storage Group: [^:]* no fence command[^:]*Restore-Storage/);
    assert.notEqual(row?.['State'], 'Online Pending');
    return true;
  });
  // It is refused until the lease of the owner is over.
  await waitFor('the other node serves', () =>
    demo.cmdlet('Restore-StorageGroupCopy', { Identity: 'First Storage Group', Force: true }),
  );
});
