import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { digestApplied } from '../digest.ts';
import { decodeFact } from '../facts.ts';
import { MemoryJournal } from '../testing/memory-journal.ts';
import { move } from '../testing/store-moves.ts';
import { makeMailbox, makeWorld, newMessage, rebuild, type World } from '../testing/store-world.ts';
import { lessonLimits } from './limits.ts';

/** A user with these subjects in her inbox. */
async function userOf({ store }: World, address: string, ...subjects: string[]) {
  const { mailbox, inbox } = await makeMailbox(store, address);
  const messages = subjects.map((subject) => newMessage(subject, { flags: FLAG_DELETED }));
  await store.append(inbox.id, messages);
  const idOf = (name: string) => (store.folderByName(mailbox.id, name) ?? assert.fail(name)).id;
  /** Without UIDs, all messages of the folder. */
  const file = (from: string, to: string, ...uids: number[]) => {
    const chosen = UidSet.of(uids.length > 0 ? uids : store.uids(idOf(from)));
    return store.move(idOf(from), chosen, idOf(to), { teaches: true });
  };
  return { ...mailbox, idOf, file };
}

/** What a hub that starts from the beginning would learn. */
function lessonsOf({ store }: World): string[] {
  const all = [];
  for (let page = store.spamLessons.after(); page.length > 0; page = store.spamLessons.after(page.at(-1)))
    all.push(...page);
  return all.map(({ bodyId, isSpam, message }) =>
    message === null
      ? 'gone'
      : `${/Subject: (\w+)/.exec(store.body(bodyId).toString())?.[1]} ${isSpam ? 'spam' : 'ham'}`,
  );
}

const rowsOf = ({ database }: World) => database.prepare('SELECT body FROM spam_lesson').all();

test('lessons: spam and then ham: only the last counts, behind all others, and replay gives the same', async () => {
  const world = makeWorld();
  const { file } = await userOf(world, 'anna@example.test', 'a', 'b');
  await file('INBOX', 'Junk');
  const [first, second] = world.store.spamLessons.after();
  await file('Junk', 'INBOX', 1);
  assert.deepEqual(lessonsOf(world), ['b spam', 'a ham']);
  const [news] = world.store.spamLessons.after(second);
  assert.deepEqual([news?.bodyId, news?.isSpam], [first?.bodyId, false]);
  assert.equal(world.store.spamLessons.after({ lsn: 2 ** 50, bodyId: 0 }).length, 2, 'a position of another log');
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});

test('lessons: a log that ends within a move: never has the move without its lesson', async () => {
  const world = makeWorld();
  const { file } = await userOf(world, 'anna@example.test', 'a');
  await file('INBOX', 'Junk');
  const types = world.journal.records.map(({ kind, payload }) => decodeFact(kind, payload).type);
  assert.deepEqual(
    types.filter((type) => type === 'LessonsSet' || type === 'MessagesMoved'),
    ['LessonsSet', 'MessagesMoved'],
  );
});

test('lessons: Junk is emptied through Trash: the lesson lasts as long as the deleted item', async () => {
  const world = makeWorld();
  const { id, idOf, file } = await userOf(world, 'anna@example.test', 'a', 'b');
  await file('INBOX', 'Junk');
  await file('Junk', 'Trash');
  await world.store.expunge(idOf('Trash'), UidSet.of([1]));
  await world.store.settings.setLimits(id, { retentionMs: 0 });
  await world.store.expunge(idOf('Trash'));
  assert.deepEqual(lessonsOf(world), ['a spam', 'gone']);
});

test('lessons: a message is purged, or its mailbox erased: no hub can read it, and no row is left', async () => {
  const world = makeWorld();
  const { store } = world;
  const anna = await userOf(world, 'anna@example.test', 'a', 'b');
  const bo = await userOf(world, 'bo@example.test', 'c', 'd');
  await anna.file('INBOX', 'Junk');
  await bo.file('INBOX', 'Junk', 1);
  const bodyIds = store.spamLessons.after().map(({ bodyId }) => bodyId);
  const unfiled = store.message(bo.idOf('INBOX'), 2)?.bodyId ?? assert.fail();
  await anna.file('Junk', 'Trash', 1);
  await store.discovery.remove(anna.id, anna.idOf('Trash'), [1]);
  assert.deepEqual(lessonsOf(world), ['b spam', 'c spam']);
  await store.deletedItems.erasure.erase(anna.guid, true);
  assert.deepEqual(lessonsOf(world), ['c spam']);
  assert.equal(rowsOf(world).length, 1);
  for (const bodyId of [...bodyIds.slice(0, 2), unfiled])
    assert.throws(() => store.spamLessons.checkReadable(bodyId), { code: 'LessonNotFound' });
});

test('lessons: a mailbox moves: they go along, also those of deleted items, and end at the source', async () => {
  const [here, there] = [makeWorld(), makeWorld({ seed: 2, journal: new MemoryJournal({ epoch: 9 }) })];
  await userOf(there, 'bo@example.test', 'x');
  const { guid, idOf, file } = await userOf(here, 'anna@example.test', 'a', 'b', 'c', 'd');
  await file('INBOX', 'Junk', 1, 2, 3);
  await file('Junk', 'INBOX', 1);
  await here.store.expunge(idOf('Junk'), UidSet.of([2]));
  await move(here.store, there.store, guid);
  assert.deepEqual(lessonsOf(there).sort(), ['a ham', 'b spam', 'c spam']);
  assert.deepEqual(lessonsOf(here), ['gone', 'gone', 'gone']);
});

test('lessons: beyond the limits: a user displaces her own oldest first, then those of all', async (t) => {
  t.mock.property(lessonLimits, 'ofMailbox', 3);
  t.mock.property(lessonLimits, 'ofStorageGroup', 5);
  t.mock.property(lessonLimits, 'perPage', 2);
  const world = makeWorld();
  const anna = await userOf(world, 'anna@example.test', 'a1', 'a2', 'a3');
  const bo = await userOf(world, 'bo@example.test', 'b1', 'b2', 'b3', 'b4', 'b5');
  await anna.file('INBOX', 'Junk', 1, 2);
  await bo.file('INBOX', 'Junk', 1, 2, 3, 4);
  await bo.file('Junk', 'INBOX', 2);
  assert.deepEqual(lessonsOf(world), ['a1 spam', 'a2 spam', 'b3 spam', 'b4 spam', 'b2 ham']);
  await bo.file('INBOX', 'Junk', 5);
  assert.deepEqual(lessonsOf(world), ['a1 spam', 'a2 spam', 'b4 spam', 'b2 ham', 'b5 spam']);
  await anna.file('INBOX', 'Junk');
  assert.deepEqual(lessonsOf(world), ['a2 spam', 'b4 spam', 'b2 ham', 'b5 spam', 'a3 spam']);
});
