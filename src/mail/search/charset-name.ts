/**
 * Finds a charset by the name that a client gives in SEARCH. Programs spell names in many ways (`ISO_8859-1`, `KOI8R`,
 * `ShiftJIS`), so only letters and digits are compared.
 */
import iconv from 'iconv-lite';
import { isKnownCharset } from '../message/encoding/charset.ts';

/** Throws a TypeError when the bytes are not in the charset. */
export type StrictDecoder = (bytes: Uint8Array) => string;

/** The names that a BADCHARSET response lists (RFC 3501 7.1). More than these are understood. */
export const CHARSET_NAMES: readonly string[] = [
  'UTF-8',
  'US-ASCII',
  ...[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 13, 14, 15, 16].map((part) => `ISO-8859-${part}`),
  ...[1250, 1251, 1252, 1253, 1254, 1255, 1256, 1257, 1258].map((page) => `windows-${page}`),
  'KOI8-R',
  'KOI8-U',
  'Shift_JIS',
  'EUC-JP',
  'ISO-2022-JP',
  'EUC-KR',
  'GB2312',
  'GBK',
  'GB18030',
  'Big5',
];

/** Aliases whose letters match none of the names above, and that iconv-lite does not know, or reads as 7-bit. */
const OTHER_NAMES: readonly (readonly [string, string])[] = [
  ['usascii', 'utf-8'],
  ['ascii', 'utf-8'],
  ['ansix341968', 'utf-8'],
  ['uhc', 'euc-kr'],
];

const labels = new Map<string, string>([
  ...CHARSET_NAMES.map((name) => [lettersOf(name), name] as const),
  ...OTHER_NAMES,
]);

const MAX_NAME_CHARACTERS = 64;

/** Undefined for an unknown charset. */
export function charsetNamed(name: string): StrictDecoder | undefined {
  if (name.length > MAX_NAME_CHARACTERS) return undefined;
  const letters = lettersOf(name);
  const label =
    labels.get(letters) ?? [name, letters].find((each) => isKnownCharset(each) && iconv.encodingExists(each));
  return label === undefined ? undefined : (bytes) => iconv.decode(bytes, label, { fatal: true });
}

function lettersOf(name: string): string {
  return name.toLowerCase().replace(/[^a-z0-9]/g, '');
}
