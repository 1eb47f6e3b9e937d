import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { FLAG_DELETED, FLAG_FLAGGED } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { digestApplied } from '../digest.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import { makeMailbox, makeWorld, newMessage, rebuild, type World } from '../testing/store-world.ts';

async function worldWith(texts: readonly string[]): Promise<{ world: World; mailboxId: number; inboxId: number }> {
  const world = makeWorld();
  const { mailbox, inbox } = await makeMailbox(world.store, 'ada@example.test');
  const messages = texts.map((text) => newMessage(text, { flags: FLAG_DELETED | FLAG_FLAGGED, keywords: ['work'] }));
  await world.store.append(inbox.id, messages);
  return { world, mailboxId: mailbox.id, inboxId: inbox.id };
}

function liveBodies({ database }: World): number {
  database.writeTally();
  return Number(database.connection.prepare('SELECT count(*) AS n FROM body').get()?.['n']);
}

function assertReplays(world: World): void {
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
}

test('deleted items: expunged: out of the folder and kept, got back with flags and date under new UIDs', async () => {
  const { world, mailboxId, inboxId } = await worldWith(['one', 'two']);
  const { store } = world;
  assert.deepEqual(await store.expunge(inboxId), [1, 2]);
  assert.deepEqual([...store.uids(inboxId)], []);
  const items = store.deletedItems.list(mailboxId, 10);
  assert.deepEqual(
    items.map(({ folderName, uid, removedMs }) => [folderName, uid, removedMs]),
    [
      ['INBOX', 2, world.clock.nowMs],
      ['INBOX', 1, world.clock.nowMs],
    ],
  );
  assert.equal(await store.deletedItems.restore(mailboxId, items.slice(1), null), 1);
  const [row] = store.messages(inboxId, 1, 100, 10);
  assert.deepEqual(
    [row?.uid, row?.flags, row?.keywords, row?.internalDateMs],
    [3, FLAG_FLAGGED, ['work'], 1_600_000_000_000],
  );
  assert.match(store.body(row?.bodyId ?? 0).toString(), /one/);
  assert.equal(store.deletedItems.list(mailboxId, 10).length, 1);
  assertReplays(world);
});

test('deleted items: their folder was deleted: kept, and got back into a folder recreated', async () => {
  const { world, mailboxId } = await worldWith([]);
  const { store } = world;
  const folder = await store.createFolder(mailboxId, 'work/old');
  await store.append(folder.id, [newMessage('one'), newMessage('two')]);
  await store.deleteFolder(mailboxId, 'work/old');
  assert.equal(store.folderByName(mailboxId, 'work/old'), undefined);
  await store.deleteFolder(mailboxId, 'work');
  const items = store.deletedItems.list(mailboxId, 10);
  assert.equal(await store.deletedItems.restore(mailboxId, items, null), 2);
  const again = store.folderByName(mailboxId, 'work/old');
  assert.deepEqual([...store.uids(again?.id ?? 0)], [1, 2]);
  assert.notEqual(again?.uidValidity, folder.uidValidity);
  assertReplays(world);
});

/** The storage group is served for so long. */
async function serve({ store, clock }: World, days: number): Promise<void> {
  clock.nowMs += days * DAY_MS;
  await store.deletedItems.timePassed(days * DAY_MS);
}

test('time of service: counted in many periods, some of them joined: none of it is lost', async () => {
  const { world } = await worldWith([]);
  assert.equal(world.store.deletedItems.servedMs(), 0);
  for (let day = 0; day < 200; day++) await serve(world, 1);
  assert.equal(world.store.deletedItems.servedMs(), 200 * DAY_MS);
});

test('deleted items: 14 days are over: forgotten by a record, and the body with them', async () => {
  const { world, mailboxId, inboxId } = await worldWith(['one', 'two']);
  const { store } = world;
  await store.expunge(inboxId, UidSet.of([1]));
  await serve(world, 0);
  await serve(world, 3);
  await store.expunge(inboxId);
  await serve(world, 10.999);
  assert.equal(await store.deletedItems.purgeExpired(), 0, 'not a minute too early');
  await serve(world, 0.001);
  assert.equal(await store.deletedItems.purgeExpired(), 1);
  assert.deepEqual(
    store.deletedItems.list(mailboxId, 10).map(({ uid }) => uid),
    [2],
  );
  assert.equal(liveBodies(world), 1);
  assertReplays(world);
});

test('deleted items: the clock of the machine jumps: nothing goes too early, and nothing stays for ever', async () => {
  for (const jumpDays of [15, -15, 4_000, -4_000]) {
    const { world, mailboxId, inboxId } = await worldWith(['before', 'meanwhile', 'after']);
    const { store, clock } = world;
    await serve(world, 20);
    await store.expunge(inboxId, UidSet.of([1]));
    clock.nowMs += jumpDays * DAY_MS;
    await store.expunge(inboxId, UidSet.of([2]));
    assert.equal(await store.deletedItems.purgeExpired(), 0);
    clock.nowMs -= jumpDays * DAY_MS;
    await store.expunge(inboxId);
    for (let day = 1; day < 14; day++) {
      await serve(world, 1);
      assert.equal(await store.deletedItems.purgeExpired(), 0, `day ${day} after a jump by ${jumpDays} days`);
    }
    for (let day = 14; day < 32; day++) {
      await serve(world, 1);
      await store.deletedItems.purgeExpired();
    }
    assert.deepEqual(store.deletedItems.list(mailboxId, 10), [], `after a jump by ${jumpDays} days`);
    assertReplays(world);
  }
});

test('deleted items: the same body elsewhere: it stays as long as anybody refers to it', async () => {
  const { world, mailboxId, inboxId } = await worldWith(['one']);
  const { store } = world;
  const archive = store.folderByName(mailboxId, 'Archive')?.id ?? 0;
  await store.copy(inboxId, UidSet.of([1]), archive);
  await store.expunge(inboxId);
  await serve(world, 0);
  await serve(world, 15);
  assert.equal(await store.deletedItems.purgeExpired(), 1);
  assert.match(store.body(store.message(archive, 1)?.bodyId ?? 0).toString(), /one/);
  assertReplays(world);
});

test('deleted items: retention of a mailbox, of the storage group, and none', async () => {
  const { world, mailboxId, inboxId } = await worldWith(['one', 'two', 'three']);
  const { store } = world;
  await store.expunge(inboxId, UidSet.of([1]));
  await store.settings.setLimits(ALL_MAILBOXES, { retentionMs: DAY_MS });
  await serve(world, 0);
  await serve(world, 2);
  await store.settings.setLimits(mailboxId, { retentionMs: 5 * DAY_MS });
  assert.equal(await store.deletedItems.purgeExpired(), 0);
  await store.settings.setLimits(mailboxId, { retentionMs: null });
  assert.equal(await store.deletedItems.purgeExpired(), 1);
  await store.settings.setLimits(mailboxId, { retentionMs: 0 });
  await store.expunge(inboxId);
  assert.deepEqual(store.deletedItems.list(mailboxId, 10), []);
  assert.equal(liveBodies(world), 0);
  await assert.rejects(store.settings.setLimits(mailboxId, { retentionMs: -1 }), (error) =>
    isProblem(error, 'LimitInvalid'),
  );
  assertReplays(world);
});

test('deleted items: a mailbox that is not theirs: nothing comes back', async () => {
  const { world, inboxId } = await worldWith(['one']);
  const { mailbox: other } = await makeMailbox(world.store, 'bob@example.test');
  await world.store.expunge(inboxId);
  assert.equal(await world.store.deletedItems.restore(other.id, [{ folderId: inboxId, uid: 1 }], null), 0);
});

test('deleted items: a folder of many messages is deleted: in several records, and everything can be got back', async () => {
  const { world, mailboxId } = await worldWith([]);
  const { store, journal } = world;
  const folder = await store.createFolder(mailboxId, 'big');
  const messages = Array.from({ length: 500 }, (_, index) => newMessage(`m${index}`));
  for (let part = 0; part < 9; part++) await store.append(folder.id, messages);
  const before = journal.records.length;
  await store.deleteFolder(mailboxId, 'big');
  assert.equal(journal.records.length - before, 10, 'nine slices, and the folder with the last');
  const items = store.deletedItems.list(mailboxId, 5_000);
  assert.equal(await store.deletedItems.restore(mailboxId, items, 'big'), 4_500);
  assertReplays(world);
});
