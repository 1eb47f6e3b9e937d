/**
 * Charsets by the names that clients give them in SEARCH. Programs spell them as they like (`ISO_8859-1`, `KOI8R`,
 * `ShiftJIS`), so names are compared by their letters and digits alone.
 */
import iconv from 'iconv-lite';

/** Throws a TypeError when the bytes are not in the charset. */
export type StrictDecoder = (bytes: Uint8Array) => string;

/** What is told when a name is unknown (RFC 3501 7.1, BADCHARSET): more are understood. */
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

/** Names that go together with none of the above by their letters, and that TextDecoder does not know either. */
const OTHER_NAMES: readonly (readonly [string, string])[] = [
  ['usascii', 'utf-8'],
  ['ascii', 'utf-8'],
  ['ansix341968', 'utf-8'],
  ['cp932', 'shift_jis'],
  ['cp936', 'gbk'],
  ['cp949', 'euc-kr'],
  ['uhc', 'euc-kr'],
  ['cp950', 'big5'],
  ['koi8', 'koi8-r'],
];

const labels = new Map<string, string>([
  ...CHARSET_NAMES.map((name) => [lettersOf(name), name] as const),
  ...OTHER_NAMES,
]);

const MAX_NAME_CHARACTERS = 64;

/** undefined for a charset that nobody here knows. */
export function charsetNamed(name: string): StrictDecoder | undefined {
  if (name.length > MAX_NAME_CHARACTERS) return undefined;
  const letters = lettersOf(name);
  const label = labels.get(letters) ?? [name, letters].find(isLabel);
  if (label !== undefined) {
    const decoder = new TextDecoder(label, { fatal: true });
    return (bytes) => decoder.decode(bytes);
  }
  // UTF-7 and code pages that the web forgot (CP437, CP850); iconv-lite refuses nothing.
  // Its other names are encodings of bytes.
  return /^(?:utf7$|cp|ibm|win|mac)/.test(letters) && iconv.encodingExists(letters)
    ? (bytes) => iconv.decode(bytes, letters)
    : undefined;
}

function lettersOf(name: string): string {
  return name.toLowerCase().replace(/[^a-z0-9]/g, '');
}

function isLabel(label: string): boolean {
  try {
    new TextDecoder(label);
    return true;
  } catch (error) {
    // How TextDecoder says that it does not know the name; there is no way to ask.
    if (error instanceof RangeError) return false;
    throw error;
  }
}
