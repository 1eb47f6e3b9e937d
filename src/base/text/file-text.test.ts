import assert from 'node:assert/strict';
import { test } from 'node:test';
import { narrowBytes, textOf } from './file-text.ts';

const TEXT = 'Name\r\nZoë 𝒜 Иван\r\n';
const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');

test('file text: each Unicode encoding, with or without its mark: gives the same text and the same narrow bytes', () => {
  for (const text of [TEXT, `\ufeff${TEXT}`]) {
    const wide = Buffer.from(text, 'utf16le');
    for (const bytes of [Buffer.from(text), wide, Buffer.from(wide).swap16(), Buffer.concat([wide, bytesOf('x')])]) {
      assert.equal(textOf(new Uint8Array(bytes)), TEXT);
      assert.deepEqual(Buffer.from(narrowBytes(bytes)), Buffer.from(TEXT));
    }
  }
  assert.equal(textOf(new Uint8Array()), '');
});

test('file text: Windows-1252: is read as text, and stays as it is in narrow bytes', () => {
  const bytes = bytesOf('J\xf6rg O\x92Brien;Concei\xe7\xe3o');
  assert.equal(textOf(bytes), 'Jörg O’Brien;Conceição');
  assert.deepEqual(narrowBytes(bytes), bytes);
});

test('file text: a workbook, or letters of an unknown code page: is refused, with what to do', () => {
  for (const start of ['PK\x03\x04\x14\x00', '\xd0\xcf\x11\xe0\xa1\xb1'])
    assert.throws(() => textOf(bytesOf(start)), /it is a workbook\. Save the sheet as CSV/);
  // Russian and Polish Windows, DOS, an old Mac, UTF-8 with one word of something else, and no text at all.
  for (const other of ['\xc8\xe2\xe0\xed', 'Pawe\xb3', 'J\x94rg', 'Ren\x8ee', 'J\xf6rg J\xc3\xb6rg', '\xf6\0'])
    assert.throws(
      () => textOf(bytesOf(`Name\n${other}`)),
      { message: 'line 2 has letters that are not UTF-8. Save the file as UTF-8' },
      other,
    );
});
