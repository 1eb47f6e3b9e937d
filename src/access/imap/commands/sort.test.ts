/** SORT and THREAD in a session. Their order is held against Dovecot's in tests/peers/sort-and-thread.test.ts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SessionScheduler } from '../../../mailbox/account/session-scheduler.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

const mail = (...fields: string[]): string => literal(`${fields.join('\r\n')}\r\n\r\ntext\r\n`);
const firstLine = async (client: Client, command: string) => (await client.say(`a ${command}`)).split('\n')[0];

async function withMail(messages: readonly string[]) {
  const world = await makeWorld();
  const client = new Client(world);
  for (let at = 0; at < messages.length; at += 1_000)
    await client.say(`a APPEND INBOX ${messages.slice(at, at + 1_000).join(' ')}`);
  await client.say('a SELECT INBOX');
  return { world, client };
}

const withSubjects = (...subjects: string[]) => withMail(subjects.map((subject) => mail(`Subject: ${subject}`)));

test('SORT: a second session, after new mail: only the new message is read', async (t) => {
  const { world, client } = await withSubjects('c', 'Re: a', 'e');
  assert.equal(await firstLine(client, 'SORT (SUBJECT) UTF-8 ALL'), '* SORT 2 1 3');
  const other = new Client(world);
  await other.say(`a APPEND INBOX ${mail('Subject: b')}`, 'a SELECT INBOX');
  const { mock } = t.mock.method(world.store, 'keptStructure');
  assert.equal(await firstLine(other, 'SORT (SUBJECT) UTF-8 ALL'), '* SORT 2 4 1 3');
  assert.equal(await firstLine(client, 'SORT (REVERSE SUBJECT SUBJECT) UTF-8 ALL'), '* SORT 3 1 2');
  assert.equal(mock.callCount(), 1);
});

test('SORT and THREAD: somebody has removed a message: it is left out, and only the UID forms tell of it', async () => {
  const { world, client } = await withSubjects('c', 'a', 'b');
  await new Client(world).say('a SELECT INBOX', 'a STORE 1 +FLAGS (\\Deleted)', 'a EXPUNGE');
  assert.equal(await client.say('a SORT (REVERSE SUBJECT) UTF-8 ALL'), '* SORT 3 2\na OK SORT completed\n');
  assert.equal(await client.say('a THREAD REFERENCES UTF-8 ALL'), '* THREAD (2)(3)\na OK THREAD completed\n');
  assert.match(await client.say('a UID THREAD ORDEREDSUBJECT UTF-8 ALL'), /^\* THREAD \(2\)\(3\)\n\* 1 EXPUNGE\n/);
  assert.equal(await firstLine(client, 'SORT (REVERSE SUBJECT) UTF-8 ALL'), '* SORT 2 1');
});

test('SORT and THREAD: a message is removed while they read the keys: the others are in order', async (t) => {
  for (const [command, wanted] of [
    ['UID SORT (SUBJECT)', /^\* SORT( 4)? 2 3 1\n/],
    ['UID THREAD REFERENCES', /^\* THREAD (\(4\))?\(1\)\(2\)\(3\)\n/],
  ] as const) {
    const { world, client } = await withSubjects('c', 'a', 'b', 'd');
    await client.say('a STORE 4 +FLAGS (\\Deleted)');
    const sorter = new Client(world, { sliceMs: 0 });
    await sorter.say('a SELECT INBOX');
    const { mock } = t.mock.method(world.store, 'keptStructure');
    const response = sorter.say(`a ${command} UTF-8 ALL`);
    while (mock.callCount() === 0) await nextTurn();
    await client.say('a EXPUNGE');
    assert.match(await response, wanted);
  }
});

test('SORT: with RETURN: ranges only where numbers ascend, and the ends are those of the order', async () => {
  const { client } = await withSubjects('d', 'e', 'f', 'c', 'b');
  const sort = (options: string) => firstLine(client, `UID SORT RETURN (${options}) (SUBJECT) UTF-8 ALL`);
  assert.equal(await sort(''), '* ESEARCH (TAG "a") UID ALL 5,4,1:3');
  assert.equal(await sort('SAVE MIN MAX'), '* ESEARCH (TAG "a") UID MIN 5 MAX 3');
  assert.equal(await firstLine(client, 'SORT (REVERSE SUBJECT) UTF-8 $'), '* SORT 3 5');
  assert.equal(
    await firstLine(client, 'SORT RETURN (MIN COUNT SAVE) (SIZE) UTF-8 DRAFT'),
    '* ESEARCH (TAG "a") COUNT 0',
  );
  assert.match(await client.say('a SORT (SUBJECT) UTF-8 MODSEQ 1'), /^\* SORT 5 4 1 2 3 \(MODSEQ \d+\)$/m);
});

test('SORT and THREAD: wrong arguments: are refused', async () => {
  const { client } = await withSubjects('a');
  const bad = [
    '() UTF-8 ALL',
    '(REVERSE) UTF-8 ALL',
    '(COLOUR) UTF-8 ALL',
    '(DATE) UTF-8',
    'RETURN (UPDATE) (DATE) UTF-8 ALL',
  ];
  for (const rest of bad) assert.match(await client.say(`a SORT ${rest}`), /^a BAD/, rest);
  assert.match(await client.say('a THREAD REFS UTF-8 ALL'), /^a BAD/);
  for (const command of ['SORT (DATE)', 'THREAD REFERENCES'])
    assert.match(await client.say(`a ${command} NONE ALL`), /^a NO \[BADCHARSET/);
});

test('THREAD: branches, a parent that is not there, and a loop: as RFC 5256 4 prints them', async () => {
  const parents = [0, 1, 2, 2, 4, 99, 99, 9, 8];
  const { client } = await withMail(
    parents.map((parent, at) => mail(`Message-ID: <${at + 1}@x>`, `In-Reply-To: <${parent}@x>`)),
  );
  assert.equal(await firstLine(client, 'THREAD REFERENCES UTF-8 ALL'), '* THREAD (1 2 (3)(4 5))((6)(7))(9 8)');
  assert.equal(await firstLine(client, 'THREAD ORDEREDSUBJECT UTF-8 1:3'), '* THREAD (1 (2)(3))');
  assert.equal(await firstLine(client, 'THREAD REFERENCES UTF-8 DRAFT'), '* THREAD');
});

test('THREAD: a deep thread in two sessions of a person: is read once, and somebody else is served meanwhile', async (t) => {
  const numbers = Array.from({ length: 5_000 }, (_, at) => at + 1);
  const { world } = await withMail(
    numbers.map((each) => mail(`Message-ID: <${each}@x>`, `References: <${each - 1}@x>`)),
  );
  const turns = new SessionScheduler({ clock: world.clock, sliceMs: 0, yieldTurn: nextTurn });
  const { id: mailboxId } = await world.store.createMailbox({
    address: 'bo@example.org',
    displayName: '',
    credential: null,
  });
  const other = new Client(world, { turns, mailboxId });
  await other.say(`a APPEND INBOX ${mail('Subject: a')}`);
  const own = [new Client(world, { turns }), new Client(world, { turns })];
  for (const client of [other, ...own]) await client.say('a SELECT INBOX');
  const { mock } = t.mock.method(world.store.stored, 'uncheckedHeader');
  const responses = Promise.all(own.map((client) => firstLine(client, 'THREAD REFERENCES UTF-8 ALL')));
  while (mock.callCount() === 0) await nextTurn();
  assert.equal(await firstLine(other, 'SORT (SUBJECT) UTF-8 ALL'), '* SORT 1');
  assert.ok(mock.callCount() < 100, `behind ${mock.callCount()} headers`);
  assert.deepEqual(
    await responses,
    own.map(() => `* THREAD (${numbers.join(' ')})`),
  );
  assert.equal(mock.callCount(), numbers.length);
});
