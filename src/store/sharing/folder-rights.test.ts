import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { missingMigrations, SCHEMA_VERSION_WITH_GRANTED_RIGHTS } from '../database/migrations.ts';
import { digestApplied } from '../digest.ts';
import type { Fact } from '../facts.ts';
import { MAX_RIGHTS, REMOVED_MAILBOX_RETENTION_MS } from '../limits.ts';
import { ALL_MAILBOXES, EVERYONE } from '../mailbox-state.ts';
import { MailboxStateQueries } from '../mailbox-state-queries.ts';
import { Queries } from '../queries.ts';
import { tiesIn } from '../rules/ties.ts';
import type { StorageGroup } from '../storage-group.ts';
import { granteeById } from '../testing/grantees.ts';
import { MemoryJournal } from '../testing/memory-journal.ts';
import { activated, asOldData, without } from '../testing/old-data.ts';
import { move } from '../testing/store-moves.ts';
import { makeMailbox, makeWorld, rebuild, type World } from '../testing/store-world.ts';

const [ANNA, BO, CY] = ['anna@example.test', 'bo@example.test', 'cy@example.test'];
const SECOND = 'second@example.test';

function worldOf(epoch: number): World {
  return makeWorld({ seed: epoch, journal: new MemoryJournal({ epoch }) });
}

const idOf = (store: StorageGroup, address: string): number => store.mailboxByAddress(address)?.id ?? -1;
const inboxIn = (store: StorageGroup): number => store.folderByName(idOf(store, ANNA), 'INBOX')?.id ?? -1;

/** What the user at `address` may do in Anna's inbox, and how many shared folders that user's list has. */
function accessOf(store: StorageGroup, address: string): readonly [string, number] {
  const holder = granteeById(store, idOf(store, address));
  return [store.settings.rightsOf(inboxIn(store), holder, true), store.settings.sharedFolders(holder).length];
}

/** Anna shares her inbox with Bo. */
async function sharing() {
  const world = worldOf(1);
  const { store } = world;
  const [{ mailbox: anna }, { mailbox: bo }] = [await makeMailbox(store, ANNA), await makeMailbox(store, BO)];
  await store.settings.setRights(inboxIn(store), { ...bo, rights: 'lr' });
  return { world, store, anna, bo };
}

/** Its second user has the id that Bo has in the first storage group. */
async function otherGroup(): Promise<StorageGroup> {
  const { store } = worldOf(2);
  for (const address of ['first@example.test', SECOND]) await makeMailbox(store, address);
  return store;
}

/** Before `granted_right`, a right named its user by the local id. */
function withRightsByIds(world: World): World {
  const queries = new Queries(world.database);
  const rewrite = (fact: Fact): readonly Fact[] => {
    if (fact.type !== 'RightsGranted') return without('MeetingChecksSet')(fact);
    const granteeId = queries.mailboxByGuid(fact.guid)?.mailbox.id ?? -1;
    return [{ type: 'RightsSet', folderId: fact.folderId, granteeId, rights: fact.rights }];
  };
  return asOldData(world, { schemaVersion: SCHEMA_VERSION_WITH_GRANTED_RIGHTS - 1, rewrite });
}

async function purge({ store, clock }: World): Promise<void> {
  for (let period = 0; period < 2; period++) {
    clock.nowMs += REMOVED_MAILBOX_RETENTION_MS;
    await store.deletedItems.timePassed(REMOVED_MAILBOX_RETENTION_MS);
    await store.deletedItems.purgeExpired();
  }
}

test('folder rights: owner and user move in either order: the right holds throughout', async () => {
  for (const isOwnerFirst of [true, false]) {
    const { world, store, anna, bo } = await sharing();
    const there = await otherGroup();
    await move(store, there, (isOwnerFirst ? anna : bo).guid);
    await purge(world);
    const home = isOwnerFirst ? there : store;
    assert.deepEqual(home.settings.grants(inboxIn(home)), [{ guid: bo.guid, address: BO, rights: 'lr' }]);
    assert.equal(home.settings.rightsOf(inboxIn(home), { guid: bo.guid, groups: [] }, true), 'lr');
    await home.createFolder(idOf(home, ANNA), 'INBOX/Plans');
    await move(store, there, (isOwnerFirst ? bo : anna).guid);
    assert.deepEqual(accessOf(there, BO), ['lr', 2]);
    assert.deepEqual(accessOf(there, SECOND), ['', 0]);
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
  await store.recipients.bringBack(bo.id, CY);
  assert.deepEqual(accessOf(store, CY), ['lr', 1]);
  await store.recipients.remove(bo.id);
  await purge(world);
  assert.deepEqual([store.settings.grants(inboxIn(store)), store.settings.rightsHeldBy(bo.guid)], [[], []]);
});

test('folder rights: stored by local ids: the migration keeps them, except those that a move has ended', async () => {
  const { world: today, bo } = await sharing();
  const inbox = inboxIn(today.store);
  const [{ mailbox: moved }, { mailbox: removed }] = [
    await makeMailbox(today.store, CY),
    await makeMailbox(today.store, 'di@x.test'),
  ];
  for (const grantee of [moved, removed]) await today.store.settings.setRights(inbox, { ...grantee, rights: 'lri' });
  await today.store.settings.setRights(inbox, { ...EVERYONE, rights: 'p' });
  await today.store.recipients.remove(removed.id);
  await move(today.store, await otherGroup(), moved.guid);
  const world = activated(withRightsByIds(today));
  const { store } = world;
  assert.deepEqual(accessOf(store, BO), ['lrp', 1]);
  assert.deepEqual(
    new Set(store.settings.grants(inbox).map(({ guid }) => guid)),
    new Set([EVERYONE.guid, bo.guid, removed.guid]),
  );
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
  await store.settings.setRights(inbox, { ...bo, rights: '' });
  assert.deepEqual(accessOf(store, BO), ['p', 0]);
});

test('folder rights: the user of a stored right was lost: the migration keeps the entry as not in effect', async () => {
  const old = withRightsByIds((await sharing()).world);
  old.database.connection.exec(`INSERT INTO folder_right VALUES (${inboxIn(old.store)}, 99, 'lr')`);
  const { store } = activated(old);
  const lost = () => store.settings.grants(inboxIn(store)).filter(({ address }) => address === '');
  const [entry = assert.fail()] = lost();
  assert.equal(entry.rights, 'lr');
  await store.settings.setRights(inboxIn(store), { ...entry, rights: '' });
  assert.deepEqual(lost(), []);
});

test('folder rights: many levels inherit many grantees: every level has them all, and no change has many records', async () => {
  const { store, anna } = await sharing();
  const grantees = MAX_RIGHTS / 5;
  for (let number = 1; number < grantees; number++) {
    const { mailbox } = await makeMailbox(store, `user${number}@example.test`);
    await store.settings.setRights(inboxIn(store), { ...mailbox, rights: 'lr' });
  }
  const names = Array.from({ length: 12 }, (_, depth) => `INBOX${'/a'.repeat(depth + 1)}`);
  const existing = () => names.flatMap((name) => store.folderByName(anna.id, name) ?? []);
  const creation = store.createFolder(anna.id, names.at(-1) ?? '');
  while (existing().length === 0) await Promise.resolve();
  assert.equal(existing().length, 1);
  assert.equal((await creation).name, names.at(-1));
  assert.deepEqual(
    existing().map(({ id }) => store.settings.grants(id).length),
    names.map(() => grantees),
  );
});

test('ties: a shared folder: ties its users only until the format level is raised', async () => {
  const { world, store, anna, bo } = await sharing();
  const schemaVersion = missingMigrations(0, PREVIOUS_LEVEL).at(-1)?.version ?? 0;
  const { database } = asOldData(world, { schemaVersion });
  const before = tiesIn({ queries: new Queries(database), mailboxState: new MailboxStateQueries(database) });
  assert.deepEqual([before, store.departing.ties()], [[{ owner: anna.guid, user: bo.guid }], []]);
});

test("ties: the user's or the organisation's script: ties her to the owner of a folder that it can file into", async () => {
  const inbox = `Other Users/${ANNA}/INBOX`;
  for (const [name, rights, isOwn, isTied] of [
    [inbox, 'i', true, true],
    [inbox, 'i', false, true],
    [inbox, 'lr', true, false],
    [`${inbox}/New`, 'ik', true, true],
    [`Other Users/\${owner}/INBOX`, 'li', true, true],
    ['INBOX', 'li', true, false],
  ] as const) {
    const { store, anna, bo } = await sharing();
    await store.settings.setRights(inboxIn(store), { ...bo, rights });
    const text = `require "fileinto"; fileinto "${name}";`;
    await store.scripts.change(isOwn ? bo.id : ALL_MAILBOXES, () => [{ name: 'rules', text, isActive: true }]);
    assert.deepEqual(store.departing.tied(), isTied ? [anna.guid, bo.guid] : [], `${name} ${rights}`);
  }
});
