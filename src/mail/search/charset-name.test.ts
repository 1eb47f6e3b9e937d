import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CHARSET_NAMES, charsetNamed } from './charset-name.ts';

test('charset names: in any spelling: the charset that is meant', () => {
  const written: readonly (readonly [hex: string, text: string, names: string])[] = [
    ['fc', 'ü', 'ISO-8859-1 iso_8859-1 ISO8859-1 latin1 l1 CP1252 windows-1252 ISO-8859-15 x-cp1252'],
    ['b1', 'ą', 'ISO-8859-2 latin2 iso88592'],
    ['ef', 'п', 'windows-1251 CP1251 win-1251'],
    ['d0', 'п', 'KOI8-R koi8r KOI8_R koi8-u'],
    ['93fa967b', '日本', 'Shift_JIS SHIFT-JIS ShiftJIS sjis x-sjis CP932 windows-31j MS_Kanji'],
    ['1b2442467c4b5c1b2842', '日本', 'ISO-2022-JP iso2022jp'],
    ['c6fccbdc', '日本', 'EUC-JP eucjp x-euc-jp'],
    ['c7d18c63', '한똠', 'EUC-KR euckr ks_c_5601-1987 cp949'],
    ['d6d0', '中', 'GB18030 gb-18030 GBK GB2312 cp936'],
    ['a4a4', '中', 'Big5 BIG-5 big5-hkscs cp950'],
    ['81', 'ü', 'CP850 ibm437'],
    ['2b4150772d', 'ü', 'UTF-7'],
    ['c3bc', 'ü', 'utf-8 UTF8 utf_8'],
    ['78', 'x', 'us-ascii ASCII ANSI_X3.4-1968'],
  ];
  for (const [hex, text, names] of written)
    for (const name of names.split(' ')) assert.equal(charsetNamed(name)?.(Buffer.from(hex, 'hex')), text, name);
});

test('charset names: those that are told: all are understood', () => {
  for (const name of CHARSET_NAMES) assert.equal(charsetNamed(name)?.(Buffer.from('x')), 'x', name);
});

test('charset names: unknown ones, and encodings that are no charsets: none', () => {
  for (const name of ['', 'X-Y', 'base64', 'hex', 'binary', 'x'.repeat(10_000), '__proto__'])
    assert.equal(charsetNamed(name), undefined, name);
});

test('charset names: bytes that are not in the charset: an error, no guess', () => {
  assert.throws(() => charsetNamed('utf-8')?.(Buffer.from([0xff])), TypeError);
  assert.throws(() => charsetNamed('Shift_JIS')?.(Buffer.from([0x82])), TypeError);
});
