/** NOTIFY (RFC 5465). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { notifyLimits } from '../../limits.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';
import { LastingClient } from '../testing/lasting-client.ts';

const MESSAGES = '(MessageNew MessageExpunge FlagChange)';
const APPEND = (name: string): string => `APPEND ${name} ${literal('Subject: hi\r\n\r\nx')}`;
const short = (heard: string): string => heard.replace(/ UIDVALIDITY \d+|^\* \d+ RECENT\n|(?<=MODSEQ) \d+/gm, '');

/** `after`: what the client hears by itself when another session of the same person has done that. */
async function story(...first: string[]) {
  const world = await makeWorld();
  const [client, other] = [new LastingClient(world), new Client(world)];
  const does = async (...lines: string[]): Promise<void> => {
    assert.doesNotMatch(await other.say(...lines.map((line) => `o ${line}`)), /^o (NO|BAD)/m);
  };
  await does(APPEND('INBOX'), 'SELECT INBOX');
  const said = short(await client.say(...first.map((line) => `a ${line}`)));
  const after = async (...lines: string[]): Promise<string> => {
    await does(...lines);
    return short(await client.settle());
  };
  return { world, client, said, does, after };
}

test('NOTIFY: the selected folder: news come between commands, with what was asked for of the messages of others', async () => {
  const { client, after } = await story(
    'SELECT INBOX',
    'NOTIFY SET (SELECTED (MessageNew (BODY.PEEK[HEADER.FIELDS ("Subject")]) MessageExpunge FlagChange))',
  );
  const fetched = (uid: number) => `* 2 FETCH (UID ${uid} BODY[HEADER.FIELDS (Subject)] {15}\nSubject: hi\n\n)\n`;
  assert.equal(await after(APPEND('INBOX')), `* 2 EXISTS\n${fetched(2)}`);
  assert.equal(await after('STORE 1 +FLAGS (\\Deleted)'), '* 1 FETCH (UID 1 FLAGS (\\Deleted))\n');
  assert.equal(await after('EXPUNGE'), '* 1 EXPUNGE\n');
  await client.takeover();
  assert.equal(await after(APPEND('INBOX')), `* 2 EXISTS\n${fetched(3)}`);
  assert.doesNotMatch(await client.say(`b ${APPEND('INBOX')}`, 'c COPY 1 INBOX'), /FETCH/);
});

test('NOTIFY: SELECTED-DELAYED without FlagChange: an expunge waits for NOOP or IDLE, and flags are not told', async () => {
  const { client, after } = await story('SELECT INBOX', 'NOTIFY SET (SELECTED-DELAYED (MessageNew MessageExpunge))');
  assert.equal(await after(APPEND('INBOX'), 'STORE 1:2 +FLAGS (\\Deleted)', 'UID EXPUNGE 1'), '* 2 EXISTS\n');
  assert.equal(await client.takeover(), '');
  assert.equal(await client.say('b IDLE'), '* 1 EXPUNGE\n+ Idling\n');
  assert.equal(await after('EXPUNGE'), '* 1 EXPUNGE\n');
});

test('NOTIFY: NONE: the folder stays as it was, until the client changes it or asks again', async () => {
  const { client, after } = await story('SELECT INBOX', 'NOTIFY NONE');
  assert.equal(await after(APPEND('INBOX')), '');
  await client.takeover();
  assert.equal(await client.say('b NOOP'), 'b OK NOOP completed\n');
  assert.match(await client.say('c MOVE 1 Trash'), /\n\* 1 EXPUNGE\n\* 1 EXISTS\n/);
  await after(APPEND('INBOX'));
  assert.match(await client.say(`d NOTIFY SET (SELECTED ${MESSAGES})`), /^\* 2 EXISTS\n/);
});

test('NOTIFY: other folders: STATUS at first and at each change that shows, not of the selected one nor of one left out', async () => {
  const { client, said, after } = await story(
    'SELECT Drafts',
    `NOTIFY SET STATUS (SUBSCRIBED ${MESSAGES}) (MAILBOXES (Junk Archive Trash) NONE)`,
  );
  const first =
    '* STATUS INBOX (MESSAGES 1 UIDNEXT 2 UNSEEN 1 HIGHESTMODSEQ)\n* STATUS Sent (MESSAGES 0 UIDNEXT 1 UNSEEN 0 HIGHESTMODSEQ)\n';
  assert.ok(said.endsWith(`completed\n${first}a OK NOTIFY completed\n`), said);
  assert.equal(
    await after(APPEND('Drafts'), APPEND('Junk'), 'CREATE New', APPEND('New'), 'STORE 1 +FLAGS (\\Draft)'),
    '',
  );
  assert.equal(await after('SUBSCRIBE New'), '* STATUS New (MESSAGES 1 UIDNEXT 2 UNSEEN 1)\n');
  assert.equal(await after('STORE 1 +FLAGS (\\Seen)'), '* STATUS INBOX (MESSAGES 1 UIDNEXT 2 UNSEEN 0)\n');
  await client.say('b ENABLE CONDSTORE');
  assert.equal(
    await after('STORE 1 +FLAGS (\\Deleted)'),
    '* STATUS INBOX (MESSAGES 1 UIDNEXT 2 UNSEEN 0 HIGHESTMODSEQ)\n',
  );
  assert.equal(await after('EXPUNGE'), '* STATUS INBOX (MESSAGES 0 UIDNEXT 2 UNSEEN 0 HIGHESTMODSEQ)\n');
});

test('NOTIFY: names, subscriptions and metadata: LIST and METADATA for what is watched', async () => {
  const { after } = await story(
    'CREATE A',
    'NOTIFY SET (SUBTREE (A B) (MailboxName SubscriptionChange MailboxMetadataChange ServerMetadataChange))',
  );
  assert.equal(await after('CREATE A/x'), '* LIST (\\HasNoChildren) "/" A/x\n* LIST (\\HasChildren) "/" A\n');
  assert.equal(await after('RENAME A B'), '* LIST (\\HasChildren) "/" B ("OLDNAME" (A))\n');
  assert.equal(await after('SUBSCRIBE B/x'), '* LIST (\\HasNoChildren \\Subscribed) "/" B/x\n');
  assert.equal(await after('UNSUBSCRIBE B/x'), '* LIST (\\HasNoChildren) "/" B/x\n');
  for (const value of ['"1"', '"2"', 'NIL'])
    assert.equal(await after(`SETMETADATA B (/shared/comment ${value})`), '* METADATA B /shared/comment\n');
  assert.equal(await after('SETMETADATA "" (/private/x "1")'), '* METADATA "" /private/x\n');
  assert.equal(
    await after('DELETE B/x'),
    '* LIST (\\NonExistent \\HasNoChildren) "/" B/x\n* LIST (\\HasNoChildren) "/" B\n',
  );
  assert.equal(await after('CREATE AB', 'SUBSCRIBE AB', 'SETMETADATA AB (/shared/comment "1")'), '');
});

test("NOTIFY: another one's folder: comes and goes with the right to list, and is told of only with the right to read", async () => {
  const { world, does } = await story();
  const { id } = await world.store.createMailbox({ address: 'ann@example.org', displayName: '', credential: null });
  const ann = new Client(world, { mailboxId: id });
  const name = '"Other Users/jo@example.org/Sent"';
  await ann.say(`a NOTIFY SET (MAILBOXES ${name} (MessageNew MessageExpunge MailboxName))`);
  const after = (...lines: string[]) => does(...lines).then(async () => short(await ann.settle()));
  assert.equal(await after(APPEND('Sent')), '');
  assert.equal(
    await after('SETACL Sent anyone l', APPEND('Sent')),
    `* LIST (\\NoAccess \\HasNoChildren) "/" ${name}\n`,
  );
  assert.equal(
    await after('SETACL Sent ann@example.org r'),
    `* LIST (\\HasNoChildren) "/" ${name}\n* STATUS ${name} (MESSAGES 2 UIDNEXT 3)\n`,
  );
  assert.equal(
    await after('DELETEACL Sent anyone', APPEND('Sent')),
    `* LIST (\\NonExistent \\HasNoChildren) "/" ${name}\n`,
  );
});

test('NOTIFY: a takeover: mail that came meanwhile is told; a change of names ends in NOTIFICATIONOVERFLOW', async () => {
  const { client, does, after } = await story(
    'NOTIFY SET (MAILBOXES (Sent Trash New) (MessageNew MessageExpunge MailboxName))',
  );
  await after(APPEND('Trash'), 'CREATE Unwatched');
  assert.equal(short(await client.takeover(() => does(APPEND('Sent')))), '* STATUS Sent (MESSAGES 1 UIDNEXT 2)\n');
  assert.equal(await client.takeover(), '');
  assert.equal(await after(APPEND('Trash')), '* STATUS Trash (MESSAGES 2 UIDNEXT 3)\n');
  assert.match(await client.takeover(() => does('CREATE New')), /^\* OK \[NOTIFICATIONOVERFLOW\] .*\n$/);
  assert.equal(await after(APPEND('Trash')), '');
});

test('NOTIFY: news while a literal comes: wait for its command, also one that is refused', async () => {
  const { client, after } = await story(`NOTIFY SET (PERSONAL ${MESSAGES})`);
  await client.say('b APPEND Nowhere {1}');
  assert.equal(await after(APPEND('Sent')), '');
  assert.match((await client.say('x')) + (await client.settle()), /^b NO .*\n\* STATUS Sent /);
});

test('NOTIFY: what is not committed: is not told', async () => {
  const world = await makeWorld({ commitsAtOnce: false });
  const client = new Client(world);
  world.journal.commit();
  await client.say('a NOTIFY SET (PERSONAL (MailboxName))');
  await world.store.createFolder(world.mailboxId, 'New');
  assert.equal(await client.settle(), '');
  world.journal.commit();
  assert.match(await client.settle(), /^\* LIST .* New\n$/);
});

test('NOTIFY: wrong or too much: refused, and the wishes stay; too many folders later end them', async () => {
  const { world, client, after } = await story(`NOTIFY SET (MAILBOXES Sent ${MESSAGES})`);
  const wrong = [
    '',
    '(PERSONAL (MessageNew))',
    '(PERSONAL (FlagChange))',
    '(SELECTED (MailboxName))',
    '(PERSONAL ())',
    '(SUBTREE () NONE)',
  ];
  for (const groups of [
    ...wrong,
    '(SELECTED NONE) (SELECTED-DELAYED NONE)',
    '(PERSONAL (MessageNew (UID) MessageExpunge))',
  ])
    assert.match(await client.say(`b NOTIFY SET ${groups}`), /^b BAD /, groups);
  assert.match(
    await client.say('b NOTIFY SET (PERSONAL (AnnotationChange))'),
    /^b NO \[BADEVENT \(MessageNew .* ServerMetadataChange\)\]/,
  );
  assert.match(
    await client.say(`b NOTIFY SET (MAILBOXES (${'name '.repeat(2_000)}) NONE)`),
    /^b NO \[NOTIFICATIONOVERFLOW\]/,
  );
  assert.match(await after(APPEND('Sent')), /^\* STATUS Sent /);
  // Each level of a subscribed name is a name.
  for (let names = 0; names <= notifyLimits.folders; names += 20)
    await world.store.setSubscribed(world.mailboxId, `${names}${'/x'.repeat(19)}`, true);
  assert.match(await client.settle(), /^\* OK \[NOTIFICATIONOVERFLOW\]/);
  assert.match(await client.say(`c NOTIFY SET (PERSONAL ${MESSAGES})`), /^c NO \[NOTIFICATIONOVERFLOW\]/);
});

test('NOTIFY: any arguments: an answer of the grammar, and what was taken is taken again after a takeover', async () => {
  const { client } = await story('SELECT INBOX');
  const name = fc.constantFrom('INBOX', '"a \\" b"', literal('a\r\nb'), '"\xc3\xbc"', '""', '(a "b")');
  const filter = fc.oneof(
    fc.constantFrom('selected', 'personal', 'x'),
    name.map((each) => `subtree ${each}`),
  );
  const events = fc.constantFrom(
    'NONE',
    MESSAGES,
    '(MailboxName)',
    '(MessageNew (BINARY.PEEK[1]<0.5> FLAGS) MessageExpunge)',
    '(',
    'x)',
  );
  const property = fc.property(fc.array(fc.tuple(filter, events), { minLength: 1, maxLength: 3 }), async (groups) => {
    const heard = await client.say(`b NOTIFY SET ${groups.map((group) => `(${group.join(' ')})`).join(' ')}`);
    assert.match(heard, /^b (OK|BAD|NO \[BADEVENT)/m);
    assert.equal(await client.takeover(), '');
    assert.match(await client.say('c NOOP'), /^c OK /);
  });
  await fc.assert(property, { seed: 5465, numRuns: 200 });
});
