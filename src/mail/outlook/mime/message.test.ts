import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import PostalMime from 'postal-mime';
import { sha256 } from '../../../base/checksum.ts';
import { SeededRandom } from '../../../base/random.ts';
import { sampled } from '../../../base/testing/sample.ts';
import { conversionWith, itemOf, type PlainItem } from '../testing/items.ts';
import { compoundFile } from '../testing/rtf.ts';
import { mimeMessageOf } from './message.ts';
import { bitmapIn } from './ole-picture.ts';

const ANNA = '/o=Firm/ou=First Group/cn=Recipients/cn=anna';
const BO = '/o=Firm/ou=First Group/cn=Recipients/cn=Bo.Lind';
const SENT = new Date('2026-03-01T10:00:00Z');

const bytesOf = (item: PlainItem, conversion = conversionWith()) => mimeMessageOf(itemOf(item), conversion);
const parsed = (item: PlainItem) => PostalMime.parse(bytesOf(item), { rfc822Attachments: true });
const fieldsOf = (item: PlainItem, addresses = {}) =>
  (bytesOf(item, conversionWith(addresses)).toString().split('\r\nMIME-Version')[0] ?? '').split(/\r\n(?! )/);

function oneOff(name: string, address: string): Buffer {
  const head = Buffer.from('00000000812b1fa4bea310199d6e00dd010f540200000180', 'hex');
  return Buffer.concat([head, Buffer.from(`${name}\0SMTP\0${address}\0`, 'utf16le')]);
}

const REPLY_TO = oneOff('Sales', 'sales@firm.test');
const FULL: PlainItem = {
  values: {
    55: '\u0001\u0005Re: Grüße\0\0',
    57: SENT,
    23: 2,
    54: 2,
    66: 'Anna',
    101: ANNA,
    3098: 'Lind, Bo',
    3103: BO,
    79: Buffer.concat([Buffer.from(Uint32Array.of(1, 0, REPLY_TO.length).buffer), REPLY_TO]),
    4149: 'one@firm.test',
    4162: '<zero@firm.test>',
    4096: 'Text',
    4115: Buffer.from('<p>Text <img src="cid:logo@1"></p>'),
  },
  recipients: [
    { 3093: 1, 12289: "'Zoë'", 12291: '/o=Firm/cn=zoe', 14846: 'zoe@firm.test' },
    { 3093: 0x1000_0002, 4095: oneOff('', 'cc@other.test') },
    { 3093: 3, 12289: 'bcc@other.test' },
  ],
  attachments: [
    { values: { 14087: 'logo.png', 14098: 'logo@1' }, content: Buffer.from('png') },
    { values: { 14087: 'Übersicht.PDF', 14098: 'unused@1' }, content: Buffer.alloc(200, 7) },
    { item: { values: { 55: 'inner', 4096: 'Inner text' } } },
  ],
};

test('Outlook item as MIME: no original header: the fields come from its properties', () => {
  assert.deepEqual(fieldsOf(FULL, { [ANNA]: 'anna@firm.test' }), [
    'From: Anna <anna@firm.test>',
    'Sender: "Lind, Bo" <bo-lind@unknown.invalid>',
    'Reply-To: Sales <sales@firm.test>',
    'To: =?utf-8?B?Wm/Dqw==?= <zoe@firm.test>',
    'Cc: <cc@other.test>',
    'Bcc: <bcc@other.test>',
    'Subject: =?utf-8?B?UmU6IEdyw7zDn2U=?=',
    'Importance: high',
    'X-Priority: 1',
    'Date: Sun, 01 Mar 2026 10:00:00 +0000',
    'Message-ID: <one@firm.test>',
    'In-Reply-To: <zero@firm.test>',
    'Sensitivity: Private',
  ]);
});

test('Outlook item as MIME: an original header: it stays, without X.500 names and old content fields', () => {
  const original = [
    'Microsoft Mail Internet Headers Version 2.0',
    'Received: from a\r\n by b',
    `From: Anna <${ANNA}>`,
    'To: undisclosed-recipients:;',
    'Cc: IMCEAEX-_o=Firm_cn=zoe@firm.test',
    'Date: 2 Mar 2026 09:00 +0100',
    'Content-Type: application/ms-tnef',
    '',
    'X-Of-A-Part: 1',
  ];
  const recipients = [{ 3093: 2, 12291: 'IMCEAEX-_o=Firm_cn=zoe+2Ea@firm.test' }];
  const item = { values: { 125: original.join('\r\n'), 57: SENT, 101: ANNA, 23810: 'anna@firm.test' }, recipients };
  assert.deepEqual(fieldsOf(item, { '/o=Firm/cn=zoe.a': 'zoe@firm.test' }), [
    'Received: from a\r\n by b',
    'To: undisclosed-recipients:;',
    'Date: 2 Mar 2026 09:00 +0100',
    'From: <anna@firm.test>',
    'Cc: <zoe@firm.test>',
  ]);
});

test('Outlook item as MIME: pictures, files and an attached item: another parser finds each in its place', async () => {
  const { html, text, attachments } = await parsed(FULL);
  assert.deepEqual([html?.trim(), text?.trim()], ['<p>Text <img src="cid:logo@1"></p>', 'Text']);
  assert.deepEqual(
    attachments.map(({ filename, mimeType, disposition, contentId }) => [filename, mimeType, disposition, contentId]),
    [
      ['logo.png', 'image/png', 'inline', '<logo@1>'],
      ['Übersicht.PDF', 'application/pdf', 'attachment', undefined],
      ['inner.eml', 'message/rfc822', 'attachment', undefined],
    ],
  );
});

// If this fails, a repeated import after an upgrade stores every message a second time.
test('Outlook item as MIME: the bytes never change, also not with its flags', () => {
  const marked = { ...FULL, values: { ...FULL.values, 3591: 1, 4240: 2, 12296: new Date() } };
  for (const item of [FULL, marked]) assert.equal(sha256(bytesOf(item)).toString('hex', 0, 8), '19d7ff2bfeea3bc8');
});

test('Outlook item as MIME: any text and any files: they come back, and add no field or part', async () => {
  const text = fc.oneof(
    fc.string({ unit: 'binary', maxLength: 1_200 }),
    fc.constantFrom('a\r\nX-Added: 1', '"<a@b>,', 'x'.repeat(2_000)),
  );
  const run = async (name: string, content: Uint8Array, depth: number) => {
    const file = { values: { 14087: name, 14094: name, 14098: name }, content: Buffer.from(content) };
    const values = { 55: name, 66: name, 101: 'a@other.test', 4149: name, 4153: name, 4096: `.${name}` };
    let item: PlainItem = { values, recipients: [{ 12289: `.${name}` }], attachments: [file] };
    for (let level = 0; level < depth; level++) item = { ...item, attachments: [file, { item }] };
    const bytes = bytesOf(item);
    assert.doesNotMatch(bytes.toString('latin1'), /[^\r\n]{999}|\0|\r(?!\n)|(?<!\r)\n/);
    const { headers, from, to, attachments } = await parsed(item);
    assert.deepEqual(
      [headers.some(({ key }) => key === 'x-added'), from?.address, to?.length],
      [false, 'a@other.test', 1],
    );
    assert.equal(attachments.length, depth > 0 ? 2 : 1);
    assert.deepEqual(Buffer.from(attachments[0]?.content as ArrayBuffer), file.content);
  };
  await fc.assert(fc.property(text, fc.uint8Array({ maxLength: 300, size: 'max' }), fc.nat(2), run), {
    numRuns: sampled(200),
    seed: 78,
  });
});

test('Outlook item as MIME: signed and encrypted mail: its content is unchanged', () => {
  const signed =
    'Content-Type: multipart/signed; boundary=b\r\n\r\n--b\r\n\r\nText \r\n--b\r\n\r\nsignature\r\n--b--\r\n';
  const secured = (kind: string, type: string, content: Buffer) =>
    bytesOf({ values: { 26: kind }, attachments: [{ values: { 14094: type }, content }] }).toString();
  assert.equal(
    secured('IPM.Note.SMIME.MultipartSigned', 'multipart/signed', Buffer.from(signed)),
    `MIME-Version: 1.0\r\n${signed}`,
  );
  assert.match(
    secured('IPM.Note.SMIME', '', Buffer.from('secret')),
    /pkcs7-mime;\s+smime-type=enveloped-data.*\r\n\r\nc2VjcmV0\r\n$/s,
  );
});

test('Outlook item as MIME: a delivery report, and a link to a file: the text says what failed', async () => {
  const recipients = [{ 12291: 'gone@other.test', 3099: '550 5.1.1 unknown' }];
  const report = await parsed({ values: { 26: 'REPORT.IPM.Note.NDR', 118: 'anna@firm.test' }, recipients });
  assert.deepEqual([report.to?.[0]?.address, report.text], ['anna@firm.test', 'gone@other.test\n550 5.1.1 unknown\n']);
  const conversion = conversionWith();
  bytesOf({ values: {}, attachments: [{ values: { 14085: 2, 14087: 'a.doc', 14093: 'F:\\a.doc' } }] }, conversion);
  assert.deepEqual(conversion.remarks, ['its attachment a.doc is left out: it is a link to F:\\a.doc']);
});

test('Outlook item as MIME: a picture in an OLE object: it is attached beside the object', async () => {
  for (const sizeBytes of [100, 4_095, 4_096, 30_001]) {
    const bitmap = Buffer.alloc(sizeBytes, 'BM-picture');
    const { attachments } = await parsed({
      values: {},
      attachments: [{ values: { 14085: 6, 12289: 'Picture' }, content: compoundFile(bitmap) }],
    });
    assert.deepEqual(
      attachments.map(({ filename }) => filename),
      ['Picture.bmp', 'Picture'],
    );
    assert.deepEqual(Buffer.from(attachments[0]?.content as ArrayBuffer), bitmap);
  }
});

test('OLE picture: fuzzed and looping tables: the result is no larger than the object', () => {
  for (let seed = 1; seed <= sampled(2_000); seed++) {
    const random = new SeededRandom(seed);
    const object = compoundFile(Buffer.alloc(seed % 2 === 0 ? 1_000 : 5_000, 'BM'));
    for (let change = 0; change < 30; change++)
      object.writeUInt32LE([random.below(9), 2 ** 32 - 1][random.below(2)] ?? 0, 8 + 4 * random.below(500));
    assert.ok(
      (bitmapIn(object.subarray(0, object.length - random.below(2) * random.below(3_000)))?.length ?? 0) <=
        object.length,
      `seed ${seed}`,
    );
  }
});
