import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { present } from '../../base/assert.ts';
import { DAY_MS } from '../../base/units.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { Client, makeWorld } from '../imap/testing/imap-world.ts';
import { dialogueLimits, pop3Limits } from '../limits.ts';
import { cutAt, DialogueClient } from '../testing/dialogue-client.ts';
import { pop3Sessions } from './pop3-session.ts';

const mail = (word: string): string => `Subject: ${word}\r\n\r\n${word}\r\n`;

async function story(messages: readonly string[] = ['one', 'two', 'three'].map(mail), commitsAtOnce = true) {
  const world = await makeWorld({ commitsAtOnce });
  const inbox = present(world.store.folderByName(world.mailboxId, 'INBOX'), 'There is an inbox');
  const add = async (text: string): Promise<void> => {
    const bytes = Buffer.from(text, 'latin1');
    const message = { bytes, structure: parseMessage(bytes), flags: 0, keywords: [], internalDateMs: 0 };
    await world.store.append(inbox.id, [message]);
  };
  for (const text of messages) await add(text);
  const login = () => DialogueClient.login(world, pop3Sessions);
  world.journal.commit();
  const client = await login();
  const imap = new Client(world);
  const expunge = (uid: number) => imap.say('a SELECT INBOX', `b UID STORE ${uid} +FLAGS \\Deleted`, 'c CLOSE');
  return { world, inbox, client, add, login, imap, expunge, uids: () => [...world.store.uids(inbox.id)] };
}

test('pop3: a whole visit: lists, reads and deletes; nothing is changed before QUIT, and then it is recoverable', async () => {
  const { world, client, inbox, uids } = await story();
  const id = (uid: number) => `0000000${uid}${inbox.uidValidity.toString(16).padStart(8, '0')}`;
  assert.equal(await client.say('STAT', 'list'), '+OK 3 67\n+OK The list follows\n1 21\n2 21\n3 25\n.\n');
  assert.equal(await client.say('UIDL 2', 'LIST 3'), `+OK 2 ${id(2)}\n+OK 3 25\n`);
  assert.equal(await client.say('RETR 1'), '+OK 21 octets\nSubject: one\n\none\n.\n');
  assert.equal(await client.say('TOP 3 0'), '+OK Top of message follows\nSubject: three\n\n.\n');
  assert.match(await client.say('CAPA'), /\nTOP\nUIDL\n.*\nUSER\nSASL PLAIN\n\.\n$/s);
  await client.say('DELE 1', 'RSET', 'DELE 2');
  assert.equal(await client.say('STAT', 'UIDL'), `+OK 2 46\n+OK The list follows\n1 ${id(1)}\n3 ${id(3)}\n.\n`);
  const absent = ['RETR 2', 'DELE 2', 'LIST 2', 'TOP 2 1', 'UIDL 0', 'RETR 4', 'DELE 99999999999999999999'];
  assert.equal(await client.say(...absent), '-ERR No such message\n'.repeat(absent.length));
  assert.equal(world.store.folderById(inbox.id)?.highestModseq, world.store.message(inbox.id, 3)?.modseq);
  assert.equal(await client.say('QUIT', 'DELE 1', 'QUIT'), '+OK Goodbye\n');
  assert.deepEqual([uids(), client.isClosed, client.isAtRest], [[1, 3], true, false]);
  assert.equal(world.store.deletedItems.list(world.mailboxId, 10).length, 1);
});

test('pop3: a litigation hold: a deleted message is kept until the hold is lifted', async () => {
  const { world, client, uids } = await story();
  const { settings, deletedItems } = world.store;
  await settings.set(world.mailboxId, { isOnHold: true });
  await client.say('DELE 2', 'QUIT');
  for (const _ of [1, 2]) await deletedItems.timePassed(100 * DAY_MS);
  assert.deepEqual([uids(), await deletedItems.purgeExpired()], [[1, 3], 0]);
  await settings.set(world.mailboxId, { isOnHold: false });
  assert.equal(await deletedItems.purgeExpired(), 1);
});

test('pop3: the client hangs up, or falls silent, before QUIT: nothing is deleted', async () => {
  const { world, client, login, uids } = await story();
  await client.say('DELE 1');
  client.hangUp();
  const hasty = await login();
  const unheard = hasty.say('RETR 1', 'DELE 1', 'QUIT');
  hasty.hangUp();
  await unheard;
  const silent = await login();
  await silent.say('DELE 2');
  world.clock.advance(pop3Limits.inactivityMs);
  await nextTurn();
  assert.deepEqual([silent.heard(), silent.isClosed], ['-ERR [SYS/TEMP] Disconnected for inactivity\n', true]);
  assert.deepEqual(uids(), [1, 2, 3]);
});

test('pop3: the client says QUIT and does not wait for the answer: its messages are deleted', async () => {
  const { client, uids } = await story();
  await client.say('DELE 1');
  const quit = client.say('QUIT');
  client.hangUp();
  await quit;
  assert.deepEqual(uids(), [2, 3]);
});

test('pop3: others change the inbox meanwhile: numbers stay, and QUIT removes only what was marked here', async () => {
  const { client, add, expunge, imap, uids } = await story();
  await expunge(1);
  await add(mail('four'));
  await imap.say('d SELECT INBOX', 'e UID STORE 3 +FLAGS \\Deleted');
  assert.equal(await client.say('STAT', 'LIST'), '+OK 2 46\n+OK The list follows\n2 21\n3 25\n.\n');
  assert.equal(await client.say('RETR 1', 'RETR 4'), '-ERR No such message\n'.repeat(2));
  await client.say('DELE 2', 'QUIT');
  assert.deepEqual(uids(), [3, 4]);
});

test('pop3: takeovers: numbers, ids and marks go on, and a QUIT that was done is answered', async () => {
  const { client, add, expunge, uids } = await story(['one', 'two', 'three', 'four'].map(mail));
  const id = await client.say('UIDL 4');
  await client.say('DELE 3');
  await expunge(1);
  await add(mail('five'));
  assert.equal(await client.takeover(), '');
  await client.feed(Buffer.from('UI'));
  assert.equal(await client.takeover('DL 4', 'DELE 2'), `${id}+OK Marked for deletion at QUIT\n`);
  assert.equal(await client.say('LIST'), '+OK The list follows\n4 23\n.\n');
  assert.match(await client.say('CAPA'), /SASL PLAIN\n/);
  assert.equal(await client.takeover('QUIT'), '+OK Goodbye\n');
  assert.deepEqual([uids(), client.isClosed], [[4, 5], true]);
});

test('pop3: after a takeover the numbers cannot be found again: the session ends, and nothing is deleted', async () => {
  const { client, add, expunge, uids } = await story([mail('one')]);
  await client.say('DELE 1');
  for (const uid of [2, 3]) {
    await add(mail('short-lived'));
    await expunge(uid);
  }
  assert.equal(await client.takeover(), '-ERR [SYS/TEMP] The inbox has changed, log in again\n');
  assert.deepEqual([uids(), client.isClosed, client.isAtRest], [[1], true, false]);
});

test('pop3: more scattered marks than go with an answer: nobody can go on, and QUIT still removes them all', async () => {
  const runs = pop3Limits.toldRuns + 1;
  const { client, uids } = await story(Array.from({ length: 2 * runs }, () => mail('one')));
  await client.say(...Array.from({ length: runs - 1 }, (_, index) => `DELE ${2 * index + 1}`));
  assert.equal(await client.takeover(), '');
  await client.say(`DELE ${2 * runs}`);
  assert.equal(client.isAtRest, false);
  assert.equal((await client.say('LIST')).split('\n').length, runs + 3);
  await client.say('QUIT');
  assert.equal(uids().length, runs);
});

test('pop3: the removal is not committed yet: QUIT is not answered', async () => {
  const { world, client } = await story(undefined, false);
  await client.say('DELE 1');
  const quit = client.say('QUIT');
  for (let turns = 0; turns < 5; turns++) await nextTurn();
  assert.deepEqual([client.heard(), client.isClosed], ['', false]);
  world.journal.commit();
  assert.equal(await quit, '+OK Goodbye\n');
});

test('pop3: a large message and a client that does not read: one piece waits, and then all of it comes', async () => {
  const text = `Subject: large\r\n\r\n${'.a line with a dot\r\n'.repeat(100_000)}`;
  const { client } = await story([text]);
  const { promise, resolve } = Promise.withResolvers<void>();
  client.room = promise;
  const answered = client.feed(Buffer.from('RETR 1\r\n'));
  for (let turns = 0; turns < 20; turns++) await nextTurn();
  const first = client.heardBytes();
  assert.ok(first.length > 0 && first.length < 2 * pop3Limits.bodyPieceBytes, `${first.length} bytes`);
  assert.equal(client.isAtRest, false);
  resolve();
  await answered;
  const whole = Buffer.concat([first, client.heardBytes()]).toString();
  assert.ok(whole === `+OK ${text.length} octets\r\n${text.replaceAll('\n.', '\n..')}.\r\n`);
});

test('pop3: a message is damaged on the disk: an error in place of its bytes, and the session goes on', async () => {
  const { world, client } = await story([mail('one'), `Subject: large\r\n\r\n${'line\r\n'.repeat(100_000)}end\r\n`]);
  const read = world.packs.read.bind(world.packs);
  world.packs.read = (...place) =>
    Buffer.from(
      read(...place)
        .toString('latin1')
        .replace(/one|end/, '???'),
      'latin1',
    );
  world.forgetBodies();
  const damaged = '-ERR [SYS/TEMP] The message is damaged on this copy\n';
  assert.equal(await client.say('RETR 1', 'RETR 2', 'NOOP'), `${damaged}${damaged}+OK Still here\n`);
});

test('pop3: nonsense: refused, and the end after too much of it or a line that is too long', async () => {
  const { client, login, uids } = await story();
  const wrong = ['', 'RETR', 'RETR -1', 'RETR 1 2', 'TOP 1', 'DELE x', 'QUIT 1', 'USER jo', 'STLS', 'RETR/1'];
  assert.equal(await client.say(...wrong), '-ERR Unknown command, or wrong arguments\n'.repeat(wrong.length));
  const more = Array.from({ length: dialogueLimits.badCommands }, () => 'LAST');
  assert.match(await client.say('DELE 1', ...more, 'QUIT'), /Too many bad commands\n$/);
  assert.match(await (await login()).say('DELE 1', 'x'.repeat(pop3Limits.lineBytes), 'QUIT'), /too long\n$/);
  assert.deepEqual(uids(), [1, 2, 3]);
});

test('pop3: fuzzed commands, cut anywhere, with a takeover: the same answers as whole, and no mistake of ours', async () => {
  const { login, uids } = await story();
  const word = fc.constantFrom('STAT', 'LIST', 'UIDL', 'RETR', 'TOP', 'DELE', 'RSET', 'NOOP', 'CAPA', 'dele', '\0');
  const argument = fc.oneof(
    { weight: 5, arbitrary: fc.nat(4).map(String) },
    fc.string({ unit: 'binary', maxLength: 4 }),
  );
  const line = fc.tuple(word, fc.array(argument, { maxLength: 2 })).map(([name, rest]) => [name, ...rest].join(' '));
  const visits = fc.property(fc.array(line, { maxLength: 12 }), fc.array(fc.nat()), async (lines, places) => {
    const [whole, cut] = [await login(), await login()];
    let heard = '';
    for (const piece of cutAt(Buffer.from(lines.map((each) => `${each}\r\n`).join('')), places)) {
      await cut.feed(piece);
      heard += cut.heard() + (await cut.takeover());
    }
    assert.equal(heard, await whole.say(...lines));
    assert.deepEqual([...whole.errors, ...cut.errors], []);
    for (const client of [whole, cut]) client.hangUp();
  });
  await fc.assert(visits, { numRuns: 100 });
  assert.deepEqual(uids(), [1, 2, 3]);
});

test('pop3: a delegate who may only read: gets the message, and DELE is refused', async () => {
  const { world, uids } = await story();
  const client = await DialogueClient.login(Object.assign(world, { isDelegate: true, isReadOnly: true }), pop3Sessions);
  assert.match(await client.say('RETR 1', 'DELE 1', 'QUIT'), /^\+OK 21 .*\n-ERR \[SYS\/PERM\] .*\n\+OK /s);
  assert.deepEqual([uids(), client.errors], [[1, 2, 3], []]);
});
