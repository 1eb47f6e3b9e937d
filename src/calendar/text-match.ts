/** The collations and the substring search of CalDAV's and CardDAV's text-match (RFC 4790), in linear time. */
import { calendarLimits } from './limits.ts';

/** Normalisation sorts each run of combining marks in quadratic time, so a long text is normalised in pieces. */
const PIECES = /.{1,64}(?:\p{M}{1,8})?/gsu;

const isAscii = (text: string): boolean => Buffer.byteLength(text) === text.length;

export const COLLATIONS = {
  'i;octet': (text: string) => text,
  'i;ascii-casemap': (text: string) =>
    isAscii(text) ? text.toUpperCase() : text.replace(/[a-z]+/g, (run) => run.toUpperCase()),
  'i;unicode-casemap': (text: string) =>
    isAscii(text) ? text.toUpperCase() : text.toUpperCase().replace(PIECES, (piece) => piece.normalize('NFKD')),
};

/** Knuth-Morris-Pratt, from the first place where the key's beginning occurs. */
export function containsText(text: string, key: string): boolean {
  const first = key.length > text.length ? -1 : text.indexOf(key.slice(0, calendarLimits.shortTextCharacters));
  if (first < 0 || key.length <= calendarLimits.shortTextCharacters) return first >= 0;
  const borders = new Int32Array(key.length);
  const advance = (matched: number, code: number): number => {
    let length = matched;
    while (length > 0 && key.charCodeAt(length) !== code) length = borders[length - 1] ?? 0;
    return key.charCodeAt(length) === code ? length + 1 : 0;
  };
  for (let index = 1; index < key.length; index++)
    borders[index] = advance(borders[index - 1] ?? 0, key.charCodeAt(index));
  let matched = 0;
  for (let index = first; index < text.length && matched < key.length; index++)
    matched = advance(matched, text.charCodeAt(index));
  return matched === key.length;
}
