import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { IMPORTED_IDS } from '../../store/limits.ts';
import { newMessage } from '../../store/testing/store-world.ts';
import { pop3Sessions } from '../pop3/pop3-session.ts';
import { DialogueClient } from '../testing/dialogue-client.ts';
import { Client, makeWorld } from './testing/imap-world.ts';

const OLD = { uidValidity: 77, uidNext: 10, highestModseq: 0 };

async function story(old = OLD) {
  const world = await makeWorld();
  const { store, mailboxId } = world;
  const importInto = async (name: string): Promise<void> => {
    const { id } = present(store.folderByName(mailboxId, name), 'The folder is there');
    const messages = [4, 9].map((uid) => ({
      ...newMessage('old'),
      ids: { uid, uidKind: 'old' as const, uidl: `old-${uid}` },
    }));
    await store.imported.begin(id, old);
    await store.imported.append(id, messages);
    await store.imported.finish(id, { ...old, lastUid: 9, displaced: [] });
  };
  return { world, importInto };
}

test('imported folder: a client comes with a lower or a higher MODSEQ of the old server: it is told everything', async () => {
  const { world, importInto } = await story();
  await importInto('INBOX');
  const client = new Client(world);
  await client.say('a ENABLE QRESYNC');
  for (const modseq of [12, 2 ** 50]) {
    const everything = /VANISHED \(EARLIER\) 1:3,5:8\n.*UID 4 .*\n.*UID 9 /;
    assert.match(await client.say(`b SELECT INBOX (QRESYNC (77 ${modseq}))`), everything);
    assert.match(await client.say(`c UID FETCH 1:9 FLAGS (CHANGEDSINCE ${modseq} VANISHED)`), everything);
    assert.match(await client.say(`d UID SEARCH MODSEQ ${modseq + 1}`), /SEARCH 4 9 /);
  }
  const highest = Number(/HIGHESTMODSEQ (\d+)/.exec(await client.say('e SELECT INBOX'))?.[1]);
  assert.doesNotMatch(await client.say(`f UID FETCH 1:9 FLAGS (CHANGEDSINCE ${highest})`), /UID 4/);
  assert.match(await client.say(`g UID SEARCH MODSEQ ${highest + 1}`), /SEARCH\n/);
});

test('imported folder: UIDs above 2^31: are fetched, searched, sorted and removed like any others', async () => {
  const { world } = await story();
  const { store } = world;
  const { id } = present(store.folderByName(world.mailboxId, 'INBOX'), 'There is an inbox');
  const high = IMPORTED_IDS.maxUidNext - 1;
  const messages = [4, high].map((uid) => ({
    ...newMessage(`m${uid}`),
    ids: { uid, uidKind: 'old' as const, uidl: null },
  }));
  await store.imported.append(id, messages);
  const client = new Client(world);
  await client.say('a SELECT INBOX');
  assert.match(await client.say('b UID FETCH 5:* FLAGS'), new RegExp(`^\\* 2 FETCH \\(UID ${high} `));
  assert.match(await client.say(`c UID SEARCH SUBJECT m${high}`), new RegExp(`SEARCH ${high}\n`));
  assert.match(await client.say('d UID SORT (REVERSE SIZE) UTF-8 ALL'), new RegExp(`SORT ${high} 4\n`));
  assert.match(await client.say('e UID MOVE 1:* Trash'), new RegExp(`COPYUID \\d+ 4,${high} 1:2`));
});

test('imported folder: a session has it selected when its UIDVALIDITY changes: the session ends', async () => {
  const { world, importInto } = await story();
  const client = new Client(world);
  await client.say('a SELECT INBOX');
  await importInto('INBOX');
  assert.match((await client.settle()) + (await client.say('b NOOP')), /\* BYE/);
});

test('imported folder: a session that has it open may select it again', async () => {
  for (const verb of ['SELECT', 'examine']) {
    const { world, importInto } = await story();
    const client = new Client(world);
    await client.say('a SELECT INBOX');
    await importInto('INBOX');
    assert.match(await client.say(`b ${verb} INBOX`, 'c NOOP'), /UIDVALIDITY 77\b.*c OK/s);
  }
});

test('imported folder: two share a UIDVALIDITY: their MAILBOXIDs differ, and POP3 has the old ids beside new ones', async () => {
  const { world, importInto } = await story();
  const inbox = present(world.store.folderByName(world.mailboxId, 'INBOX'), 'There is an inbox');
  for (const name of ['INBOX', 'Sent']) await importInto(name);
  const said = await new Client(world).say('a STATUS INBOX (MAILBOXID)', 'b STATUS Sent (MAILBOXID)');
  assert.equal(new Set(said.match(/MAILBOXID \(\S+\)/g)).size, 2);
  await world.store.append(inbox.id, [newMessage('new')]);
  const pop3 = await DialogueClient.login(world, pop3Sessions);
  const own = `0000000a${inbox.uidValidity.toString(16).padStart(8, '0')}`;
  assert.equal(await pop3.say('UIDL'), `+OK The list follows\n1 old-4\n2 old-9\n3 ${own}\n.\n`);
});

test('imported folder: one of two that share a UIDVALIDITY is renamed: it keeps its MAILBOXID', async () => {
  const { world, importInto } = await story();
  for (const name of ['INBOX', 'Sent']) await importInto(name);
  const client = new Client(world);
  const [id = ''] = /MAILBOXID \(\S+?\)/.exec(await client.say('a STATUS Sent (MAILBOXID)')) ?? assert.fail();
  const said = await client.say('b RENAME Sent Out', 'c STATUS Out (MAILBOXID UIDVALIDITY)');
  assert.ok(said.includes(id), said);
  assert.doesNotMatch(said, /UIDVALIDITY 77\b/);
});

test('imported folder: the highest UIDVALIDITY: every response shows it', async () => {
  const { world, importInto } = await story({ ...OLD, uidValidity: 4_294_967_295 });
  await importInto('Sent');
  const client = new Client(world);
  await client.say('a ENABLE QRESYNC');
  const expected = {
    'STATUS Sent (UIDVALIDITY)': /UIDVALIDITY 4294967295/,
    'LIST "" Sent RETURN (STATUS (UIDVALIDITY))': /UIDVALIDITY 4294967295/,
    'NOTIFY SET STATUS (mailboxes Sent (MessageNew MessageExpunge))': /UIDVALIDITY 4294967295/,
    'SELECT Sent (QRESYNC (4294967295 12))': /UIDVALIDITY 4294967295.*VANISHED \(EARLIER\) 1:3/s,
    'UID COPY 4 Sent': /COPYUID 4294967295 4 10/,
    'APPEND Sent {4+}\r\na: b': /APPENDUID 4294967295 11/,
  };
  for (const [command, response] of Object.entries(expected)) assert.match(await client.say(`b ${command}`), response);
});
