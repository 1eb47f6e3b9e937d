import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import PostalMime from 'postal-mime';
import { SeededRandom } from '../../base/random.ts';
import { parseHeader } from '../../mail/message/header/header.ts';
import { readHeader } from '../mime/read-header.ts';
import { writeHeader } from '../mime/write-header.ts';
import { assertEmail, createEmail, folderOf, getEmail, mailboxIdsOf } from '../testing/emails.ts';
import { JmapWorld, type Json } from '../testing/jmap-world.ts';

const start = async (t: test.TestContext) => (await JmapWorld.start(t)).addUser('jo@example.org');

const UNITS = [...Array.from('ab "\\<>(),:;@.=%\'äß東😀'), '--', '=?utf-8?Q?x?=', 'long'.repeat(20)];
const textOf = (...more: string[]) => fc.string({ unit: fc.constantFrom(...UNITS, ...more), maxLength: 10 });
const line = textOf();
const name = line.map((text) => text.trim() || null);
const address = fc.record({
  name,
  email: fc.oneof(
    fc.constant('a.b@x.test'),
    line.map((text) => `, ${text.replace(/[^ -~]/g, '')}.`),
  ),
});

test('Email/set: any draft: is read back as it was given, and postal-mime finds its attachment', async (t) => {
  const jo = await start(t);
  const body = textOf('\n', ' \n', '\t', '\0', '\rx');
  const drafts = fc.record({
    header: fc.record({ subject: line, to: fc.array(address, { minLength: 1, maxLength: 3 }) }),
    texts: fc.array(body, { minLength: 1, maxLength: 2 }),
    file: fc.option(fc.record({ name, bytes: fc.uint8Array({ minLength: 1, maxLength: 200 }) }), { freq: 2 }),
  });
  const roundTrip = fc.property(drafts, async ({ header, texts, file }) => {
    const { id, blobId, size, threadId } = await createEmail(jo, {
      ...header,
      bodyValues: Object.fromEntries(texts.map((value, index) => [index, { value }])),
      textBody: [{ partId: '0' }],
      htmlBody: texts.length === 2 ? [{ partId: '1' }] : null,
      attachments: file && [{ name: file.name, blobId: await jo.upload(Buffer.from(file.bytes)) }],
    });
    const email = await getEmail(jo, id, { fetchAllBodyValues: true });
    assert.partialDeepStrictEqual(email, { ...structuredClone(header), blobId, size, threadId });
    assert.equal(email.to.length, header.to.length);
    assert.deepEqual(
      Object.values(email.bodyValues).map(({ value }: Json) => value),
      texts,
    );
    const raw = String(await jo.download(blobId));
    assert.match(raw, /^(?:[\t -~]{0,998}\r\n)+$/);
    if (file === null) return;
    assert.equal(email.attachments[0].name, file.name);
    const [attachment] = (await PostalMime.parse(raw)).attachments;
    assert.deepEqual(new Uint8Array(attachment?.content as ArrayBuffer), file.bytes);
  });
  await fc.assert(roundTrip, { numRuns: 40 });
});

test('header forms: any text: gives one field or a refusal, and can be read in every form', async () => {
  const property = fc.property(textOf('\r\n', '\n', '\r', '\0', '\r\n ', 'Bcc: x', '\ud800'), (text) => {
    const values = [
      ['Raw', text],
      ['Text', text],
      ['Addresses', [{ name: text, email: text }]],
      ['GroupedAddresses', [{ name: text, addresses: [{ name: text, email: 'a@b' }] }]],
      ['MessageIds', [text]],
      ['URLs', [text]],
      ['Date', text],
    ] as const;
    for (const [form, value] of values) {
      const written = writeHeader('X', form, value);
      if (written === undefined) continue;
      assert.match(written, /^X:[^\r\n\0]*\r\n(?:[ \t]+[^\s\0][^\r\n\0]*\r\n)*$/);
      const bytes = Buffer.from(written);
      const field = parseHeader(bytes)[0] ?? assert.fail();
      const read = new Map<string, Json>(values.map(([each]) => [each, readHeader(bytes, field, each, () => 'utf-8')]));
      if (Array.isArray(value)) assert.equal(read.get(form).length, 1);
    }
  });
  await fc.assert(property, { numRuns: 300 });
});

test('Email/set: embedded, large and attached messages: get the usual MIME tree and their exact bytes', async (t) => {
  const jo = await start(t);
  const picture = new SeededRandom(1).bytes(1_200_000);
  const given = {
    mailboxIds: mailboxIdsOf(jo, 'Drafts', 'Archive'),
    keywords: { $draft: true, constructor: true },
    receivedAt: '1965-01-02T03:04:05Z',
    sentAt: '2026-01-02T03:04:05+05:45',
    messageId: ['one@x.test'],
    'header:X-Tag:all': [' a', ' b\r\n\tc'],
    'header:Cc:asGroupedAddresses': [{ name: 'Büro', addresses: [{ name: null, email: 'a@x.test' }] }],
  };
  const inline = { type: 'image/png', cid: 'p@x', language: ['de', 'en'], location: 'https://x.test/p' };
  const { id, blobId } = await createEmail(jo, {
    ...given,
    bodyValues: { text: { value: '😀\r\nx'.repeat(30_000) }, short: { value: 'x' } },
    textBody: [{ partId: 'text' }],
    htmlBody: [{ partId: 'short' }],
    attachments: [
      { ...inline, blobId: await jo.upload(picture) },
      { type: 'message/rfc822', blobId: await jo.upload('Subject: a\n\nä\n') },
      { 'header:Content-Type': ' text/calendar; method=REQUEST', partId: 'short' },
    ],
  });
  await assertEmail(jo, id, given);
  const properties = ['bodyStructure', 'attachments', 'bodyValues'];
  const { bodyStructure, attachments, bodyValues } = await getEmail(jo, id, { properties, fetchTextBodyValues: true });
  const outline = ({ type, subParts }: Json): string =>
    type.split('/')[1] + (subParts ? `(${subParts.map(outline)})` : '');
  assert.equal(outline(bodyStructure), 'mixed(alternative(plain,related(html,png)),rfc822,calendar)');
  assert.equal(bodyValues[1].value, '😀\nx'.repeat(30_000));
  assert.partialDeepStrictEqual(attachments[0], { ...inline, disposition: 'inline', size: picture.length });
  const raw = String(await jo.download(blobId));
  assert.ok(raw.includes('8bit\r\n\r\nSubject: a\r\n\r\nä\r\n') && raw.includes('method=REQUEST; charset=utf-8'));
  const forwarded = await createEmail(jo, { attachments: [{ blobId: attachments[0].blobId }] });
  assert.deepEqual(await jo.download(`${forwarded.blobId}_1`), picture);
  assert.equal((await createEmail(jo, { attachments: Array(50).fill({ blobId }) })).type, 'tooLarge');
});

test('Email/set: an invalid draft: is refused with the property at fault', async (t) => {
  const jo = await start(t);
  const part = (more: object) => ({ bodyStructure: { partId: 'a', ...more } });
  const cases: [string, object][] = [
    ['id', { id: 'M1' }],
    ['headers', { headers: [] }],
    ['mailboxIds', { mailboxIds: {} }],
    ['mailboxIds', { mailboxIds: { '#none': true } }],
    ['keywords', { keywords: { '\\Deleted': true } }],
    ['keywords', { keywords: { $seen: 1 } }],
    ['receivedAt', { receivedAt: '2026-02-30T00:00:00Z' }],
    ['sentAt', { sentAt: 'today' }],
    ['to', { to: [{ email: 'a@x\r\nBcc: b@x' }] }],
    ['subject,header:SUBJECT', { subject: 'a', 'header:SUBJECT': 'b' }],
    ['header:From:asText', { 'header:From:asText': 'Jörg <a@x>' }],
    ['header:Content-Type', { 'header:Content-Type': 'text/plain' }],
    ['attachments', { ...part({}), attachments: [] }],
    ['textBody', { textBody: [{ partId: 'a' }, { partId: 'a' }] }],
    ['htmlBody/0/type', { htmlBody: [{ partId: 'a', type: 'text/plain' }] }],
    ['subject,bodyStructure/header:Subject', { subject: 'a', ...part({ 'header:Subject': 'b' }) }],
    ['bodyStructure/header:Content-ID,bodyStructure/cid', part({ cid: 'a', 'header:Content-ID': '<b>' })],
    ['bodyStructure/subParts', { bodyStructure: { type: 'multipart/mixed', subParts: [] } }],
    ['bodyValues/a/isTruncated', { bodyValues: { a: { value: '', isTruncated: true } } }],
  ];
  const inPart = { partId: 'constructor', charset: 'a b', size: -1, headers: [] };
  for (const [key, value] of Object.entries({ ...inPart, 'header:Content-Transfer-Encoding': '8bit' }))
    cases.push([`bodyStructure/${key}`, part({ [key]: value })]);
  for (const key of ['type', 'cid', 'location', 'disposition'])
    cases.push([`bodyStructure/${key}`, part({ [key]: 'text/plain\r\nBcc: b@x' })]);
  for (const [expected, record] of cases) {
    const { type, properties } = await createEmail(jo, { bodyValues: { a: { value: 'a' } }, ...record });
    assert.equal(`${type} ${properties}`, `invalidProperties ${expected}`);
  }
  const missing = await createEmail(jo, { attachments: [{ blobId: 'x' }, { blobId: 'B1_1' }] });
  assert.deepEqual([missing.type, missing.notFound], ['blobNotFound', ['x', 'B1_1']]);
  const many = Object.fromEntries(Array.from({ length: 101 }, (_, index) => [`k${index}`, true]));
  assert.equal((await createEmail(jo, { keywords: many })).type, 'tooManyKeywords');
  assert.equal((await createEmail(jo, { mailboxIds: many })).type, 'tooManyMailboxes');
  const nested = (depth: number): object => ({ subParts: depth === 0 ? [] : [nested(depth - 1)] });
  assert.equal((await createEmail(jo, { bodyStructure: nested(30) })).type, 'tooLarge');
  assert.equal(folderOf(jo, 'Drafts').messageCount, 0);
});

test('Email/set: a draft that is replaced by the same bytes: is kept', async (t) => {
  const jo = await start(t);
  const draft = { mailboxIds: mailboxIdsOf(jo, 'Drafts'), messageId: ['a@x'] };
  const { id } = await createEmail(jo, draft);
  const { notCreated, destroyed } = await jo.call('Email/set', { create: { draft }, destroy: [id] });
  assert.deepEqual([notCreated.draft.existingId, destroyed], [id, null]);
});

test('Email/import: bare line feeds are repaired, and duplicates and other files are refused', async (t) => {
  const jo = await start(t);
  const text = 'Received: by a; 2 Jan 2020 04:00:00 +0100\nReceived: by b; 1 Jan 2020 00:00:00 +0000\n\nHello\n';
  const binary = 'Content-Type: image/png\nContent-Transfer-Encoding: binary\n\n\0\n\r';
  const uploads = await Array.fromAsync([text, text, binary, '%PDF-1.4\nKey: value'], (each) => jo.upload(each));
  const emails = Object.fromEntries(
    [...uploads, 'none'].map((blobId, index) => [index, { blobId, mailboxIds: mailboxIdsOf(jo, 'INBOX') }]),
  );
  const { created, notCreated } = await jo.call('Email/import', { emails });
  assert.equal(String(await jo.download(created[0].blobId)), text.replaceAll('\n', '\r\n'));
  assert.equal(String(await jo.download(`${created[2].blobId}_1`)), '\0\n\r');
  await assertEmail(jo, created[0].id, { receivedAt: '2020-01-02T03:00:00Z' });
  assert.partialDeepStrictEqual(notCreated, {
    1: { type: 'alreadyExists', existingId: created[0].id },
    3: { type: 'invalidEmail' },
    4: { type: 'invalidProperties' },
  });
});

test('Email/set: a reply that names only its parent: is created in the thread, and stays there after a failover', async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const { threadId } = await createEmail(jo, { messageId: ['a@x'] });
  await createEmail(jo, { messageId: ['b@x'], references: ['a@x'] });
  const reply = await createEmail(jo, { inReplyTo: ['b@x'] });
  world.failOver();
  assert.deepEqual([reply.threadId, (await getEmail(jo, reply.id)).threadId], [threadId, threadId]);
  assert.equal((await jo.call('Thread/get', { ids: [threadId] })).list[0].emailIds.length, 3);
});
