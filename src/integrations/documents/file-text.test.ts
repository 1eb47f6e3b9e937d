import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseMessage } from '../../mail/message/mime.ts';
import { mayHaveAttachedFiles } from '../../mail/search/attachment-text.ts';
import { attachedFiles, fileText } from './file-text.ts';
import { FoundText } from './found-text.ts';
import { documentLimits } from './limits.ts';
import { JAPANESE_PDF, mailWith, pdfOf, SAMPLE_NAMES, sample, zipOf } from './testing/documents.ts';
import { readWorkbook } from './workbook-text.ts';

const read = (bytes: Buffer | string, limits = {}) =>
  fileText({ bytes: Buffer.from(bytes) }, { ...documentLimits, ...limits });
const OPEN_NAMES = SAMPLE_NAMES.filter((name) => !name.startsWith('locked'));
const NOTHING = { folded: '', isWhole: false };

test('file text: each format from LibreOffice: body, cells, notes and headers are read', async () => {
  assert.equal(OPEN_NAMES.length, 11);
  for (const name of OPEN_NAMES) {
    const { folded, isWhole } = await read(sample(name));
    const own = name.startsWith('letter') ? ['letterhead'] : name.startsWith('sheet') ? ['1234.56 0.123456789'] : [];
    const wanted = ['prices agreed for falcon', 'grusse & спасибо', ' 48213', 'side remark', ...own];
    assert.deepEqual([isWhole, wanted.filter((text) => !folded.includes(text))], [true, []], `${name}: ${folded}`);
    assert.doesNotMatch(folded, /click to|left48213|xmlns/, name);
  }
});

test('file text: encrypted, cut, scanned or unknown: it is not whole', async () => {
  const locked = SAMPLE_NAMES.filter((name) => name.startsWith('locked'));
  assert.equal(locked.length, 5);
  for (const name of locked) assert.deepEqual(await read(sample(name)), NOTHING, name);
  for (const name of OPEN_NAMES.filter((each) => !each.endsWith('.rtf')))
    assert.equal((await read(sample(name).subarray(0, sample(name).length / 2))).isWhole, false, name);
  for (const bytes of [pdfOf('0 0 9 9 re f'), "7z\xbc\xaf'\x1c\0", '-----BEGIN PGP MESSAGE-----\n'])
    assert.equal((await read(bytes)).isWhole, false);
  assert.deepEqual(await read(Buffer.from('\x89PNG\r\n\x1a\n\0', 'latin1')), { folded: '', isWhole: true });
});

test('file text: a changed byte in any format: it ends, and a ZIP file never gives other text as whole', async () => {
  const names = OPEN_NAMES.filter((name) => !name.endsWith('.pdf'));
  const change = fc.property(fc.constantFrom(...names), fc.nat(), fc.nat(255), async (name, at, byte) => {
    const bytes = Buffer.from(sample(name));
    bytes[at % bytes.length] = byte;
    const { folded, isWhole } = await read(bytes);
    if (isWhole && /x$|\.od.$/.test(name)) assert.doesNotMatch(folded, /prices agreed for (?!fal)/);
  });
  await fc.assert(change, { numRuns: 200 });
  const damaged = zipOf({ 'a.txt': 'first', 'b.txt': 'second' });
  damaged.writeUInt32LE(1, damaged.indexOf('PK\x01\x02') + 16);
  assert.deepEqual(await read(damaged), { folded: 'a.txt b.txt second', isWhole: false });
});

test('file text: inflating files: each limit holds, and the text before it is kept', async () => {
  const spaces = ' '.repeat(100_000);
  const archive = zipOf({ a: 'first', b: spaces, c: `${spaces}last` });
  assert.deepEqual(await read(archive), { folded: 'a b c first last', isWhole: true });
  assert.deepEqual(await read(archive, { unpackedBytes: 150_000 }), { folded: 'a b c first ', isWhole: false });
  assert.deepEqual(await read(zipOf({ a: `${spaces}last` }, 10)), { folded: 'a', isWhole: false });
  assert.deepEqual(await read('one two three', { characters: 8 }), { folded: ' one two', isWhole: false });
  const nested = (depth: number): Buffer => (depth === 1 ? sample('letter.docx') : zipOf({ a: nested(depth - 1) }));
  assert.match((await read(nested(documentLimits.depth))).folded, /falcon/);
  assert.equal((await read(nested(documentLimits.depth + 1))).isWhole, false);
  const entities = '<!DOCTYPE d [<!ENTITY a "ha"><!ENTITY b "&a;&a;">]><w:p><w:t>&b;</w:t></w:p>';
  assert.equal((await read(zipOf({ '[Content_Types].xml': '', 'word/document.xml': entities }))).folded, ' &b;');
});

test('file text: texts, saved mail and CJK fonts: each is decoded', async () => {
  const cases: readonly (readonly [Buffer | string, RegExp])[] = [
    [Buffer.from('\ufeffname;Müller', 'utf16le'), /name;muller/],
    [Buffer.from('Müller', 'latin1'), /muller/],
    ['<html><p>Fal<b>con</b>', /falcon/],
    [mailWith([sample('letter.odt')]), /see attached.*falcon/],
    [JAPANESE_PDF, /日本/],
  ];
  for (const [bytes, wanted] of cases) {
    const { folded, isWhole } = await read(bytes);
    assert.ok(isWhole && wanted.test(folded), `${wanted}: ${folded}`);
  }
});

test('file text: a string of Excel that continues in another width: it stays one word', () => {
  const record = (type: number, ...bytes: number[]) => Buffer.of(type, 0, bytes.length, 0, ...bytes);
  const strings = record(0xfc, 2, 0, 0, 0, 2, 0, 0, 0, 3, 0, 8, 1, 0, 0x61, 0x62);
  const found = new FoundText(documentLimits);
  readWorkbook(Buffer.concat([strings, record(0x3c, 1, 0x4b, 4, 9, 9), record(0x3c, 9, 9, 1, 0, 0, 0x7a)]), found);
  assert.equal(found.text, '\nabы\nz');
});

test('attached files: by type, name and nesting: the structure never hides a file that would be read', () => {
  const inner = mailWith([Buffer.from('x')]);
  const cases: readonly (readonly [string, number])[] = [
    ['Subject: plain\r\n\r\nx', 0],
    ['Content-Type: image/png; name=a.png\r\n\r\nx', 0],
    ['Content-Type: application/pgp-signature\r\n\r\nx', 0],
    ['Content-Type: message/rfc822\r\n\r\nSubject: plain\r\n\r\nx', 0],
    ['Content-Type: text/plain; name=a.PDF\r\n\r\nx', 1],
    [`Content-Type: text/csv; name=a.csv\r\n\r\n${'x\r\n'.repeat(100_000)}`, 1],
    [`Content-Type: message/rfc822\r\n\r\n${inner}`, 1],
    [`Content-Type: message/rfc822\r\nContent-Transfer-Encoding: base64\r\n\r\n${btoa(inner)}`, 1],
  ];
  for (const [text, count] of cases) {
    const bytes = Buffer.from(text);
    const seen = [[...attachedFiles(bytes)].length, mayHaveAttachedFiles(parseMessage(bytes).root)];
    assert.deepEqual(seen, [count, count > 0], text.slice(0, 60));
  }
});

test('file text: a PDF with a comment, a form field and an embedded file: all are read', async () => {
  const annotations =
    '/Annots[<</Subtype/Text/Rect[0 0 9 9]/Contents(remark)>><</Subtype/Widget/FT/Tx/T(f)/V(filled)/Rect[0 0 9 9]>>]';
  const pdf = pdfOf('BT /F 9 Tf 9 9 Td (page) Tj ET')
    .toString('latin1')
    .replace('/Contents 4', `${annotations}$&`)
    .replace('/Pages 2', '/Names<</EmbeddedFiles<</Names[(a)<</F(a.txt)/EF<</F 5 0 R>>>>]>>>>$&')
    .replace('trailer', '5 0 obj <</Length 7>> stream\ninvoice\nendstream endobj\n$&');
  assert.deepEqual(await read(Buffer.from(pdf, 'latin1')), { folded: ' page remark filled invoice', isWhole: true });
});
