import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { registry } from '../registry.ts';
import { GROUP } from '../testing/fake-cluster.ts';
import { hostingWorld } from '../testing/hosting-world.ts';
import { contextFor } from './confinement.ts';

const DENIED = { code: 'PermissionDenied' };

async function story() {
  const world = hostingWorld();
  for (const Identity of ['anna@own.test', 'bo@own.test', 'boss@rival.test'])
    await world.hoster('New-Mailbox', { Identity, StorageGroup: GROUP });
  return world;
}

test('confinement: a command that is opened without thought: the rest of the context, and other questions, are refused', async () => {
  const { cluster } = await story();
  cluster.caller = { name: 'carla', domains: ['own.test'] };
  const context = contextFor(cluster, registry.find('Get-Mailbox'), []);
  assert.throws(() => context.hostConditions(), DENIED);
  await assert.rejects(context.askActiveCopy(GROUP, recipientMethods.limitedAccounts, undefined), DENIED);
  await assert.rejects(
    context.askActiveCopy(GROUP, recipientMethods.removeMailbox, { address: 'boss@rival.test' }),
    DENIED,
  );
  await assert.rejects(context.askActiveCopy(GROUP, recipientMethods.setLimits, { address: null, limits: {} }), DENIED);
});

test('confinement: what is closed of a command is an optional parameter of it, or a switch that is off', () => {
  for (const { name, parameters, unboundOnly = [] } of registry.commands)
    for (const closed of unboundOnly) {
      const omitted = parameters.pick({ [closed]: true }).parse({});
      assert.equal(omitted[closed] ?? false, false, `${name} -${closed}`);
    }
});

test('confinement: aliases and rights that cross domains: not shown, and kept when he replaces the lists', async () => {
  const { hoster, customer } = await story();
  await hoster('Set-Mailbox', { Identity: 'anna', AddEmailAddress: ['anna@rival.test'] });
  await hoster('Add-ADPermission', { Identity: 'anna', User: 'boss' });
  await hoster('Add-MailboxPermission', { Identity: 'anna', User: 'boss' });
  await customer('Set-Mailbox', { Identity: 'anna', EmailAddresses: ['a@own.test'] });
  await customer('Add-ADPermission', { Identity: 'anna', User: 'bo' });
  const seenBy = async (run: typeof hoster) => [
    (await run('Get-Mailbox', { Identity: 'anna' }))[0]?.['EmailAddresses']?.toString().split(',').sort(),
    (await run('Get-ADPermission', { Identity: 'anna' })).map((row) => row['User']),
    (await run('Get-MailboxPermission', { Identity: 'anna' })).map((row) => row['User']),
  ];
  assert.deepEqual(await seenBy(customer), [['a@own.test', 'anna@own.test'], ['bo@own.test'], []]);
  assert.deepEqual(await seenBy(hoster), [
    ['a@own.test', 'anna@own.test', 'anna@rival.test'],
    ['boss@rival.test', 'bo@own.test'],
    ['boss@rival.test'],
  ]);
});

test("confinement: another domain's mailbox has an alias in his: it is taken, and he does not hear by whom", async () => {
  const { hoster, customer } = await story();
  await hoster('Set-Mailbox', { Identity: 'boss', AddEmailAddress: ['lent@own.test'] });
  await assert.rejects(customer('Set-Mailbox', { Identity: 'anna', AddEmailAddress: ['lent@own.test'] }), {
    message: 'Cannot use lent@own.test: it belongs to mailbox (outside your domains).',
  });
  await assert.rejects(customer('Set-Mailbox', { Identity: 'lent@own.test', Password: 'x' }), {
    code: 'MailboxNotFound',
  });
  await assert.rejects(customer('Set-Mailbox', { Identity: 'anna', ForwardingAddress: 'lent@own.test' }), {
    code: 'RecipientNotFound',
  });
});

test('confinement: a list that names storage groups: refused', async () => {
  const { customer } = await story();
  await assert.rejects(
    customer('New-Mailbox', { FromCsv: 'Email,StorageGroup\nc@own.test,Second' }),
    /remove the column/,
  );
});

test('confinement: a bound administrator stands apart in the register', async () => {
  const { cluster, hoster } = hostingWorld();
  const carla = { Identity: 'carla', Role: 'ServerAdmin', Password: 'twelve letters' };
  const places = () =>
    [cluster.document().administrators, cluster.document().domainAdministrators].map((all) => Object.keys(all ?? {}));
  await assert.rejects(hoster('Add-ExchangeAdministrator', { ...carla, Domains: ['far.test'] }), /not accepted/);
  await hoster('Add-ExchangeAdministrator', { ...carla, Domains: ['OWN.test'] });
  await hoster('Set-ExchangeAdministrator', { Identity: 'carla', Password: 'thirteen words' });
  assert.deepEqual(places(), [[], ['carla']]);
  assert.deepEqual((await hoster('Get-ExchangeAdministrator'))[0]?.['Domains'], ['own.test']);
  await assert.rejects(hoster('Remove-AcceptedDomain', { Identity: 'own.test' }), /carla is bound to it/);
  await hoster('Set-ExchangeAdministrator', { Identity: 'carla', Domains: ['all'] });
  assert.deepEqual(places(), [['carla'], []]);
  await assert.rejects(hoster('Set-ExchangeAdministrator', { Identity: 'carla', Domains: ['own.test'] }), {
    code: 'LastAdministrator',
  });
});
