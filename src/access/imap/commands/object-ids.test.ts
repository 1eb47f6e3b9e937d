/** OBJECTID (RFC 8474). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReportedResumeState } from '../resume-state.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

const idsIn = (text: string, name: string): string[] =>
  [...text.matchAll(new RegExp(`${name} \\(([\\w-]+)\\)`, 'g'))].map(([, id]) => id ?? '');

test('OBJECTID: CAPABILITY: announces it', async () => {
  assert.match(await new Client(await makeWorld()).say('a CAPABILITY'), / OBJECTID\n/);
});

test('OBJECTID: a folder: keeps its id when it is renamed, and another one of its name has another', async () => {
  const client = new Client(await makeWorld());
  const lines = ['a CREATE One', 'b RENAME One Two', 'c SELECT Two', 'd STATUS Two (MAILBOXID)', 'e CREATE One'];
  const [created, selected, status, again] = idsIn(await client.say(...lines), 'MAILBOXID');
  assert.deepEqual([selected, status], [created, created]);
  assert.match(again ?? '', /^F/);
  assert.notEqual(again, created);
});

test('OBJECTID: RENAME of the inbox: the new folder has an id of its own', async () => {
  const client = new Client(await makeWorld());
  const lines = ['a RENAME INBOX Old', 'b STATUS INBOX (MAILBOXID)', 'c STATUS Old (MAILBOXID)'];
  assert.equal(new Set(idsIn(await client.say(...lines), 'MAILBOXID')).size, 2);
});

test('OBJECTID: messages: keep their ids when they are copied and moved, and are found by them', async () => {
  const client = new Client(await makeWorld());
  for (const header of ['Message-ID: <a@x>', 'Message-ID: <b@x>\r\nIn-Reply-To: <a@x>', 'Message-ID: <c@x>'])
    await client.say(`a APPEND INBOX ${literal(`${header}\r\n\r\nText\r\n`)}`);
  const fetched = await client.say('b SELECT INBOX', 'c FETCH 1:3 (EMAILID THREADID)');
  const [emails, threads] = [idsIn(fetched, 'EMAILID'), idsIn(fetched, 'THREADID')];
  assert.deepEqual([new Set(emails).size, threads.map((id) => threads.indexOf(id))], [3, [0, 0, 2]]);
  assert.match(await client.say(`d SEARCH THREADID ${threads[0]}`), /^\* SEARCH 1 2\n/);
  assert.match(await client.say(`e SEARCH NOT EMAILID ${emails[1]}`), /^\* SEARCH 1 3\n/);
  assert.match(await client.say('f SEARCH EMAILID a.b'), /^f BAD /);
  await client.say('g COPY 1 Trash', 'h MOVE 2:3 Trash', 'i SELECT Trash');
  assert.deepEqual(idsIn(await client.say('j FETCH 1:* EMAILID'), 'EMAILID'), emails);
});

test('OBJECTID: a CREATE was done by a copy that died: the next one answers with the same id', async () => {
  const world = await makeWorld();
  const told: ReportedResumeState[] = [];
  const options = { connectionId: Buffer.alloc(16, 9), onRest: (state: ReportedResumeState) => told.push(state) };
  const first = new Client(world, options);
  await first.session.start('login');
  const [known, line] = [told.at(-1) as ReportedResumeState, 'a CREATE One'];
  const created = idsIn(await first.say(line), 'MAILBOXID');
  first.session.disconnected();
  const second = new Client(world, options);
  await second.session.resume(known, { repeatedBytes: line.length + 2, invited: 0 });
  assert.deepEqual([idsIn(await second.say(line), 'MAILBOXID'), created.length], [created, 1]);
});

test('OBJECTID: a reply names only its parent: FETCH and SEARCH each put it into the thread of the first message', async () => {
  const world = await makeWorld();
  const client = new Client(world);
  const append = (id: string, parent: string) =>
    client.say(`a APPEND INBOX ${literal(`Message-ID: <${id}@x>\r\nIn-Reply-To: <${parent}@x>\r\n\r\nText\r\n`)}`);
  await append('b', 'a');
  await append('c', 'b');
  const [first, second] = idsIn(await client.say('b SELECT INBOX', 'c FETCH 1:2 THREADID'), 'THREADID');
  assert.equal(second, first);
  await append('d', 'c');
  assert.match(await client.say(`d SEARCH THREADID ${first}`), /^\* SEARCH 1 2 3\n/);
});
