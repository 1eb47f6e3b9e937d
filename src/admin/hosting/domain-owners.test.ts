import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityOfDomain } from '../../cluster/register/configuration/domain-ids.ts';
import { GROUP } from '../testing/fake-cluster.ts';
import { hostingWorld } from '../testing/hosting-world.ts';
import { eventsWithin } from './confined-tracking.ts';

const NOT_FOUND = { code: 'MailboxNotFound' };

function story() {
  const world = hostingWorld();
  const { hoster, cluster } = world;
  // The hosts' files follow the register.
  const change = async (command: string, Identity: string) => {
    await hoster(command, command === 'Add-AcceptedDomain' ? { DomainName: Identity } : { Identity });
    cluster.acceptedDomains = cluster.document().acceptedDomains ?? [];
  };
  return {
    ...world,
    change,
    make: (Identity: string) => hoster('New-Mailbox', { Identity, StorageGroup: GROUP }),
    sell: async (domain: string) => {
      await change('Remove-AcceptedDomain', domain);
      await change('Add-AcceptedDomain', domain);
    },
  };
}

test("a domain's next owner: sees only the mailboxes removed in her own time, through any number of sales", async () => {
  const { hoster, customer, make, sell } = story();
  const listed = async () => (await customer('Get-Mailbox', { SoftDeletedMailbox: true })).map((row) => row['Guid']);
  const guids: unknown[] = [];
  for (let owner = 0; owner < 3; owner++) {
    guids.push((await make('anna@own.test'))[0]?.['Guid']);
    await customer('Remove-Mailbox', { Identity: 'anna' });
    await customer('Connect-Mailbox', { Identity: 'anna@own.test' });
    await hoster('Remove-Mailbox', { Identity: 'anna' });
    assert.deepEqual(await listed(), guids.slice(-1));
    await sell('own.test');
    assert.deepEqual(await listed(), []);
    for (const Identity of ['anna@own.test', ...guids])
      await assert.rejects(customer('Connect-Mailbox', { Identity, User: 'x@own.test' }), NOT_FOUND);
  }
  await assert.rejects(hoster('Connect-Mailbox', { Identity: guids[1] }), /Give -User/);
  const [restored] = await hoster('Connect-Mailbox', { Identity: guids[1], User: 'former@example.test' });
  assert.equal(restored?.['Guid'], guids[1]);
});

for (const isSold of [true, false])
  test(`a restored mailbox: regains no alias in a domain that was ${isSold ? 'sold' : 'removed'}`, async () => {
    const { hoster, customer, make, sell, change } = story();
    await make('anna@own.test');
    await hoster('Set-Mailbox', { Identity: 'anna', AddEmailAddress: ['*@rival.test', 'a@example.test'] });
    await customer('Remove-Mailbox', { Identity: 'anna' });
    await (isSold ? sell('rival.test') : change('Remove-AcceptedDomain', 'rival.test'));
    await customer('Connect-Mailbox', { Identity: 'anna@own.test' });
    const [anna] = await hoster('Get-Mailbox', { Identity: 'anna' });
    assert.deepEqual(anna?.['EmailAddresses'], ['anna@own.test', 'a@example.test']);
  });

test("a domain's next owner: gets no limits and no DKIM key; adding an accepted domain again changes no owner", async () => {
  const { cluster, hoster, customer, sell, change } = story();
  await hoster('Set-AcceptedDomain', { Identity: 'own.test', MaxMailboxes: '2' });
  for (const Domain of ['own.test', 'rival.test']) await hoster('New-DkimKey', { Domain, Algorithm: 'ed25519' });
  await sell('own.test');
  assert.equal((await customer('Get-AcceptedDomain'))[0]?.['MaxMailboxes'], 'unlimited');
  assert.deepEqual(
    (await hoster('Get-DkimKey')).map((row) => row['Domain']),
    ['rival.test'],
  );
  const identity = identityOfDomain(cluster.document(), 'own.test');
  await change('Add-AcceptedDomain', 'OWN.test');
  assert.deepEqual(identityOfDomain(cluster.document(), 'own.test'), identity);
});

test("a domain's next owner: tracking shows only messages accepted since the domain was added", () => {
  const event = (ms: number) => ({
    id: `${ms.toString(36)}-1`,
    kind: 'DELIVER' as const,
    sender: '',
    recipients: ['a@own.test', 'b@old.test'],
  });
  const seen = eventsWithin(['own.test', 'old.test'], [event(999), event(1_000)], { 'own.test': 1_000 });
  assert.deepEqual(
    seen.map(({ recipients }) => recipients),
    [['b@old.test'], ['a@own.test', 'b@old.test']],
  );
});

test("a mailbox is renamed into another customer's domain: the operator is warned, and the former customer loses it", async () => {
  const { cluster, hoster, customer, make } = story();
  await hoster('Add-ExchangeAdministrator', {
    Identity: 'carla',
    Role: 'ServerAdmin',
    Password: 'twelve letters',
    Domains: ['own.test'],
  });
  const Identity = (await make('anna@own.test'))[0]?.['Guid'];
  await hoster('Set-Mailbox', { Identity, PrimarySmtpAddress: 'anna@rival.test' });
  assert.match(cluster.progress.join(), /Warning: anna@rival.test now belongs to another customer/);
  await hoster('Remove-Mailbox', { Identity });
  await assert.rejects(customer('Connect-Mailbox', { Identity, User: 'anna@own.test' }), NOT_FOUND);
});
