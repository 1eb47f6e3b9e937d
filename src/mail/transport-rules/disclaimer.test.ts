import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import iconv from 'iconv-lite';
import PostalMime from 'postal-mime';
import { piecesOf, wholeOf } from '../../base/pieces.ts';
import { SAMPLE_STEP, sampled } from '../../base/testing/sample.ts';
import { findHeaderEnd } from '../message/header/header.ts';
import { corpusMails } from '../testing/corpus.ts';
import { assertLinear } from '../testing/linear.ts';
import { disclaimerOf, withDisclaimerText } from './disclaimer-text.ts';
import { editMessage } from './edits.ts';
import type { Actions } from './rule.ts';
import { spliced } from './splices.ts';
import { undone, undoOf } from './undo.ts';

const FOOTER = 'Müller AG, 東京';
const APPEND: Actions = { ApplyHtmlDisclaimerText: FOOTER };
const PREPEND: Actions = { ApplyHtmlDisclaimerText: 'Mind the sender', ApplyHtmlDisclaimerLocation: 'Prepend' };
const noPause = async (): Promise<void> => undefined;
const mail = (text: string): Buffer => Buffer.from(text.replaceAll('\n', '\r\n'), 'latin1');
const multipart = (subtype: string, ...parts: string[]): string =>
  `Content-Type: multipart/${subtype}; boundary=${subtype}\n\n${parts.map((part) => `--${subtype}\n${part}\n`).join('')}--${subtype}--\n`;

const rulesOf = (...all: Actions[]) =>
  all.map((actions) => ({ secret: '', name: '', isEnabled: true, conditions: {}, exceptions: {}, actions }));

async function edit(bytes: Buffer, ...all: Actions[]): Promise<Buffer> {
  return await wholeOf(await editMessage(piecesOf(bytes), findHeaderEnd(bytes), rulesOf(...all), noPause), noPause);
}

/** What an independent parser shows, without white space. */
async function shown(bytes: Buffer) {
  // Without the semicolon, PostalMime would take the text for an attachment.
  const mended = bytes.toString('latin1').replace(/^(Content-Type: text\/plain) (?=charset)/im, '$1; ');
  const { text, html, attachments, subject } = await PostalMime.parse(Buffer.from(mended, 'latin1'));
  const decoded = html?.replace(/&#(\d{1,5});/g, (_, code) => String.fromCodePoint(Number(code)));
  const files = attachments.map(({ content }) =>
    Buffer.from(content as ArrayBuffer)
      .toString('latin1')
      .trimEnd(),
  );
  return { text: text?.replace(/\s/g, ''), html: decoded?.replace(/\s/g, ''), files, subject };
}

/** The disclaimer is in each alternative, nothing else has changed, and a second pass adds nothing. */
async function assertAdded(bytes: Buffer, actions: Actions, name: string): Promise<void> {
  const edited = await edit(bytes, actions);
  const [before, after] = [await shown(bytes), await shown(edited)];
  const words = actions.ApplyHtmlDisclaimerText?.replace(/\s/g, '') ?? '';
  assert.ok((after.text ?? after.html)?.includes(words), `${name}: it is shown`);
  for (const kind of ['text', 'html'] as const) {
    if (!before[kind]) continue;
    assert.ok(after[kind]?.includes(words), `${name}: it is in the ${kind}`);
    const rest = after[kind]
      ?.replaceAll(`<div>${words}</div>`, '')
      .replaceAll(words, '')
      .replace(/<br\/?>/g, '');
    assert.ok(rest?.includes(before[kind].replace(/<br\/?>/g, '')), `${name}: the ${kind} is kept`);
  }
  assert.deepEqual([after.files, after.subject], [before.files, before.subject], name);
  assert.doesNotMatch(edited.toString('latin1'), /\r(?!\n)|(?<!\r)\n|\0/, name);
  assert.ok((await edit(edited, actions)).equals(edited), `${name}: it is added once`);
}

test('disclaimer: real mail: an independent parser finds it, and everything that was there', async () => {
  const step = process.env['HOLDFAST_CORPUS'] === 'all' ? 1 : 61 * SAMPLE_STEP;
  const failures: string[] = [];
  for (const { name, bytes } of corpusMails(step)) {
    const isSigned = /multipart\/signed|application\/pgp|^-----BEGIN PGP (SIGNED )?MESSAGE/im.test(bytes.toString());
    if (isSigned && (await edit(bytes, APPEND)).equals(bytes)) continue;
    for (const actions of [APPEND, PREPEND])
      await assertAdded(bytes, actions, name).catch((error: Error) => failures.push(error.message.slice(0, 120)));
  }
  assert.deepEqual(failures, []);
});

test('disclaimer: unusual structures and charsets: it is shown, and the content is kept', async () => {
  const html = 'Content-Type: text/html\n\n<html><BODY a="b">Hello</BODY></html>';
  const file = 'Content-Type: application/pdf\nContent-Transfer-Encoding: base64\n\nAAEC\n';
  const inCharset = (charset: string, text: string, subtype = 'plain'): string =>
    `Content-Type: text/${subtype}; charset=${charset}\nContent-Transfer-Encoding: base64\n\n${iconv.encode(text, charset).toString('base64')}\n`;
  const shapes = [
    'Subject: no body\n',
    'Content-Type: TEXT/PLAIN charset=US-ASCII\n\nHello\n',
    'Subject: empty body\n\n',
    file,
    multipart('mixed', file),
    multipart('mixed', 'Content-Type: text/plain\n', file),
    multipart('mixed', multipart('alternative', '\nHello', multipart('related', html, file)), file),
    multipart('mixed', '\nHello', 'Content-Type: text/plain; name=a.txt\nContent-Disposition: attachment\n\nFile'),
    'Content-Type: text/html\n\nHello <!-- never closed\n',
    'Content-Type: text/plain; charset=unheard-of\n\n\xe4\xf6\n',
    'Content-Type: text/plain; charset=iso-2022-jp\n\n\x1b$B$3$s\x1b(B\n',
    '\n> -----BEGIN PGP SIGNED MESSAGE-----\nOnly quoted\n',
    inCharset('utf-16le', 'Grüße'),
    inCharset('utf-16le', '<body>Grüße</body>', 'html'),
    inCharset('koi8-r', 'Привет'),
    inCharset('shift_jis', '表示'),
  ];
  const delimiter = { ApplyHtmlDisclaimerText: '--mixed--' };
  for (const shape of shapes)
    for (const each of [APPEND, PREPEND, delimiter]) await assertAdded(mail(shape), each, shape);
});

test('disclaimer: signed or encrypted mail: no byte changes', async () => {
  const armour = '-----BEGIN PGP MESSAGE-----\nabc\n-----END PGP MESSAGE-----\n';
  const signed = multipart('signed', '\nHello', 'Content-Type: application/pkcs7-signature\n\nabc');
  for (const shape of [
    signed,
    multipart('mixed', signed, '\nA footer of a list'),
    multipart('encrypted', 'Content-Type: application/pgp-encrypted\n\nVersion: 1', '\nabc'),
    'Content-Type: application/x-pkcs7-mime; smime-type=enveloped-data\n\nabc\n',
    'Content-Type: application/octet-stream; name=smime.p7m\n\nabc\n',
    '\n-----BEGIN PGP SIGNED MESSAGE-----\nHello\n',
    `Content-Transfer-Encoding: base64\n\n${btoa(armour)}\n`,
    `Content-Type: text/html\n\n<pre>${armour}</pre>\n`,
  ])
    assert.equal(String(await edit(mail(shape), APPEND, PREPEND)), String(mail(shape)));
});

test('disclaimer: a reply that quotes it: a footer is not repeated, and a warning is', async () => {
  const footer = { ApplyHtmlDisclaimerText: '<p>Mind <b>the</b> sender</p>' };
  const reply = mail('\nThanks\n> Mind the\n> sender\n');
  assert.deepEqual(await edit(reply, footer), reply);
  assert.match(String(await edit(reply, PREPEND)), /^\r\nMind the sender\r\n\r\nThanks/);
  assert.match(String(await edit(mail('\nMind the sender, Bo\n'), footer)), /Bo\r\n\r\nMind the sender\r\n$/);
});

test('disclaimer: repetitive HTML: the time is linear', () => {
  for (const unit of ['<body ', '</body> ', ' '])
    assertLinear(unit, (size) => {
      const content = { bytes: Buffer.from(`</body>${unit.repeat(size / 4)}x`), charset: undefined };
      return () => [true, false].map((isFirst) => withDisclaimerText(content, true, disclaimerOf(FOOTER, isFirst)));
    });
});

test('subject tags: any subject: each is shown once, in the order of the rules', async () => {
  const tags = [{ PrependSubject: 'Außen!' }, { PrependSubject: '[B]' }, { PrependSubject: '[B]' }];
  for (const [header, expected] of [
    ['To: a@b.test', 'Außen! [B]'],
    ['Subject:\n Hello\nSubject: Other', 'Außen! [B] Hello'],
    ['Subject: =?iso-8859-1?Q?Gr=FC=DFe?=', 'Außen! [B] Grüße'],
    ['Subject: Re: AW: [B] Hello', 'Außen! Re: AW: [B] Hello'],
    ['Subject: Hidden at the end [B]', 'Außen! [B] Hidden at the end [B]'],
  ]) {
    const edited = await edit(mail(`${header}\n\nText\n`), ...tags);
    assert.equal((await shown(edited)).subject, expected);
    assert.deepEqual(await edit(edited, ...tags), edited);
  }
});

test("header fields: two rules set one field: the first wins, and the sender's values go", async () => {
  const rules = ['1', '2'].map((SetHeaderValue) => ({ SetHeaderName: 'X-A', SetHeaderValue }));
  assert.deepEqual(await edit(mail('x-a: 8\nTo: b\nX-A: 9\n\nText\n'), ...rules), mail('X-A: 1\nTo: b\n\nText\n'));
});

test('undo: real mail that two hubs have edited: only the fields that rules have set remain', async () => {
  const [field, front] = [{ SetHeaderName: 'X-By', SetHeaderValue: 'b' }, Buffer.from('Received: by us\r\n')];
  const steps = [
    rulesOf({ PrependSubject: '[Außen]' }, APPEND, PREPEND),
    rulesOf(field, { PrependSubject: '[B]' }, APPEND),
  ];
  for (const { name, bytes: original } of corpusMails(61 * SAMPLE_STEP)) {
    let [bytes, undo]: [Buffer, Buffer | undefined] = [original, undefined];
    for (const rules of steps) {
      const edited = await editMessage(piecesOf(bytes), findHeaderEnd(bytes), rules, noPause);
      [bytes, undo] = [await wholeOf(edited, noPause), await undoOf(edited, rules, undo, noPause)];
    }
    const restore = async (message: Buffer) =>
      wholeOf(await undone(piecesOf(message), undo ?? assert.fail(), noPause), noPause);
    assert.ok(
      (await restore(Buffer.concat([front, bytes]))).equals(Buffer.concat([front, await edit(original, field)])),
      name,
    );
    const other = Buffer.alloc(bytes.length, 'x');
    assert.ok((await restore(other)).equals(other), `${name}: another message of the same size stays as it is`);
  }
});

test('splices: any range: it reads like the edited buffer', async () => {
  const bytes = fc.uint8Array().map((each) => Buffer.from(each));
  const property = fc.property(
    fc.tuple(bytes, bytes, bytes, bytes),
    fc.nat(30),
    fc.nat(30),
    async ([head, old, added, tail], offset, length) => {
      const splice = { start: head.length, end: head.length + old.length, bytes: added };
      const read = await spliced(piecesOf(Buffer.concat([head, old, tail])), [splice]).read(offset, length);
      assert.deepEqual(read, Buffer.concat([head, added, tail]).subarray(offset, offset + length));
    },
  );
  await fc.assert(property, { numRuns: sampled(500) });
});
