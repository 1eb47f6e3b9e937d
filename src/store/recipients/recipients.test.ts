import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { SCHEMA_VERSION, SCHEMA_VERSION_WITH_RECIPIENTS } from '../database/schema.ts';
import { digestApplied } from '../digest.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { granteeById } from '../testing/grantees.ts';
import { asOldData } from '../testing/old-data.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage, rebuild, type World } from '../testing/store-world.ts';

const hasCode = (code: string) => (error: unknown) => isProblem(error, code);

function assertReplays(world: World): void {
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
}

async function deliverTo(world: World, id: number, address: string): Promise<string> {
  const [result] = await world.store.deliver(newDelivery(id, [address]));
  return result?.outcome === 'refused' ? result.code : (result?.outcome ?? '');
}

test('people: further addresses: mail to each comes once, and they are taken away again', async () => {
  const world = makeWorld();
  const { store } = world;
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  await store.recipients.rename(mailbox.id, { added: ['Info@Example.test', 'anna@bücher.test'] });
  assert.equal(store.mailboxByAddress('INFO@example.test')?.id, mailbox.id);
  assert.equal(store.mailboxByAddress('anna@xn--bcher-kva.test')?.id, mailbox.id);
  await store.deliver(newDelivery(1, ['anna@example.test', 'info@example.test', 'anna@bücher.test']));
  assert.deepEqual([...store.uids(inbox.id)], [1]);
  assert.deepEqual(store.recipients.addressesOf(mailbox.id), ['anna@bücher.test', 'Info@Example.test']);
  await store.recipients.rename(mailbox.id, { removed: ['info@example.test'] });
  assert.equal(await deliverTo(world, 2, 'info@example.test'), 'MailboxUnknown');
  assert.deepEqual(store.recipients.addressesOf(mailbox.id), ['anna@bücher.test']);
  await store.recipients.rename(mailbox.id, { others: ['a@example.test', 'anna@example.test'] });
  assert.deepEqual(store.recipients.addressesOf(mailbox.id), ['a@example.test']);
  assertReplays(world);
});

test('people: an address that somebody has, or that is none: refused, and nothing is recorded', async () => {
  const world = makeWorld();
  const { store } = world;
  const { mailbox } = await makeMailbox(store, 'anna@example.test');
  const other = await makeMailbox(store, 'bo@example.test');
  await store.recipients.rename(other.mailbox.id, { added: ['info@example.test'] });
  const records = world.journal.records.length;
  for (const taken of ['BO@example.test', 'info@example.test'])
    await assert.rejects(store.recipients.rename(mailbox.id, { added: [taken] }), hasCode('AddressTaken'));
  await assert.rejects(makeMailbox(store, 'Info@example.test'), hasCode('MailboxExists'));
  await assert.rejects(store.recipients.rename(mailbox.id, { added: ['no address'] }), hasCode('AddressInvalid'));
  await assert.rejects(
    store.recipients.rename(mailbox.id, { removed: ['anna@example.test'] }),
    hasCode('AddressNeeded'),
  );
  await assert.rejects(store.recipients.rename(mailbox.id, { removed: ['x@example.test'] }), hasCode('AddressUnknown'));
  const many = Array.from({ length: 201 }, (_, index) => `a${index}@example.test`);
  await assert.rejects(store.recipients.rename(mailbox.id, { others: many }), hasCode('TooManyAddresses'));
  await store.recipients.rename(mailbox.id, { displayName: 'anna@example.test', added: ['anna@example.test'] });
  assert.equal(world.journal.records.length, records);
});

test('people: renamed: the old address still leads there, and the new one is the first', async () => {
  const world = makeWorld();
  const { store } = world;
  const { mailbox } = await makeMailbox(store, 'anna@example.test');
  await store.recipients.rename(mailbox.id, { address: 'anna.berg@example.test', displayName: 'Anna Berg' });
  assert.deepEqual(store.recipients.addressesOf(mailbox.id), ['anna@example.test']);
  const found = store.mailboxByAddress('anna@example.test');
  assert.deepEqual(
    [found?.id, found?.address, found?.displayName],
    [mailbox.id, 'anna.berg@example.test', 'Anna Berg'],
  );
  await store.recipients.rename(mailbox.id, { address: 'anna@example.test', removed: ['anna.berg@example.test'] });
  assert.deepEqual(
    [store.mailboxById(mailbox.id)?.address, store.recipients.addressesOf(mailbox.id)],
    ['anna@example.test', []],
  );
  await store.recipients.rename(mailbox.id, { address: 'Anna@example.test' });
  assert.equal(store.mailboxById(mailbox.id)?.address, 'Anna@example.test');
  assertReplays(world);
});

test('people: removed: not there for anybody, its addresses are free, and it comes back with all it had', async () => {
  const world = makeWorld();
  const { store } = world;
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  const { mailbox: guest } = await makeMailbox(store, 'guest@example.test');
  await store.recipients.rename(mailbox.id, { added: ['info@example.test', 'a@example.test'] });
  await store.settings.setRights(inbox.id, { ...guest, rights: 'lr' });
  await store.append(inbox.id, [newMessage('one')]);
  const events: string[] = [];
  store.listen(inbox.id, ({ type }) => events.push(type));
  await store.recipients.remove(mailbox.id);
  assert.deepEqual(events, ['deleted']);
  assert.deepEqual([store.mailboxById(mailbox.id), store.mailboxByAddress('a@example.test')], [undefined, undefined]);
  assert.deepEqual(
    store.mailboxes().map(({ id }) => store.recipients.addressesOf(id)),
    [[]],
  );
  assert.deepEqual(store.settings.sharedFolders(granteeById(store, guest.id)), []);
  assert.equal(await deliverTo(world, 1, 'anna@example.test'), 'MailboxUnknown');
  await assert.rejects(store.setCredential(mailbox.id, 'x'), hasCode('MailboxNotFound'));
  await assert.rejects(store.recipients.remove(mailbox.id), hasCode('MailboxNotFound'));
  const [removed] = store.recipients.removed();
  assert.deepEqual([removed?.address, removed?.removedMs], ['anna@example.test', world.clock.nowMs]);

  await store.recipients.rename(guest.id, { added: ['info@example.test'] });
  const { mailbox: next } = await makeMailbox(store, 'anna@example.test');
  await assert.rejects(store.recipients.bringBack(mailbox.id, null), hasCode('AddressTaken'));
  await store.recipients.rename(next.id, { address: 'new@example.test', removed: ['anna@example.test'] });
  assert.equal((await store.recipients.bringBack(mailbox.id, null)).address, 'anna@example.test');
  assert.deepEqual(store.recipients.addressesOf(mailbox.id), ['a@example.test'], 'somebody has the other one now');
  assert.equal(store.mailboxByAddress('info@example.test')?.id, guest.id);
  assert.deepEqual([[...store.uids(inbox.id)], store.recipients.removed()], [[1], []]);
  await store.recipients.remove(mailbox.id);
  await store.recipients.bringBack(mailbox.id, 'x@example.test');
  assert.deepEqual(store.recipients.addressesOf(mailbox.id), []);
  assertReplays(world);
});

test('people: a log from before the migrations: its first change raises the schema version, and it opens', async () => {
  const today = makeWorld();
  const { mailbox } = await makeMailbox(today.store, 'anna@example.test');
  const old = () => asOldData(today, { schemaVersion: SCHEMA_VERSION });
  assert.equal(old().database.schemaVersion, SCHEMA_VERSION);
  await today.store.recipients.rename(mailbox.id, { added: ['info@example.test'] });
  const { store, journal, database } = old();
  await store.commitDatabase();
  assert.equal(database.schemaVersion, SCHEMA_VERSION_WITH_RECIPIENTS);
  const again = makeWorld({ journal, image: database.connection.serialize() });
  assert.equal(again.store.mailboxByAddress('info@example.test')?.id, mailbox.id);
});

test('people: removed 30 days ago: gone for good with everything, step by step, and nobody else loses anything', async () => {
  const world = makeWorld();
  const { store, clock } = world;
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  const { mailbox: other, inbox: kept } = await makeMailbox(store, 'bo@example.test');
  await store.settings.setRights(kept.id, { ...mailbox, rights: 'lr' });
  await store.recipients.rename(mailbox.id, { added: ['a@example.test'] });
  await store.deliver(newDelivery(1, ['anna@example.test', 'bo@example.test']));
  await store.append(inbox.id, [newMessage('one', { flags: FLAG_DELETED }), newMessage('two')]);
  await store.expunge(inbox.id);
  await store.recipients.remove(mailbox.id);
  const serve = async (days: number) => {
    clock.nowMs += days * DAY_MS;
    await store.deletedItems.timePassed(days * DAY_MS);
    return await store.deletedItems.purgeExpired();
  };
  // The period in which it was removed counts as a whole.
  assert.deepEqual([await serve(1), await serve(29)], [0, 0]);
  assert.equal(store.recipients.removed().length, 1);
  assert.ok((await serve(1)) > 2);
  assert.deepEqual([store.recipients.removed(), store.mailboxes().map(({ id }) => id)], [[], [other.id]]);
  assert.deepEqual([[...store.uids(kept.id)], store.settings.grants(kept.id)], [[1], []]);
  world.database.writeTally();
  assert.deepEqual(checkRows({ connection: world.database.connection, name: 'x', sizeBytes: 0 }), []);
  const left = world.database.connection
    .prepare('SELECT count(*) AS n FROM annotation WHERE mailbox = ?')
    .get(mailbox.id);
  assert.equal(left?.['n'], 0);
  assertReplays(world);
});

test('groups: all members elsewhere are removed at once: the work grows in proportion to their number', async (t) => {
  const { recipients } = makeWorld().store;
  const members = Array.from({ length: 200 }, (_, number) => `m${number}@elsewhere.test`);
  const { id } = await recipients.createGroup({ address: 'all@example.test', displayName: '' }, members, members);
  const matches = t.mock.method(RegExp.prototype, 'test').mock;
  await recipients.changeMembers(id, { added: [], removed: members });
  const count = matches.callCount();
  matches.restore();
  assert.equal(recipients.recipients(id), undefined);
  assert.ok(count > 0 && count < 100 * members.length, `${count} patterns were matched`);
});
