import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUP } from '../testing/fake-cluster.ts';
import { hostingWorld } from '../testing/hosting-world.ts';

test('roles: the help desk converts a mailbox twice: it cannot keep Send As for a user, and can always revoke it', async () => {
  const { as, hoster } = hostingWorld();
  const desk = as(undefined, 'Recipient Administrator');
  for (const name of ['boss', 'anna'])
    await hoster('New-Mailbox', { Identity: `${name}@own.test`, StorageGroup: GROUP });
  const grant = { Identity: 'boss', User: 'anna' };
  const senders = async () => (await desk('Get-ADPermission', { Identity: 'boss' })).length;
  await assert.rejects(desk('Add-ADPermission', grant), { code: 'PermissionDenied' });
  for (const [converter, kept] of [
    [desk, 0],
    [hoster, 1],
  ] as const) {
    await desk('Set-Mailbox', { Identity: 'boss', Type: 'Shared' });
    await desk('Add-MailboxPermission', { ...grant, SendAs: true });
    await converter('Set-Mailbox', { Identity: 'boss', Type: 'Regular', Password: 'new' });
    assert.equal(await senders(), kept);
  }
  await desk('Remove-ADPermission', grant);
  assert.equal(await senders(), 0);
});
