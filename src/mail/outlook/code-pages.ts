/** Windows code pages, by which Outlook names character sets. */
import { isAscii, isUtf8 } from 'node:buffer';
import { decodeCharset } from '../message/encoding/charset.ts';
import { isFormerDecoding } from '../message/encoding/former-decoding.ts';

const CHARSETS: ReadonlyMap<number, string> = new Map([
  [932, 'shift_jis'],
  [936, 'gbk'],
  [949, 'euc-kr'],
  [950, 'big5'],
  [1200, 'utf-16le'],
  [10_000, 'macintosh'],
  [20_127, 'us-ascii'],
  [20_866, 'koi8-r'],
  [20_932, 'euc-jp'],
  [21_866, 'koi8-u'],
  [38_598, 'iso-8859-8'],
  [50_225, 'iso-2022-kr'],
  [51_932, 'euc-jp'],
  [51_949, 'euc-kr'],
  [52_936, 'hz-gb-2312'],
  [54_936, 'gb18030'],
  [65_000, 'utf-7'],
  [65_001, 'utf-8'],
]);

/** A name for `decodeCharset`, which guesses if it is undefined or unknown. */
export function charsetOf(codePage: number | undefined): string | undefined {
  if (codePage === undefined) return undefined;
  if (codePage > 28_590 && codePage <= 28_606) return `iso-8859-${codePage - 28_590}`;
  return CHARSETS.get(codePage) ?? `cp${codePage}`;
}

/**
 * Each code page in which Windows stores 8-bit strings, followed by the code pages that mail in the same script uses.
 */
const ANSI_CODE_PAGES: readonly (readonly [number, ...number[]])[] = [
  [874],
  [932, 20_932, 50_220, 50_221, 50_222, 51_932],
  [936, 52_936, 54_936],
  [949, 50_225, 51_949],
  [950],
  [1250, 28_592],
  [1251, 866, 20_866, 21_866, 28_595],
  [1252, 28_591, 28_605],
  [1253, 28_597],
  [1254, 28_599],
  [1255, 28_598, 38_598],
  [1256, 28_596],
  [1257, 28_594, 28_603],
  [1258],
];

/** Further pairs of that kind, which 0.5.0 lacked. */
const RARE_CODE_PAGES: typeof ANSI_CODE_PAGES = [
  [936, 20_936, 50_227, 51_936],
  [949, 20_949],
  [1250, 852],
  [1256, 708, 720],
];

/** The code page of the 8-bit strings in an item that states `codePage`. ASCII and Unicode do not tell. */
export function ansiCodePage(codePage: number | undefined): number | undefined {
  return (
    pageAmong(ANSI_CODE_PAGES, codePage) ?? (isFormerDecoding() ? undefined : pageAmong(RARE_CODE_PAGES, codePage))
  );
}

/**
 * Each code page, followed by its locales (MS-LCID 2.2). A number below 0x400 is a language in all its other regions.
 * English is left out, because computers with any code page run in it.
 */
const LOCALES: typeof ANSI_CODE_PAGES = [
  [874, 0x1e],
  [932, 0x11],
  [936, 0x04],
  [949, 0x12],
  [950, 0x404, 0xc04, 0x1404, 0x7c04],
  [1250, 0x05, 0x0e, 0x15, 0x18, 0x1a, 0x1b, 0x1c, 0x24, 0x42],
  [1251, 0x02, 0x19, 0x22, 0x23, 0x28, 0x2f, 0x3f, 0x40, 0x44, 0x50, 0x6d, 0x85],
  [1251, 0x82c, 0x843, 0xc1a, 0x1c1a, 0x201a, 0x281a, 0x301a],
  [1252, 0x03, 0x06, 0x07, 0x0a, 0x0b, 0x0c, 0x0f, 0x10, 0x13, 0x14, 0x16, 0x1d, 0x2d, 0x36, 0x38, 0x56],
  [1253, 0x08],
  [1254, 0x1f, 0x2c, 0x43],
  [1255, 0x0d],
  [1256, 0x01, 0x20, 0x29, 0x80, 0x8c],
  [1257, 0x25, 0x26, 0x27],
  [1258, 0x2a],
];

export function codePageOfLocale(locale: number | undefined): number | undefined {
  if (locale === undefined || isFormerDecoding()) return undefined;
  return pageAmong(LOCALES, locale & 0xffff, 1) ?? pageAmong(LOCALES, locale & 0x3ff, 1);
}

function pageAmong(groups: typeof ANSI_CODE_PAGES, wanted: number | undefined, fromIndex = 0): number | undefined {
  return wanted === undefined ? undefined : groups.find((group) => group.includes(wanted, fromIndex))?.[0];
}

const UTF8 = 65_001;
const DOUBLE_BYTE_PAGES: readonly (number | undefined)[] = [932, 936, 949, 950];

/** For an 8-bit string whose code page is only inferred. Some programs write UTF-8 there. */
export function decodeInferred(bytes: Buffer, codePage: number | undefined): string {
  if (isFormerDecoding()) return decodeCharset(bytes, charsetOf(codePage));
  const text = isUtf8(bytes) ? bytes.toString() : undefined;
  // A short East Asian word can be valid UTF-8 by chance, and then gives a row of two-byte letters.
  const isChance = DOUBLE_BYTE_PAGES.includes(codePage) && !/[^\0-\u07ff]|[a-z][À-ž]|[À-ž][a-z]/.test(text ?? '');
  if (text !== undefined && (isAscii(bytes) || !isChance)) return text;
  return decodeCharset(bytes, codePage === UTF8 ? undefined : charsetOf(codePage));
}
