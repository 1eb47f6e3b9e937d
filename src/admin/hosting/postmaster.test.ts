import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postmasterChecks } from '../recipients/postmaster.ts';
import { GROUP } from '../testing/fake-cluster.ts';
import { hostingWorld } from '../testing/hosting-world.ts';

async function story() {
  const world = hostingWorld();
  const { cluster, hoster } = world;
  cluster.others = {};
  cluster.server = { ...cluster.server, storageGroups: [GROUP] };
  const make = (Identity: string, more = {}) => hoster('New-Mailbox', { Identity, ...more });
  await make('anna@own.test', { Password: 'secret' });
  const fault = async () => {
    const facts = {
      document: cluster.document(),
      copies: await cluster.copyReports(),
      hosts: [],
      networks: cluster.networks,
    };
    return (await postmasterChecks(cluster, facts))[0]?.error;
  };
  return { ...world, make, fault, shown: async () => (await hoster('Get-MailboxServer'))[0]?.['Postmaster'] };
}

test('postmaster: known only by address, then renamed by a customer and removed: the setting follows the mailbox', async () => {
  const { cluster, customer, make, shown, fault } = await story();
  cluster.server = { ...cluster.server, postmaster: 'anna@own.test' };
  await customer('Set-Mailbox', { Identity: 'anna', PrimarySmtpAddress: 'berg@own.test' });
  assert.equal(await shown(), 'berg@own.test');
  await customer('Remove-Mailbox', { Identity: 'berg' });
  await make('anna@own.test', { Password: 'secret' });
  assert.equal(await shown(), null);
  assert.match(String(await fault()), /nobody can read/);
});

test('postmaster: a shared mailbox: the check passes while it has a delegate who can log in', async () => {
  const { hoster, make, fault } = await story();
  await make('abuse@example.test', { Shared: true });
  await hoster('Set-MailboxServer', { Identity: 'mbx01', Postmaster: 'abuse' });
  assert.match(String(await fault()), /nobody can read/);
  await hoster('Add-MailboxPermission', { Identity: 'abuse', User: 'anna' });
  assert.equal(await fault(), undefined);
  await hoster('Remove-Mailbox', { Identity: 'anna' });
  assert.match(String(await fault()), /nobody can read/);
});
