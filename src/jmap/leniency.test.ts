/** Requests of real clients that RFC 8620 or RFC 8621 lets a server refuse (docs/reference/jmap-clients.md). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as v from 'valibot';
import { numberedMessage } from '../store/testing/email-model.ts';
import { CORE } from './core/method.ts';
import { envelopeSchema } from './submission/envelope.ts';
import { appendEmail, assertEmail, createEmail, getEmail, mailboxIdsOf } from './testing/emails.ts';
import { JmapWorld, type Json } from './testing/jmap-world.ts';

const start = async (t: test.TestContext) => (await JmapWorld.start(t)).addUser('jo@example.org');

test('Email/query: no limit: returns all ids, unless a later call has to take them', async (t) => {
  const jo = await start(t);
  await jo.store.append(
    jo.inbox.id,
    Array.from({ length: 510 }, (_, number) => numberedMessage(number)),
  );
  assert.equal((await jo.call('Email/query', { sort: [{ property: 'receivedAt' }] })).ids.length, 510);
  const found = { resultOf: 'query', name: 'Email/query', path: '/ids' };
  const { methodResponses } = await jo.request([
    ['Email/query', {}, 'query'],
    ['Email/get', { '#ids': found, properties: [] }, 'get'],
  ]);
  assert.deepEqual([methodResponses[0][1].limit, methodResponses[1][1].list.length], [500, 500]);
});

test("Email/query: stars, local times and aerc's sorts: mean what the user expects", async (t) => {
  const jo = await start(t);
  const quince = await appendEmail(jo, 'Subject: quince harvest\nCc: z@x.test\n\n2*3\n');
  const plum = await appendEmail(jo, 'Subject: plum\nCc: a@x.test\n\n23 quince*\n');
  const idsOf = async (args: object) => (await jo.call('Email/query', args)).ids;
  for (const text of ['quin* harv*', '*arves*', '2*3']) assert.deepEqual(await idsOf({ filter: { text } }), [quince]);
  assert.deepEqual(await idsOf({ filter: { text: '"quince*"' } }), [plum]);
  assert.deepEqual(await idsOf({ sort: [{ property: 'cc' }] }), [plum, quince]);
  await jo.call('Email/set', { update: { [plum]: { 'keywords/$seen': true } } });
  assert.deepEqual(await idsOf({ sort: [{ keyword: '$seen' }] }), [quince, plum]);
  const { id } = await createEmail(jo, { receivedAt: '2040-01-01T01:00:00+02:00' });
  const within = { after: '2039-12-31T18:00:00-05:00', before: '2039-12-31T23:00:01Z' };
  assert.deepEqual(await idsOf({ filter: within }), [id]);
});

test('Email/set: a list of mailboxes, and false for a keyword: move the email and clear the keyword', async (t) => {
  const jo = await start(t);
  const { id } = await createEmail(jo, { keywords: { $seen: true, $flagged: true, $draft: false } });
  const mailboxIds = mailboxIdsOf(jo, 'Archive');
  await jo.call('Email/set', { update: { [id]: { mailboxIds: Object.keys(mailboxIds), 'keywords/$seen': false } } });
  await assertEmail(jo, id, { mailboxIds, keywords: { $flagged: true } });
});

test('envelope: names in any letter case: are read, and a missing sender is still invalid', () => {
  const [one, other] = [{ email: 'a@x.test' }, { Email: 'b@x.test' }];
  assert.deepEqual(v.parse(envelopeSchema, { mailfrom: one, RCPTTO: [other] }), {
    mailFrom: { email: 'a@x.test', parameters: null },
    rcptTo: [{ email: 'b@x.test', parameters: null }],
  });
  assert.ok(!v.is(envelopeSchema, { rcptTo: [one] }));
});

test('header fields: structured ones as text: are read and written without encoding', async (t) => {
  const jo = await start(t);
  const fields = {
    'header:List-Unsubscribe:asText': `<https://x.test/?a=?b&${'c'.repeat(600)}>`,
    'header:To:asText': 'Kim <kim@x.test>',
    'header:Return-Path:asText': '<jo@example.org>',
  };
  const { id } = await createEmail(jo, { ...fields, 'header:Return-Path:asText': 'jo@example.org' });
  await assertEmail(jo, id, { ...fields, to: [{ name: 'Kim', email: 'kim@x.test' }] });
  assert.equal((await jo.call('Email/get', { ids: [id], properties: ['header:To:asDate'] })).type, 'invalidArguments');
});

test('header fields: long ASCII values: are folded, not encoded', async (t) => {
  const jo = await start(t);
  const autocrypt = `addr=jo@example.org; keydata=${'mQG+/'.repeat(500)}==`;
  const exact = { 'header:X-Token:asText': 't'.repeat(900), subject: `Why=? ${'s'.repeat(400)}` };
  const words = ' word'.repeat(400);
  const { id, blobId } = await createEmail(jo, {
    ...exact,
    'header:Autocrypt:asText': autocrypt,
    'header:X-Raw': words,
  });
  assert.match(String(await jo.download(blobId)), /^(?:(?!.*=\?utf)[ -~]{0,998}\r\n)+$/i);
  await assertEmail(jo, id, { ...exact, 'header:X-Raw:asText': words.trim() });
  const { 'header:Autocrypt': raw } = await getEmail(jo, id, { properties: ['header:Autocrypt'] });
  assert.equal(raw.replace(/\s/g, ''), autocrypt.replace(/\s/g, ''));
  const tooLong = { 'header:X-Token:asText': 't'.repeat(2_000) };
  await assertEmail(jo, (await createEmail(jo, tooLong)).id, tooLong);
});

test('Email/set: header fields beside a text in bodyValues: only the language counts', async (t) => {
  const jo = await start(t);
  const fields = { 'header:Accept-Language:asText': 'de, en', 'header:Content-Language:asText': 'de-DE' };
  const { id } = await createEmail(jo, { htmlBody: [{ partId: 'h' }], bodyValues: { h: { value: 'x', ...fields } } });
  assert.deepEqual((await getEmail(jo, id)).htmlBody[0].language, ['de-DE']);
});

test("Mailbox: Twake Mail's properties and roles: are served, and a role has one mailbox", async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const create = { a: { name: 'Outbox', namespace: null }, b: { name: 'Templates', role: 'Templates' } };
  const { a, b } = (await jo.call('Mailbox/set', { create })).created;
  const [junkId = ''] = Object.keys(mailboxIdsOf(jo, 'Junk'));
  const update = { [a.id]: { role: 'outbox' }, [junkId]: { role: 'outbox' }, [b.id]: { role: 'spam' } };
  assert.deepEqual(Object.keys((await jo.call('Mailbox/set', { update })).notUpdated), [junkId, b.id]);
  const { updated } = await jo.call('Mailbox/set', { update: { [junkId]: { role: null }, [b.id]: { role: 'spam' } } });
  assert.deepEqual([b.role, updated[b.id]], ['templates', { role: 'junk' }]);
  world.failOver();
  const { list } = await jo.call('Mailbox/get', { ids: [a.id], properties: ['role', 'namespace', 'rights'] });
  assert.deepEqual(list, [{ id: a.id, role: 'outbox', namespace: null, rights: null }]);
  assert.deepEqual((await jo.call('Mailbox/query', { filter: { role: 'templates' } })).ids, []);
});

test('session: the core capability: has a primary account', async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const { primaryAccounts }: Json = await world.front.sessions.current(jo.user);
  assert.equal(primaryAccounts[CORE], jo.accountId);
});

test('/set and /import: several invalid properties: are all named', async (t) => {
  const jo = await start(t);
  const draft = {
    mailboxIds: {},
    keywords: 1,
    to: 1,
    sentAt: 1,
    attachments: [
      { size: -1, name: 1 },
      { blobId: 'b', x: 1 },
    ],
  };
  const inParts = ['attachments/0/size', 'attachments/0/name', 'attachments/1/x'];
  assert.deepEqual((await createEmail(jo, draft)).properties, ['mailboxIds', 'keywords', 'to', 'sentAt', ...inParts]);
  const { id } = await createEmail(jo, {});
  const { notUpdated } = await jo.call('Email/set', { update: { [id]: { size: 1, keywords: 1, mailboxIds: {} } } });
  assert.deepEqual(notUpdated[id].properties, ['size', 'keywords', 'mailboxIds']);
  const imported = await jo.call('Email/import', { emails: { a: { x: 1, y: 1, blobId: 'none', receivedAt: 1 } } });
  assert.deepEqual(imported.notCreated.a.properties, ['x', 'y', 'blobId', 'mailboxIds', 'receivedAt']);
  const mailbox = { name: 'a/b', parentId: 'none', role: 'trash', sortOrder: -1 };
  const { notCreated } = await jo.call('Mailbox/set', { create: { mailbox } });
  assert.deepEqual(notCreated.mailbox.properties.toSorted(), Object.keys(mailbox));
});

test('Email/query: attachmentName: finds words within the name of one file, whatever their case and encoding', async (t) => {
  const jo = await start(t);
  const blobId = await jo.upload('Büro plan');
  const withFiles = async (...names: string[]) =>
    (await createEmail(jo, { subject: 'Büro plan', attachments: names.map((name) => ({ name, blobId })) })).id;
  const [both, apart] = [await withFiles('a.txt', 'Büro-Plan.PDF'), await withFiles('büro.txt', 'plan.txt')];
  await withFiles();
  const idsOf = async (attachmentName: string) => (await jo.call('Email/query', { filter: { attachmentName } })).ids;
  assert.deepEqual([await idsOf('buro plan'), await idsOf('*.pdf')], [[both], [both]]);
  assert.deepEqual(new Set(await idsOf('plan')), new Set([both, apart]));
});
