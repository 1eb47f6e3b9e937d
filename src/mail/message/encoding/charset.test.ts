import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import iconv from 'iconv-lite';
import { decodeCharset, decodeCharsetInPieces, decodeRawText } from './charset.ts';
import { rawText } from './raw-text.ts';

test('charset: known and unknown names: text in every case', () => {
  assert.equal(decodeCharset(Buffer.from([0xe4]), 'ISO-8859-1'), 'ä');
  assert.equal(decodeCharset(Buffer.from([0x84]), 'cp437'), 'ä');
  assert.equal(decodeCharset(Buffer.from('+AOQ-'), 'utf-7'), 'ä');
  assert.equal(decodeCharset(Buffer.from([0xff]), 'utf-8'), '\u{fffd}');
  assert.equal(decodeCharset(Buffer.from('ä'), 'x-unknown'), 'ä');
  assert.equal(decodeCharset(Buffer.from([0xe4]), undefined), 'ä');
  assert.equal(decodeCharset(Buffer.from('abc'), 'base64'), 'abc');
  for (const name of ['__proto__', 'constructor', 'hz-gb-2312', 'iso-2022-kr', '\0', 'x'.repeat(1_000)]) {
    assert.equal(typeof decodeCharset(Buffer.from('abc'), name), 'string');
  }
});

test('charset: names as mail programs write them: the charset that is meant', () => {
  const names: readonly (readonly [text: string, bytes: number[], names: string])[] = [
    ['ä', [0xc3, 0xa4], 'utf8 UTF_8 "utf-8" x-utf-8 utf8mb4 cp65001 unicode-1-1-utf-8 x-unknown unknown-8bit'],
    [
      'ä',
      [0xe4],
      'latin1 latin-1 iso_8859_1 iso8859-1 8859-1 ISO-8859-1:1987 iso-latin-1 cp1252 win-1252 ansi us-ascii',
    ],
    ['ж', [0xe6], 'windows-1251 win1251 cp-1251 x-cp1251'],
    ['ж', [0xd6], 'koi8-r KOI8R koi-8-r'],
    ['ア', [0x83, 0x41], 'x-sjis sjis shift_jis shift-jis cp932 ms932 windows-31j x-ms-cp932'],
    ['中', [0xd6, 0xd0], 'gb2312 x-gbk cp936 euc-cn gb18030 gb18030-2000'],
    ['가', [0xb0, 0xa1], 'ks_c_5601-1987 euc-kr cp949 x-windows-949 uhc'],
    ['ア', [0x1b, 0x24, 0x42, 0x25, 0x22, 0x1b, 0x28, 0x42], 'iso-2022-jp ISO2022JP iso-2022-jp-2 cp50220 cp50221'],
    ['a가b', [0x1b, 0x24, 0x29, 0x43, 0x61, 0x0e, 0x30, 0x21, 0x0f, 0x62], 'iso-2022-kr csISO2022KR'],
    ['a~中b', [0x61, 0x7e, 0x7e, 0x7e, 0x7b, 0x56, 0x50, 0x7e, 0x7d, 0x62], 'hz-gb-2312'],
  ];
  for (const [text, bytes, list] of names) {
    for (const name of list.split(' ')) assert.equal(decodeCharset(Buffer.from(bytes), name), text, name);
  }
});

test('charset: raw bytes of a header: by the charset of the message if they fit, else by what they look like', () => {
  const raw = rawText(Buffer.from([0xf0, 0xd2, 0xc9]));
  assert.equal(
    decodeRawText(raw, () => 'koi8-r'),
    'При',
  );
  assert.equal(
    decodeRawText(raw, () => 'utf-8'),
    'ðÒÉ',
  );
  assert.equal(
    decodeRawText('käse', () => 'koi8-r'),
    'käse',
  );
  assert.equal(
    decodeRawText('\x1b$B%"\x1b(B', () => 'iso-2022-jp'),
    'ア',
  );
});

test('charset: any bytes in any charset: a text, never an error', async () => {
  const name = fc.constantFrom('iso-2022-kr', 'hz', 'iso-2022-jp', 'utf-16', 'utf-7', 'gb18030', 'x-', 'cp', '"');
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 30 }), name, (bytes, charset) => {
      assert.ok(decodeCharset(bytes, charset).isWellFormed());
    }),
  );
});

test('charset: East Asian and Arabic code pages: every character is decoded, also in pieces', () => {
  const syllables = Array.from({ length: 11_172 }, (_, at) => String.fromCharCode(0xac00 + at)).join('');
  const korean = iconv.encode(syllables, 'cp949');
  for (const name of ['ks_c_5601-1987', 'euc-kr', 'cp949', 'x-windows-949']) {
    assert.equal(decodeCharset(korean, name), syllables, name);
    assert.equal([...decodeCharsetInPieces(korean, name, 999)].join(''), syllables, name);
  }
  for (const [names, hex, text] of [
    ['euc-kr cp51949', '8c63b9e6', '똠방'],
    ['big5 big5-hkscs', '9def', '嘅'],
    ['cp51936 x-cp20936 windows-20936', 'd6d0cec4', '中文'],
    ['cp708 asmo-708', 'd3e4c7e5', 'سلام'],
    ['cp10007', '8fe0', 'Па'],
    ['iso-2022-jp', '1b244225220d0a41', 'ア\r\nA'],
  ] as const)
    for (const name of names.split(' ')) assert.equal(decodeCharset(Buffer.from(hex, 'hex'), name), text, name);
});
