import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { MAX_WAITING_CHANGES } from '../../cluster/limits.ts';
import { DirectoryPlaces } from './directory-places.ts';
import { placingLimits } from './limits.ts';
import { PlacingCluster } from './testing/placing-cluster.ts';

function twoGroups(): PlacingCluster {
  const cluster = new PlacingCluster({ First: ['n0', 'n1'], Second: ['n2', 'n3'] });
  cluster.addresses.set('First', ['old@a.test']);
  return cluster;
}

async function placeOf(cluster: PlacingCluster, address: string, more: object = {}): Promise<unknown> {
  const [row] = await cluster.run('New-Mailbox', { Identity: address, ...more });
  return String(row?.['StorageGroup']).replace('mbx01\\', '');
}

const exclude = (cluster: PlacingCluster, identity: string) =>
  cluster.run('Set-MailboxDatabase', { Identity: identity, IsExcludedFromProvisioning: true });
const directoryOf = (cluster: PlacingCluster) =>
  new DirectoryPlaces({ context: () => cluster, clock: cluster.clock, logger: silentLogger });

test('New-Mailbox: several storage groups: with its domain, or in the emptiest; one that is named is not measured', async () => {
  const cluster = twoGroups();
  assert.equal(await placeOf(cluster, 'cy@a.test', { StorageGroup: 'First' }), 'First');
  assert.equal(cluster.count('census'), 0);
  assert.equal(await placeOf(cluster, 'anna@A.test'), 'First');
  assert.equal(await placeOf(cluster, 'bo@b.test'), 'Second');
});

test('New-Mailbox: the target is reached: a user goes elsewhere, a shared mailbox stays with its people', async () => {
  const cluster = twoGroups();
  await cluster.run('Set-MailboxDatabase', { Identity: 'First', TargetMailboxCount: '1' });
  assert.equal(await placeOf(cluster, 'info@a.test', { Shared: true }), 'First');
  assert.equal(await placeOf(cluster, 'anna@a.test'), 'Second');
  await cluster.run('Set-MailboxDatabase', { Identity: 'First', TargetMailboxCount: 'default' });
  assert.equal(cluster.document().storageGroups['First']?.provisioning, undefined);
  await assert.rejects(cluster.run('Set-MailboxDatabase', { Identity: 'First', TargetSize: '0' }), /above 0/);
});

test('New-Mailbox: a storage group is excluded or away: another one is taken; with none left it says why', async () => {
  const cluster = twoGroups();
  cluster.silentHosts.add('n0');
  assert.equal(await placeOf(cluster, 'anna@a.test'), 'Second');
  assert.match(cluster.progress.join(), /Warning: mbx01\\First does not answer/);
  await exclude(cluster, 'Second');
  await assert.rejects(placeOf(cluster, 'bo@a.test'), { code: 'NoStorageGroupOpen', temporary: true });
  await exclude(cluster, 'First');
  await assert.rejects(placeOf(cluster, 'bo@a.test'), /all are excluded/);
  assert.equal(await placeOf(cluster, 'bo@a.test', { StorageGroup: 'Second' }), 'Second');
});

test('New-Mailbox: its node dies before the answer, and the command is repeated: no second mailbox elsewhere', async () => {
  const cluster = twoGroups();
  assert.equal(await placeOf(cluster, 'bo@b.test'), 'Second');
  cluster.silentHosts.add('n2');
  await assert.rejects(placeOf(cluster, 'bo@b.test'), { code: 'Unreachable' });
  assert.deepEqual(cluster.addresses.get('First'), ['old@a.test']);
});

test('New-Mailbox: a list of 3,000: measured once, claimed in batches, the domains together up to the target', async () => {
  const cluster = twoGroups();
  const rows = Array.from({ length: 3_000 }, (_, index) => `user${index}@${index % 6 === 0 ? 'b' : 'a'}.test`);
  const list = { FromCsv: ['EmailAddress', 'old@a.test', ...rows].join('\n') };
  await cluster.run('New-Mailbox', list);
  assert.deepEqual([cluster.count('census'), cluster.count('claim-places')], [2, 30]);
  assert.equal(cluster.addresses.get('First')?.filter((address) => address.endsWith('@a.test')).length, 2_000);
  assert.equal(cluster.addresses.get('Second')?.length, 1_001);
  assert.deepEqual(await cluster.run('New-Mailbox', list), []);
  assert.equal(cluster.count('census'), 2);
});

test('directory: two hosts have measured at different times: both get the storage group that was chosen first', async () => {
  const cluster = twoGroups();
  assert.equal(await directoryOf(cluster).place('bo@b.test'), 'Second');
  cluster.addresses.set('First', ['other@b.test']);
  assert.equal(await directoryOf(cluster).place('BO@b.test'), 'Second');
  assert.equal(await placeOf(cluster, 'cy@b.test'), 'First');
  await exclude(cluster, 'Second');
  assert.equal(await directoryOf(cluster).place('bo@b.test'), 'First', 'unless that was closed meanwhile');
});

test('directory: the first mail to a large group: one measurement for all, in which each choice counts', async () => {
  const cluster = twoGroups();
  await cluster.run('Set-MailboxDatabase', { Identity: 'First', TargetMailboxCount: '61' });
  const places = directoryOf(cluster);
  const chosen = await Promise.all(Array.from({ length: 100 }, (_, index) => places.place(`user${index}@a.test`)));
  assert.deepEqual([chosen.filter((name) => name === 'First').length, cluster.count('census')], [60, 2]);
  await cluster.clock.advance(placingLimits.measuresLastMs);
  await places.place('late@a.test');
  assert.equal(cluster.count('census'), 4);
});

test('directory: a storage group is in a failover: the choice waits for it', async () => {
  const cluster = twoGroups();
  const places = directoryOf(cluster);
  cluster.silentHosts.add('n2');
  await assert.rejects(places.place('anna@a.test'), { temporary: true });
  cluster.silentHosts.clear();
  assert.equal(await places.place('anna@a.test'), 'First');
});

test('New-Mailbox: by the administrator of a domain: placed like any other, and he hears nothing of full storage groups', async () => {
  const cluster = twoGroups();
  cluster.addresses.set('Second', ['old@b.test']);
  for (const name of ['First', 'Second'])
    await cluster.run('Set-MailboxDatabase', { Identity: name, TargetMailboxCount: '1' });
  cluster.caller = { name: 'bea', domains: ['b.test'] };
  assert.equal(await placeOf(cluster, 'bo@b.test'), 'Second');
  assert.deepEqual(cluster.progress, []);
  cluster.caller = { name: null };
  await placeOf(cluster, 'anna@a.test');
  assert.match(cluster.progress.join(), /Warning: every storage group has reached its TargetMailboxCount/);
});

test('New-Mailbox: 500 storage groups: all are asked, and never more at once than may wait for the register', async () => {
  const cluster = new PlacingCluster(
    Object.fromEntries(Array.from({ length: 500 }, (_, index) => [`g${index}`, ['n0']])),
  );
  cluster.addresses.set('g499', ['old@a.test']);
  const answerCopy = cluster.answerCopy.bind(cluster);
  const open = { now: 0, most: 0 };
  cluster.answerCopy = async (...given) => {
    open.now += 1;
    open.most = Math.max(open.most, open.now);
    try {
      return await answerCopy(...given);
    } finally {
      open.now -= 1;
    }
  };
  assert.equal(await placeOf(cluster, 'anna@a.test'), 'g499');
  assert.ok(open.most < MAX_WAITING_CHANGES, `${open.most} at once`);
});
