/** REPLACE (RFC 8508). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';
import { LastingClient } from '../testing/lasting-client.ts';

async function story() {
  const world = await makeWorld();
  const client = new LastingClient(world);
  await client.say(`a APPEND Drafts (\\Flagged) ${literal('old')} (\\Deleted) ${literal('other')}`, 'b SELECT Drafts');
  const textsIn = (name: string): string[] => {
    const rows = world.store.messages(world.store.folderByName(world.mailboxId, name)?.id ?? 0, 1, 99, 99);
    return rows.map(({ bodyId, flags }) => `${world.store.body(bodyId, 0, 5).toString()} ${flags}`);
  };
  return { world, client, textsIn };
}

test('REPLACE: a draft: that one goes, nothing is inherited, and APPENDUID comes before EXPUNGE', async () => {
  const { client, textsIn } = await story();
  const heard = await client.say(`c REPLACE 1 Drafts ${literal('new')}`);
  assert.match(heard, /^\* OK \[APPENDUID \d+ 3\].*\n\* 1 EXPUNGE\n\* 2 EXISTS\n.*RECENT\nc OK /);
  assert.match(
    await client.say(`d UID REPLACE 3 Sent (\\Seen) ${literal('large'.repeat(100_000))}`),
    /\n\* 2 EXPUNGE\nd OK /,
  );
  assert.deepEqual([textsIn('Drafts'), textsIn('Sent')], [['other 8'], ['large 1']]);
});

test('REPLACE: one half cannot be done: neither is', async () => {
  const { world, client, textsIn } = await story();
  await new Client(world).say('a SELECT Drafts', 'b EXPUNGE');
  const refused = async (line: string) => /^c (\w+ \S+)/m.exec(await client.say(`c ${line} ${literal('new')}`))?.[1];
  assert.equal(await refused('REPLACE 2 Drafts'), 'NO [EXPUNGEISSUED]');
  assert.equal(await refused('UID REPLACE 9 Drafts'), 'NO [NONEXISTENT]');
  assert.equal(await refused('REPLACE 1 Nowhere'), 'NO [TRYCREATE]');
  assert.match(
    `${await refused('REPLACE 1:2 Drafts')} ${await refused(`REPLACE 1 Drafts ${literal('x')}`)}`,
    /^BAD .* BAD /,
  );
  await client.say('d EXAMINE Drafts');
  assert.match((await refused('REPLACE 1 Drafts')) ?? '', /^NO /);
  assert.deepEqual(textsIn('Drafts'), ['old 4']);
});

test("REPLACE: in another one's folder: needs the rights to delete and to expunge", async () => {
  const { world, client, textsIn } = await story();
  const { id } = await world.store.createMailbox({ address: 'ann@example.org', displayName: '', credential: null });
  await client.say('c SETACL Drafts ann@example.org lrit');
  const lines = ['a SELECT "Other Users/jo@example.org/Drafts"', `b REPLACE 1 INBOX ${literal('new')}`];
  assert.match(await new Client(world, { mailboxId: id }).say(...lines), /^b NO \[NOPERM\]/m);
  assert.equal(textsIn('Drafts').length, 2);
});

test('REPLACE: a full mailbox: only the difference counts', async () => {
  const { world, client } = await story();
  await world.store.settings.setLimits(world.mailboxId, { storageBytes: 9, messages: 2 });
  assert.match(await client.say(`c REPLACE 1 Drafts ${literal('12345')}`), /^c NO \[OVERQUOTA\]/);
  assert.match(await client.say(`d REPLACE 1 Drafts ${literal('1234')}`), /^d OK /m);
});

test('REPLACE: done by a copy that died: the next one answers the same, and the message that now has the number stays', async () => {
  const { client, textsIn } = await story();
  await client.say('c NOTIFY SET (SELECTED (MessageNew MessageExpunge))');
  assert.match(
    await client.sayTwice(`d REPLACE 1 Drafts ${literal('new')}`),
    /^\* OK \[APPENDUID \d+ 3\].*\n\* 1 EXPUNGE\n\* 2 EXISTS\n/,
  );
  assert.deepEqual(textsIn('Drafts'), ['other 8', 'new 0']);
});
