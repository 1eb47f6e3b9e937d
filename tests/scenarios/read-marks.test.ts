import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { backgroundLimits } from '../../src/base/async/background-runner.ts';
import * as b from '../../src/base/binary.ts';
import { call } from '../../src/base/wire/method.ts';
import { messageMethods } from '../../src/copy-api/mailboxes/message-methods.ts';
import { JmapWorld, type Json, type TestUser } from '../../src/jmap/testing/jmap-world.ts';
import { FLAG_SEEN } from '../../src/mail/flags.ts';
import { exportedPage } from '../../src/mailbox/handlers/export-handlers.ts';
import { handlersOver } from '../../src/mailbox/testing/handlers.ts';
import type { ImapLine } from '../../src/sim/clients/imap-connection.ts';
import { Packs } from '../../src/store/bodies/packs.ts';
import { Database } from '../../src/store/database/database.ts';
import { Queries } from '../../src/store/queries.ts';
import { readMarkLimits } from '../../src/store/read-marks/limits.ts';
import { Replayer } from '../../src/store/replay.ts';
import { MemoryPacks } from '../../src/store/testing/memory-packs.ts';
import { move } from '../../src/store/testing/store-moves.ts';
import { newMessage, SIGNATURE } from '../../src/store/testing/store-world.ts';
import { MailboxMerger } from '../../src/transfer/merge/merge-mailbox.ts';
import { backupMail } from '../../src/transfer/restore/backup-mail.ts';
import { openImap } from '../support/direct-imap.ts';

const SHARED = '"Other Users/info@example.org/INBOX"';

/** Anna and Bo have full access to info, and Cy may read its inbox. Of its four messages, the first was read before. */
async function office(t: TestContext) {
  const world = await JmapWorld.start(t);
  const info = await world.addUser('info@example.org');
  const anna = await world.addUser('anna@example.org');
  const bo = await world.addUser('bo@example.org', 1);
  const cy = await world.addUser('cy@example.org');
  for (const { user } of [anna, bo]) await info.store.recipients.access.setAccess(info.mailbox.id, user.guid, 'full');
  await info.store.settings.setRights(info.inbox.id, { ...cy.user, rights: 'lr' });
  const messages = [1, 2, 3, 4].map((uid) => newMessage(`news ${uid}`, { flags: uid === 1 ? FLAG_SEEN : 0 }));
  await info.store.append(info.inbox.id, messages);
  const turn = (hasPrivateReadMarks: boolean) => info.store.settings.set(info.mailbox.id, { hasPrivateReadMarks });
  await turn(true);
  /** By the combined login name. */
  const open = async (user: TestUser, folder = 'INBOX') => selected(await openImap(world, info, user), folder);
  /** Under `Other Users`. */
  const visit = async (user: TestUser) => selected(await openImap(world, user), SHARED);
  const jmap = (user: TestUser, name: string, args: object) => user.call(name, { accountId: info.accountId, ...args });
  return { world, info, anna, bo, cy, turn, open, visit, jmap };
}

async function ask(line: ImapLine, command: string): Promise<string> {
  const { status, untagged, line: last } = await line.ask(command);
  assert.equal(status, 'OK', `${command}: ${last}`);
  return [...untagged.map((each) => each.line.trim()), last].join('\n');
}

async function selected(line: ImapLine, folder: string): Promise<ImapLine> {
  await ask(line, `SELECT ${folder}`);
  return line;
}

async function unseen(line: ImapLine): Promise<string> {
  return /\* SEARCH ?(.*)/.exec(await ask(line, 'UID SEARCH UNSEEN'))?.[1] ?? assert.fail('There is no result');
}

function portTo({ store }: TestUser) {
  const send = async (method: string, body: Uint8Array) =>
    Buffer.from((await handlersOver(store)[method]?.(Buffer.from(body), 'node1')) ?? []);
  return { ask: send, rest: () => Promise.resolve() };
}

test('read marks: users read and mark by IMAP: each sees only her own, in every command', async (t) => {
  const { anna, bo, cy, open, visit } = await office(t);
  const [annas, bos, cys] = [await open(anna), await open(bo), await visit(cy)];
  assert.match(await ask(annas, 'FETCH 2 BODY[]'), /FLAGS \(\\Seen/);
  assert.match(await ask(bos, 'STORE 1 FLAGS (Work)'), /1 FETCH \(FLAGS \(Work\)/);
  await ask(cys, 'FETCH 3 BODY[]');
  assert.equal((await cys.ask('STORE 3 +FLAGS (\\Flagged)')).status, 'NO');
  assert.deepEqual([await unseen(annas), await unseen(bos), await unseen(cys)], ['3 4', '1 2 3 4', '2 4']);
  assert.equal(await unseen(await visit(anna)), '3 4');
  assert.match(await ask(bos, 'SEARCH UNSEEN SUBJECT ""'), /SEARCH 1 2 3 4\n/);
  assert.match(await ask(cys, 'SORT (ARRIVAL) UTF-8 SEEN'), /SORT 1 3\n/);
  assert.match(await ask(bos, 'FETCH 2:3 FLAGS'), /2 FETCH \(FLAGS \(\)\)\n\* 3 FETCH \(FLAGS \(\)\)/);
  assert.match(await ask(annas, 'STATUS INBOX (UNSEEN)'), /UNSEEN 2/);
  assert.match(await ask(bos, 'LIST "" INBOX RETURN (STATUS (UNSEEN))'), /UNSEEN 4/);
  await ask(annas, 'STORE 3:4 +FLAGS (\\Seen)');
  assert.match(
    await ask(cys, `SELECT ${SHARED}`),
    /Draft Work\)\n.*PERMANENTFLAGS \(\\Seen\).*UNSEEN 2\].*READ-WRITE/s,
  );
  assert.doesNotMatch(await ask(annas, 'SELECT INBOX'), /UNSEEN/);
});

test('read marks: a user marks a message: her other sessions learn of it, and those of others stay quiet', async (t) => {
  const { world, info, anna, bo, open, visit } = await office(t);
  const [annas, phone, bos] = [await open(anna), await visit(anna), await openImap(world, info, bo)];
  const [annasWatch, bosWatch] = [await open(anna, 'Trash'), await open(bo, 'Trash')];
  for (const line of [annasWatch, bosWatch])
    assert.match(await ask(line, 'NOTIFY SET STATUS (personal (MessageNew MessageExpunge FlagChange))'), /UNSEEN 3/);
  await ask(bos, 'ENABLE QRESYNC');
  const [, validity, modseq] = /UIDVALIDITY (\d+).*HIGHESTMODSEQ (\d+)/s.exec(await ask(bos, 'SELECT INBOX')) ?? [];
  await ask(annas, 'STORE 2 +FLAGS (\\Seen)');
  assert.match(await ask(phone, 'NOOP'), /2 FETCH \(UID 2 FLAGS \(\\Seen\)\)/);
  assert.match(await ask(annasWatch, 'NOOP'), /STATUS "?INBOX.*UNSEEN 2/);
  for (const line of [bos, bosWatch]) assert.doesNotMatch(await ask(line, 'NOOP'), /FETCH|STATUS/);
  const refused = await ask(bos, `STORE 2 (UNCHANGEDSINCE ${modseq}) +FLAGS (\\Flagged)`);
  const [, now] = /2 FETCH \(UID 2 FLAGS \(\) MODSEQ \((\d+).*MODIFIED 2/s.exec(refused) ?? assert.fail(refused);
  assert.doesNotMatch(await ask(bos, `STORE 2 (UNCHANGEDSINCE ${now}) +FLAGS (\\Flagged)`), /MODIFIED/);
  assert.match(await ask(phone, 'NOOP'), /FLAGS \(\\Flagged \\Seen\)/);
  assert.match(await ask(bos, `SELECT INBOX (QRESYNC (${validity} ${modseq}))`), /UID 2 FLAGS \(\\Flagged\)/);
});

test("read marks: messages are filed: all marks stay within the mailbox, and only the user's cross its border", async (t) => {
  const { world, anna, bo, open, visit } = await office(t);
  const [annas, bos] = [await visit(anna), await open(bo)];
  await ask(annas, 'STORE 2 +FLAGS (\\Seen)');
  await ask(bos, 'STORE 3 +FLAGS (\\Seen)');
  await ask(annas, 'COPY 1:4 INBOX');
  await ask(bos, 'MOVE 1:4 Archive');
  assert.deepEqual(
    [await unseen(await open(anna, 'Archive')), await unseen(await open(bo, 'Archive'))],
    ['3 4', '2 4'],
  );
  const own = await selected(await openImap(world, anna), 'INBOX');
  const rows = anna.store.messages(anna.inbox.id, 1, 4, 4).map(({ flags, keywords }) => [flags, ...keywords]);
  assert.deepEqual(rows, [[FLAG_SEEN], [FLAG_SEEN], [0], [0]]);
  await ask(own, `MOVE 2:3 ${SHARED}`);
  await ask(own, `APPEND ${SHARED} (\\Seen) {14+}\r\nSubject: a\r\n\r\n`);
  assert.deepEqual([await unseen(await open(anna)), await unseen(await open(bo))], ['6', '5 6 7']);
});

test('read marks: users mark by JMAP: keywords, filters, counts and changes are their own', async (t) => {
  const { anna, bo, cy, open, jmap } = await office(t);
  const inboxOf = async (user: TestUser) => {
    const { list, state } = await jmap(user, 'Mailbox/get', {});
    return { ...list.find(({ totalEmails }: Json) => totalEmails > 0), state };
  };
  const unread = async (user: TestUser) => (await jmap(user, 'Email/query', { filter: { notKeyword: '$seen' } })).ids;
  const [id] = await unread(cy);
  await jmap(anna, 'Email/set', { update: { [id]: { 'keywords/$seen': true } } });
  const before = await inboxOf(cy);
  assert.deepEqual([before.unreadEmails, before.myRights.maySetSeen, before.myRights.maySetKeywords], [3, true, false]);
  const { updated, oldState } = await jmap(cy, 'Email/set', { update: { [id]: { 'keywords/$seen': true } } });
  assert.deepEqual(updated, { [id]: null });
  assert.deepEqual((await jmap(cy, 'Email/changes', { sinceState: oldState })).updated, [id]);
  assert.deepEqual((await jmap(cy, 'Mailbox/changes', { sinceState: before.state })).updated, [before.id]);
  for (const [user, count, keywords] of [
    [anna, 2, { $seen: true }],
    [bo, 3, {}],
    [cy, 2, { $seen: true }],
  ] as const) {
    const { unreadEmails, unreadThreads } = await inboxOf(user);
    assert.deepEqual([unreadEmails, unreadThreads, (await unread(user)).length], [count, count, count]);
    assert.deepEqual((await jmap(user, 'Email/get', { ids: [id] })).list[0].keywords, keywords);
  }
  assert.equal((await unseen(await open(anna))).split(' ').length, 2);
});

test('read marks: a user marks a folder as read, and undoes that: only her own marks change', async (t) => {
  const { anna, bo, cy, open, visit, jmap } = await office(t);
  await ask(await open(anna), 'STORE 3 +FLAGS (\\Seen)');
  const [{ id }] = (await jmap(cy, 'Mailbox/get', {})).list;
  const unread = async () => Array.fromAsync([await open(anna), await open(bo), await visit(cy)], unseen);
  const { uids } = await jmap(cy, 'Mailbox/markRead', { id });
  assert.deepEqual(await unread(), ['2 4', '2 3 4', '']);
  await jmap(cy, 'Mailbox/markUnread', { id, uids });
  assert.deepEqual(await unread(), ['2 4', '2 3 4', '2 3 4']);
});

test('read marks: a failover, and moves of the user and of the mailbox: they stay', async (t) => {
  const { world, info, anna, bo, open } = await office(t);
  await ask(await open(anna), 'STORE 2 +FLAGS (\\Seen)');
  await ask(await open(bo), 'STORE 1 -FLAGS (\\Seen)');
  const moveAway = (user: TestUser) => move(user.store, world.groups[1].store, user.user.guid);
  for (const event of [async () => world.failOver(), () => moveAway(anna), () => moveAway(info)]) {
    await event();
    assert.deepEqual([await unseen(await open(anna)), await unseen(await open(bo))], ['3 4', '1 2 3 4']);
  }
});

test("read marks: mail is restored or exported: its mailbox gets the marks back, and elsewhere it is anybody's", async (t) => {
  const { world, info, anna, bo, cy, open } = await office(t);
  const annas = await open(anna);
  await ask(annas, 'STORE 2 +FLAGS (\\Seen)');
  const page = await call(portTo(info), messageMethods.exportMessages, { folderId: info.inbox.id, afterUid: 0 });
  const exported = b.decode(exportedPage, page).map(({ flags, keywords }) => [flags, ...keywords]);
  assert.deepEqual(exported, [[FLAG_SEEN], [FLAG_SEEN], [0], [0]]);
  const database = new Database({ path: ':memory:', signature: SIGNATURE });
  const packs = new Packs(new MemoryPacks());
  const replayer = new Replayer({ database, packs });
  for (const record of world.groups[0].journal.records) replayer.apply(record);
  await ask(annas, 'STORE 1:4 +FLAGS (\\Deleted)');
  await ask(annas, 'EXPUNGE');
  const backup = backupMail({ queries: new Queries(database), packs }, info.user.address);
  for (const user of [info, cy])
    await new MailboxMerger(backup, { ...user.user, targetFolder: null }, portTo(user)).run(() => undefined);
  assert.deepEqual([await unseen(await open(anna)), await unseen(await open(bo))], ['7 8', '6 7 8']);
  const cys = await selected(await openImap(world, cy), 'INBOX');
  assert.match(await ask(cys, 'FETCH 2 FLAGS'), /FLAGS \(\\Seen( \\Recent)?\)/);
  const items = info.store.deletedItems.list(info.mailbox.id, 10).filter(({ uid }) => uid === 2);
  await info.store.deletedItems.restore(info.mailbox.id, items, 'Junk');
  assert.deepEqual([await unseen(await open(anna, 'Junk')), await unseen(await open(bo, 'Junk'))], ['', '1']);
});

test('read marks: the setting is turned off before a failover: what anybody has read becomes read for all', async (t) => {
  const { world, info, anna, bo, cy, turn, open, visit } = await office(t);
  await ask(await open(anna), 'STORE 2 +FLAGS (\\Seen)');
  await ask(await open(bo), 'STORE 3 +FLAGS (\\Seen)');
  await turn(false);
  world.failOver();
  const bos = await open(bo);
  const { background, markMerger, readMarks } = info.store;
  const finishMerge = async (): Promise<void> => {
    for (let turns = 0; turns < 20; turns++)
      await yieldTurn().then(() => world.clock.advance(backgroundLimits.pauseMs));
    assert.equal(readMarks.areUsedIn(info.mailbox.id), false);
  };
  background.add(markMerger);
  await finishMerge();
  assert.match(await ask(bos, 'NOOP'), /UID 2 FLAGS \(\\Seen/);
  assert.deepEqual([await unseen(await open(anna)), await unseen(bos)], ['4', '4']);
  assert.equal((await (await visit(cy)).ask('STORE 4 +FLAGS (\\Seen)')).status, 'NO');
  await turn(true);
  await ask(bos, 'STORE 4 +FLAGS (\\Seen)');
  assert.equal(await unseen(await open(anna)), '4');
  await turn(false);
  await finishMerge();
  assert.equal(await unseen(await open(anna)), '');
});

test('read marks: the list of readers is full: a further user reads, is refused a mark, and changes nobody', async (t) => {
  const { info, anna, bo, open } = await office(t);
  const guids = Array.from({ length: readMarkLimits.readers - 1 }, (_, place) => String(place).padStart(32, 'a'));
  await info.store.settings.set(info.mailbox.id, { markReaders: { tag: '01234567', guids } });
  const annas = await open(anna);
  await ask(annas, 'STORE 2 +FLAGS (\\Seen)');
  const bos = await open(bo);
  await ask(bos, 'FETCH 3 BODY[]');
  await ask(bos, 'STORE 1:2 FLAGS (\\Flagged)');
  assert.equal((await bos.ask('STORE 3 +FLAGS (\\Seen)')).status, 'NO');
  assert.deepEqual([await unseen(annas), await unseen(bos)], ['3 4', '2 3 4']);
});

test('read marks: one mark in a large folder: the counts of all users cost a small part of it, once', async (t) => {
  const { info, anna, bo, open, jmap } = await office(t);
  const more = Array.from({ length: 2_044 }, (_, number) => newMessage(`more ${number}`));
  await info.store.append(info.inbox.id, more);
  const [annas, bos] = [await open(anna), await open(bo)];
  const counts = async (): Promise<number[]> => {
    const found: number[] = [];
    for (const [user, line] of [[anna, annas] as const, [bo, bos] as const]) {
      found.push(Number(/UNSEEN (\d+)/.exec(await ask(line, 'STATUS INBOX (UNSEEN)'))?.[1]));
      const { list } = await jmap(user, 'Mailbox/get', {});
      found.push(list.find(({ role }: Json) => role === 'inbox').unreadEmails);
    }
    return found;
  };
  await ask(annas, 'STORE 1:1000 +FLAGS.SILENT (\\Seen)');
  assert.deepEqual(await counts(), [1_048, 1_048, 2_047, 2_047]);
  await ask(bos, 'STORE 700 +FLAGS.SILENT (\\Seen)');
  const blocks = t.mock.method(Queries.prototype, 'messages');
  const buckets = t.mock.method(info.store.emailIndex.queries.emails, 'ofThreads');
  assert.deepEqual(await counts(), [1_048, 1_048, 2_046, 2_046]);
  assert.deepEqual([blocks.mock.callCount(), buckets.mock.callCount()], [1, 1]);
});
