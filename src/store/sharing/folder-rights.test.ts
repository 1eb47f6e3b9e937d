import assert from 'node:assert/strict';
import { test } from 'node:test';
import { neededLevel } from '../../base/format-levels.ts';
import { digestApplied } from '../digest.ts';
import { REMOVED_MAILBOX_RETENTION_MS } from '../limits.ts';
import { ANYONE } from '../mailbox-state.ts';
import type { StorageGroup } from '../storage-group.ts';
import { MemoryJournal } from '../testing/memory-journal.ts';
import { move } from '../testing/store-moves.ts';
import { makeMailbox, makeWorld, rebuild, type World } from '../testing/store-world.ts';

const [ANNA, BO, CY] = ['anna@example.test', 'bo@example.test', 'cy@example.test'];
const SECOND = 'second@example.test';

function worldOf(epoch: number, formatLevel = neededLevel.grantedRights): World {
  return makeWorld({ seed: epoch, journal: new MemoryJournal({ epoch, formatLevel }) });
}

const idOf = (store: StorageGroup, address: string): number => store.mailboxByAddress(address)?.id ?? -1;
const inboxIn = (store: StorageGroup): number => store.folderByName(idOf(store, ANNA), 'INBOX')?.id ?? -1;

/** What the user at `address` may do in Anna's inbox, and how many shared folders that user's list has. */
function accessOf(store: StorageGroup, address: string): readonly [string, number] {
  const id = idOf(store, address);
  return [store.settings.rightsOf(inboxIn(store), id), store.settings.sharedFolders(id).length];
}

/** Anna shares her inbox with Bo. */
async function sharing(formatLevel?: number) {
  const world = worldOf(1, formatLevel);
  const { store } = world;
  const [{ mailbox: anna }, { mailbox: bo }] = [await makeMailbox(store, ANNA), await makeMailbox(store, BO)];
  await store.settings.setRights(inboxIn(store), { granteeId: bo.id, rights: 'lr' });
  return { world, store, anna, bo };
}

/** Its second user has the id that Bo has in the first storage group. */
async function otherGroup(formatLevel?: number): Promise<StorageGroup> {
  const { store } = worldOf(2, formatLevel);
  for (const address of ['first@example.test', SECOND]) await makeMailbox(store, address);
  return store;
}

async function purge({ store, clock }: World): Promise<void> {
  for (let period = 0; period < 2; period++) {
    clock.nowMs += REMOVED_MAILBOX_RETENTION_MS;
    await store.deletedItems.timePassed(REMOVED_MAILBOX_RETENTION_MS);
    while ((await store.deletedItems.purgeExpired()) > 0);
  }
}

test('folder rights: owner and user move in either order: the right is suspended, and then works again', async () => {
  for (const isOwnerFirst of [true, false]) {
    const { world, store, anna, bo } = await sharing();
    const there = await otherGroup();
    await move(store, there, (isOwnerFirst ? anna : bo).guid);
    await purge(world);
    const home = isOwnerFirst ? there : store;
    const entry = { guid: bo.guid, address: BO, rights: 'lr', isRemoved: false };
    assert.deepEqual([home.settings.rights(inboxIn(home)), home.settings.inactiveRights(inboxIn(home))], [[], [entry]]);
    assert.deepEqual([store.departing.tied(), there.departing.tied()], [[], []]);
    await home.createFolder(idOf(home, ANNA), 'INBOX/Plans');
    await move(store, there, (isOwnerFirst ? bo : anna).guid);
    assert.deepEqual(accessOf(there, BO), ['lr', 2]);
    assert.deepEqual(accessOf(there, SECOND), ['', 0]);
    assert.deepEqual(there.departing.tied(), [anna.guid, bo.guid]);
  }
});

test('folder rights: revoked while the user is away: they do not come back with the user', async () => {
  const { store, anna, bo } = await sharing();
  const there = await otherGroup();
  await move(store, there, bo.guid);
  assert.equal((await store.data.revoke(anna.id)).filter(({ kind }) => kind === 'FolderRight').length, 1);
  await move(store, there, anna.guid);
  assert.deepEqual(accessOf(there, BO), ['', 0]);
});

test('folder rights: the user is removed: a newcomer gets nothing, an undelete revives them, a purge ends them', async () => {
  const { world, store, bo } = await sharing();
  await store.recipients.remove(bo.id);
  await makeMailbox(store, BO);
  assert.deepEqual(accessOf(store, BO), ['', 0]);
  assert.equal(store.settings.inactiveRights(inboxIn(store))[0]?.isRemoved, true);
  await store.recipients.bringBack(bo.id, CY);
  assert.deepEqual(accessOf(store, CY), ['lr', 1]);
  await store.recipients.remove(bo.id);
  await purge(world);
  assert.deepEqual([store.settings.inactiveRights(inboxIn(store)), store.settings.rightsHeldBy(bo.guid)], [[], []]);
});

test('folder rights: stored below format level 8: the migration keeps them, except those that a move has ended', async () => {
  const { world, store, bo } = await sharing(neededLevel.grantedRights - 1);
  const inbox = inboxIn(store);
  const [{ mailbox: moved }, { mailbox: removed }] = [
    await makeMailbox(store, CY),
    await makeMailbox(store, 'di@x.test'),
  ];
  for (const granteeId of [moved.id, removed.id]) await store.settings.setRights(inbox, { granteeId, rights: 'lri' });
  await store.settings.setRights(inbox, { granteeId: ANYONE, rights: 'p' });
  await store.recipients.remove(removed.id);
  await move(store, await otherGroup(neededLevel.grantedRights - 1), moved.guid);
  Object.assign(world.journal, { formatLevel: neededLevel.grantedRights });
  await store.migrate();
  assert.deepEqual(accessOf(store, BO), ['lrp', 1]);
  assert.deepEqual(store.settings.inactiveRights(inbox), [
    { guid: removed.guid, address: removed.address, rights: 'lri', isRemoved: true },
  ]);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
  await store.settings.setRights(inbox, { granteeId: bo.id, rights: '' });
  assert.deepEqual(accessOf(store, BO), ['p', 0]);
});

test('folder rights: the user of a stored right was lost: the migration keeps the entry as not in effect', async () => {
  const { world, store } = await sharing(neededLevel.grantedRights - 1);
  world.database.connection.exec(`INSERT INTO folder_right VALUES (${inboxIn(store)}, 99, 'lr')`);
  Object.assign(world.journal, { formatLevel: neededLevel.grantedRights });
  await store.migrate();
  const [entry] = store.settings.inactiveRights(inboxIn(store));
  assert.deepEqual([entry?.address, entry?.rights], ['', 'lr']);
  await store.settings.removeRights(inboxIn(store), entry?.guid ?? '');
  assert.deepEqual(store.settings.inactiveRights(inboxIn(store)), []);
});
