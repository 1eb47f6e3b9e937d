import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { sampled } from '../../../base/testing/sample.ts';
import { bodyPartsOf, fileNameOf, leavesOf } from '../../message/body-parts.ts';
import { decodeTransferEncoding } from '../../message/encoding/transfer-encoding.ts';
import { type Part, parseMessage } from '../../message/mime.ts';
import { keys } from '../calendar/keys.ts';
import { named, propertySets, propertyTypes } from '../properties.ts';
import type { PlainItem } from '../testing/items.ts';
import { compoundFile, compressedRtf, PNG } from '../testing/rtf.ts';
import { fileOf, meetingOf, tnefOf, tnefPart, withCoverText } from '../testing/tnef.ts';
import { unpackedView } from './unpacked-view.ts';

const [CLASS, PLAIN, RTF, HTML] = [0x001a, 0x1000, 0x1009, 0x1013];

function view(content: string, wantsHtml?: () => boolean) {
  const message = Buffer.from(
    `From: Mara <mara@b.test>\r\nTo: jo@a.test\r\nCc: al@a.test\r\nSubject: Plan\r\n${content}`,
  );
  const { root, partIds, addedBytes } = unpackedView(message, parseMessage(message), wantsHtml);
  const bytes = Buffer.concat([message, addedBytes]);
  const textOf = (part: Part) =>
    String(decodeTransferEncoding(bytes.subarray(part.bodyStart, part.bodyEnd), part.encoding))
      .replaceAll('\r\n', '\n')
      .trim();
  const { textBody, htmlBody, attachments } = bodyPartsOf(root);
  const idOf = (part: Part) => partIds[leavesOf(root).indexOf(part)];
  const files = attachments.map((part) => `${idOf(part)} ${fileNameOf(part, () => undefined) ?? part.subtype}`);
  return { text: textBody.map(textOf), html: htmlBody.map(textOf), files, contents: attachments.map(textOf) };
}

const covered = (cover: string, item: PlainItem) => view(withCoverText(cover, tnefPart(tnefOf(item))));

test('winmail.dat: a text beside it: is shown once, and nothing that only it says is lost', () => {
  const page = '<p>See <a href="https://a.test">the plan</a>';
  const cases: [cover: string, values: PlainItem['values'], text: string, html?: string][] = [
    ['Only here', {}, 'Only here'],
    ['', { [RTF]: compressedRtf('{\\rtf1\\fromtext Only inside}') }, 'Only inside'],
    [
      'Caution\n\n7.\tPay',
      { [RTF]: compressedRtf('{\\rtf1{\\pntext 7.\\tab}\\b Pay}') },
      'Caution\n\n7.\tPay',
      '<p>Caution</p>\n<div style="white-space:pre-wrap"><ol style="margin:0"><li value="7"><b>Pay</b></li></ol></div>',
    ],
    ['Caution\n\nSee the plan', { [PLAIN]: 'See the plan' }, 'Caution\n\nSee the plan'],
    ['See the plan<https://a.test/> [cid:logo@1]', { [PLAIN]: 'See the plan', [HTML]: page }, 'See the plan', page],
    [
      '<Caution>\n\nSee the plan\n\nFooter',
      { [PLAIN]: 'See the plan', [HTML]: page },
      '<Caution>\n\nSee the plan\n\nFooter',
      `<p>&lt;Caution></p>\n${page}<p>Footer</p>`,
    ],
    ['See\n\nFooter', { [PLAIN]: 'See Footer', [HTML]: 'See<!--' }, 'See Footer', '<p>Footer</p>\nSee<!--'],
  ];
  for (const [cover, values, text, html = text] of cases)
    assert.deepEqual(covered(cover, { values }), { text: [text], html: [html], files: [], contents: [] }, cover);
});

test('winmail.dat: rich text beside a text with an invitation: is shown once, and the invitation stays', () => {
  const invitation = 'Content-Type: text/calendar; method=REQUEST\r\n\r\nBEGIN:VCALENDAR';
  const cover = withCoverText('Come', invitation, 'inner').replace('mixed', 'alternative');
  const tnef = tnefPart(tnefOf({ values: { [RTF]: compressedRtf('{\\rtf1\\b Come}') } }));
  const { text, html, files } = view(withCoverText('', tnef).replace(/Content-Type: text\/plain.*\r\n\r\n/, cover));
  assert.deepEqual([text, html.length, files], [['Come'], 1, ['2 calendar']]);
  assert.match(html.join(), /<b>Come/);
});

test('winmail.dat: rich text: the parts that it adds get new ids, and the files keep theirs', () => {
  const rtf = compressedRtf(String.raw`{\rtf1 Text\objattph {\pict\pngblip ${PNG}}}`);
  const object = { values: { 14085: 6, 12289: 'Chart', 14091: 4 }, content: compoundFile(Buffer.from('BMchart')) };
  const attachments = [fileOf('a.txt', 'a', { 14091: -1 }), object, fileOf('b.txt', 'b', { 14091: -1 })];
  const part = tnefPart(tnefOf({ values: { [RTF]: rtf }, attachments }));
  assert.deepEqual(view(part, () => false).files, ['1_2 a.txt', '1_3 Chart.bmp', '1_4 Chart', '1_5 b.txt']);
  assert.deepEqual(view(part).files, ['1_7 Picture 1.png', '1_3 Chart.bmp', '1_2 a.txt', '1_5 b.txt']);
});

test('winmail.dat: more rich text than one message may have: the rest is plain, and winmail.dat stays listed', () => {
  const item = { values: { [RTF]: compressedRtf(`{\\rtf1\\b a{\\*\\x ${'x'.repeat(20_000)}}}`) } };
  const { files, contents } = view(tnefPart(tnefOf({ values: {}, attachments: Array(20).fill({ item }) })));
  assert.deepEqual([contents.filter((each) => each.includes('<b>')).length, files.at(-1)], [16, '1 winmail.dat']);
});

test('winmail.dat: by its type or its name, also as the whole body or inside another: its files are listed', () => {
  const stream = tnefOf({ values: { [PLAIN]: 'Text' }, attachments: [fileOf('Größe.txt', 'large')] });
  for (const type of ['application/vnd.ms-tnef', 'application/octet-stream; name=WINMAIL.DAT'])
    assert.deepEqual(view(tnefPart(stream, type)), {
      text: ['Text'],
      html: ['Text'],
      files: ['1_2 Größe.txt'],
      contents: ['large'],
    });
  assert.deepEqual(covered('', { values: {}, attachments: [fileOf('winmail.dat', stream)] }).files, [
    '2_2_2 Größe.txt',
  ]);
  assert.deepEqual(view(tnefPart(stream, 'application/octet-stream; name=other.dat')).files, ['1 other.dat']);
});

test('winmail.dat: something in it cannot be shown: it stays listed, after what can', () => {
  const item = { values: {}, attachments: [fileOf('a.txt', 'first'), fileOf('b.txt', 'second')] };
  const stream = tnefOf(item);
  assert.deepEqual(view(tnefPart(stream.subarray(0, stream.indexOf('second') + 2))).files, [
    '1_2 a.txt',
    '1 winmail.dat',
  ]);
  assert.deepEqual(covered('', { ...item, values: { [CLASS]: 'IPM.TaskRequest' } }).files, [
    '2_2 a.txt',
    '2_3 b.txt',
    '2 winmail.dat',
  ]);
  for (const other of [Buffer.from('no TNEF'), tnefOf({ values: {} })])
    assert.deepEqual(view(tnefPart(other)).files, ['1 winmail.dat']);
});

test('winmail.dat: a meeting with X.500 names or no parties: gets those of the header', () => {
  const request = meetingOf('m', 3, { 66: 'Mara L.', 101: '/o=Firm/cn=mara' });
  const lines = covered('', request)
    .contents.join()
    .replaceAll('\n ', '')
    .match(/^(?:SUMMARY|ORGANIZER|ATTENDEE).*/gm);
  assert.deepEqual(lines?.map((line) => line.replace(/;.*?(OPT|REQ)-.*?:|;.*?:/, ' $1 ')).sort(), [
    'ATTENDEE OPT mailto:al@a.test',
    'ATTENDEE REQ mailto:jo@a.test',
    'ORGANIZER  mailto:mara@b.test',
    'SUMMARY:Plan',
  ]);
});

test('winmail.dat: any values under valid checksums: the view is made, and keeps a part', async () => {
  const tags = [
    PLAIN,
    RTF,
    HTML,
    0x37,
    0x39,
    0x41,
    0x4f,
    0x65,
    0x71,
    0x7d,
    0x3705,
    0x3707,
    0x370e,
    0x3712,
    0x3fde,
    ...Object.values(keys),
  ];
  const raw = fc.uint8Array({ maxLength: 120, size: 'max' }).map((array) => Buffer.from(array));
  const time = fc
    .uint8Array({ minLength: 8, maxLength: 8 })
    .map((array) => ({ type: propertyTypes.time, values: [Buffer.from(array)] }));
  const date = fc.date({ min: new Date('1601-01-02'), max: new Date('4600-01-01'), noInvalidDate: true });
  const values = fc.dictionary(
    fc.constantFrom(...tags.map(String)),
    fc.oneof(raw, time, date, fc.integer(), fc.boolean(), fc.string({ unit: 'binary' })),
    { maxKeys: 30, size: 'max' },
  );
  const classes = fc.constantFrom(
    'IPM.Note',
    'IPM.Note.SMIME',
    'IPM.Schedule.Meeting.Request',
    'IPM.Schedule.Meeting.Resp.Pos',
    'IPM.Appointment',
    'IPM.Task',
    'IPM.Contact',
    'REPORT',
  );
  const items = fc.tuple(classes, values).map(([name, given]) => meetingOf('m', 1, { ...given, [CLASS]: name }));
  const property = fc.property(items, items, values, raw, (outer, item, row, content) => {
    const { text, files } = view(
      tnefPart(tnefOf({ ...outer, recipients: [row], attachments: [{ values: row, content }, { item }] })),
    );
    assert.ok(text.length + files.length > 0);
  });
  await fc.assert(property, { numRuns: sampled(500) });
});

test('winmail.dat: an appointment, a task, a contact or a group: is offered as a file, itself or attached', () => {
  const oneOff = Buffer.from(`${'00'.repeat(4)}812b1fa4bea310199d6e00dd010f540200000000`, 'hex');
  const members = Buffer.concat([oneOff, Buffer.from('Bo\0SMTP\0bo@a.test\0')]);
  for (const [kind, values, file, content] of [
    ['Appointment', meetingOf('m', 3).values, 'Plan.ics', /^DTSTART:20270203T090000Z$.*^LOCATION:Room Seven$/ms],
    ['Task', {}, 'Plan.ics', /^BEGIN:VTODO$/m],
    ['Contact', { 14876: '+49 1' }, 'Plan.vcf', /^TEL;TYPE=CELL:\+49 1$/m],
    ['DistList', { [named(propertySets.address, 0x8054)]: members }, 'Plan.vcf', /MEMBER:mailto:bo@a\.test$/m],
  ] as const) {
    const item = { values: { ...values, [CLASS]: `IPM.${kind}` }, attachments: [fileOf('a.txt', 'first')] };
    const itself = covered('', item);
    assert.deepEqual(itself.files, ['2_2 a.txt', `2_3 ${file}`]);
    assert.doesNotMatch(itself.contents[1] ?? '', /^(METHOD|ATTACH|ATTENDEE)/m);
    const attached = covered('', { values: {}, attachments: [{ item: { values: { ...item.values, 55: 'Plan' } } }] });
    assert.deepEqual(attached.files, [`2_2 ${file}`]);
    for (const { contents } of [itself, attached]) assert.match(contents.at(-1) ?? '', content);
  }
  assert.deepEqual(covered('', { values: { [CLASS]: 'IPM.Appointment' } }).files, ['2 winmail.dat']);
});
