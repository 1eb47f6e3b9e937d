import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_FLAGS, FLAG_DELETED } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { digestApplied } from '../digest.ts';
import { MemoryJournal } from '../testing/memory-journal.ts';
import { ANNA, idOf } from '../testing/rules-world.ts';
import { move } from '../testing/store-moves.ts';
import { makeMailbox, makeWorld, newMessage, rebuild, type World } from '../testing/store-world.ts';

/** Anna has one message in each of these folders, with the folder's name as its subject. */
async function annaWith(...names: string[]) {
  const world = makeWorld();
  const { store } = world;
  const { id, guid } = (await makeMailbox(store, ANNA)).mailbox;
  const folder = (name: string) => store.folderByName(id, name) ?? assert.fail(name);
  const all = (name: string) => UidSet.of(store.uids(folder(name).id));
  for (const name of names) {
    if (store.folderByName(id, name) === undefined) await store.createFolder(id, name);
    await store.append(folder(name).id, [newMessage(name, { flags: FLAG_DELETED })]);
  }
  return {
    world,
    guid,
    folder,
    move: (from: string, to: string) => store.move(folder(from).id, all(from), folder(to).id),
    copy: (from: string, to: string) => store.copy(folder(from).id, all(from), folder(to).id),
    empty: (name: string) => store.expunge(folder(name).id),
    rename: (from: string, to: string) => store.renameFolder(id, from, to),
    remove: (name: string) => store.deleteFolder(id, name),
  };
}

/** Restores everything, and returns `subject > folder` for each message of the mailbox. */
async function restored(world: World): Promise<string[]> {
  const { store, database } = world;
  const id = idOf(world, ANNA);
  await store.deletedItems.restore(id, store.deletedItems.list(id, 99), null);
  assert.deepEqual(store.deletedItems.list(id, 99), []);
  assert.deepEqual(database.prepare('SELECT name FROM trash_origin').all(), [], 'no origin outlives its mail');
  assert.equal(rebuild(world).digest, digestApplied(database).sha256);
  const places = store
    .folders(id)
    .flatMap((folder) =>
      store
        .messages(folder.id, 1, 99, 99)
        .map(({ bodyId }) => `${store.structure(bodyId).envelope.subject} > ${folder.name}`),
    );
  return places.sort();
}

test('origins: folders and messages went through Trash: each returns, also in another storage group', async () => {
  for (const isMoved of [false, true]) {
    const anna = await annaWith('INBOX', 'Sent', 'Work/Clients', 'Work/Clients/Acme');
    for (const name of ['INBOX', 'Sent']) await anna.move(name, 'Trash');
    await anna.rename('Work/Clients', 'Trash/Clients');
    for (const name of ['Trash/Clients/Acme', 'Trash/Clients']) await anna.remove(name);
    await anna.empty('Trash');
    const world = isMoved ? makeWorld({ seed: 2, journal: new MemoryJournal({ epoch: 2 }) }) : anna.world;
    if (isMoved) await move(anna.world.store, world.store, anna.guid);
    const homes = ['INBOX', 'Sent', 'Work/Clients', 'Work/Clients/Acme'];
    assert.deepEqual(
      await restored(world),
      homes.map((name) => `${name} > ${name}`),
    );
    assert.ok(world.store.subscriptions(idOf(world, ANNA)).includes('Work/Clients/Acme'));
  }
});

test('origins: moved to Trash by an edit, as JMAP does: the message returns', async () => {
  const anna = await annaWith('Archive');
  const { store } = anna.world;
  const folder = anna.folder('Archive');
  const edit = {
    folder,
    messages: store.messages(folder.id, 1, 9, 9),
    targets: [anna.folder('Trash')],
    isLeaving: true,
  };
  await store.editMessages([edit], () => ({ flags: ALL_FLAGS, keywords: true }));
  await anna.empty('Trash');
  assert.deepEqual(await restored(anna.world), ['Archive > Archive']);
});

test('origins: copied to Trash and expunged in both folders: the message returns once, in one restore or two', async () => {
  for (const first of [0, 1]) {
    const anna = await annaWith('Archive');
    await anna.copy('Archive', 'Trash');
    for (const name of ['Archive', 'Trash']) await anna.empty(name);
    const [{ deletedItems }, id] = [anna.world.store, idOf(anna.world, ANNA)];
    await deletedItems.restore(id, deletedItems.list(id, 9).slice(0, first), null);
    assert.deepEqual(await restored(anna.world), ['Archive > Archive']);
  }
});

test('origins: the original is still there, marked as deleted: the copy from Trash is restored beside it', async () => {
  const anna = await annaWith('Archive');
  await anna.copy('Archive', 'Trash');
  await anna.empty('Trash');
  assert.deepEqual(await restored(anna.world), ['Archive > Archive', 'Archive > Archive']);
});

test('origins: the folder was renamed after the deletion: its mail follows it', async () => {
  const anna = await annaWith('One', 'Two');
  await anna.move('One', 'Trash');
  for (const name of ['Trash', 'Two']) await anna.empty(name);
  await anna.rename('One', 'First');
  await anna.rename('Two', 'Second');
  assert.deepEqual(await restored(anna.world), ['One > First', 'Two > Second']);
});

test('origins: moved within Trash: the message keeps its origin', async () => {
  const anna = await annaWith('Archive', 'Work/Old');
  await anna.move('Archive', 'Trash');
  await anna.rename('Work/Old', 'Trash/Old');
  await anna.move('Trash', 'Trash/Old');
  await anna.move('Trash/Old', 'Trash');
  await anna.remove('Trash/Old');
  await anna.empty('Trash');
  assert.deepEqual(await restored(anna.world), ['Archive > Archive', 'Work/Old > Work/Old']);
});

test('origins: a folder was taken out of Trash again: it is the home of all its mail', async () => {
  const anna = await annaWith('Archive', 'Old');
  await anna.rename('Old', 'Trash/Old');
  await anna.move('Archive', 'Trash/Old');
  await anna.rename('Trash/Old', 'Kept');
  await anna.remove('Kept');
  assert.deepEqual(await restored(anna.world), ['Archive > Kept', 'Old > Kept']);
});

test('origins: uploaded into Trash: a message goes to the inbox, and a folder to the top', async () => {
  const anna = await annaWith('Trash', 'Trash/Old', 'Deleted Messages', 'Work/Deleted');
  for (const name of ['Trash', 'Deleted Messages', 'Work/Deleted']) await anna.empty(name);
  await anna.remove('Trash/Old');
  const expected = ['Deleted Messages > INBOX', 'Trash > INBOX', 'Trash/Old > Old', 'Work/Deleted > Work/Deleted'];
  assert.deepEqual(await restored(anna.world), expected);
});
