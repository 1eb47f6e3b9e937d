/**
 * Decodes bytes in a named charset with iconv-lite, because Node's TextDecoder garbles Korean and Hong Kong Chinese.
 * Nothing throws: invalid input becomes U+FFFD, and an unknown charset is read as UTF-8 if that is valid, otherwise as
 * Windows-1252.
 */

import { isUtf8 } from 'node:buffer';
import iconv from 'iconv-lite';
import { asBuffer } from '../../../base/bytes.ts';
import { formerDecoder, isFormerDecoding } from './former-decoding.ts';
import { rawTextBytes } from './raw-text.ts';
import { decodeHz, decodeIso2022Kr, withClosedRuns } from './shifted-charset.ts';

/**
 * The size of the decoder cache. There are fewer real charsets, but names from messages must not grow it without limit.
 */
const MAX_KEPT_DECODERS = 128;
const MAX_CHARSET_NAME_CHARACTERS = 64;

type Decode = (bytes: Uint8Array) => string;

const decoders = new Map<string, Decode>();

/**
 * `charset` is the name in the message. For undefined, us-ascii and unknown names, it guesses between UTF-8 and
 * Windows-1252.
 */
export function decodeCharset(bytes: Uint8Array, charset: string | undefined): string {
  const label = (charset ?? '').trim().toLowerCase();
  if (saysNothing(label)) return decodeUnlabelled(bytes);
  if (isFormerDecoding()) return findDecoder(label)(bytes);
  let decode = decoders.get(label);
  if (decode === undefined) {
    decode = findDecoder(label);
    if (decoders.size < MAX_KEPT_DECODERS) decoders.set(label, decode);
  }
  return decode(bytes);
}

/** Like `decodeCharset`, but decodes about `pieceBytes` for each piece of text. */
export function* decodeCharsetInPieces(
  bytes: Buffer,
  charset: string | undefined,
  pieceBytes: number,
): Generator<string> {
  if (bytes.length <= pieceBytes) return yield decodeCharset(bytes, charset);
  const label = (charset ?? '').trim().toLowerCase();
  const known = saysNothing(label)
    ? undefined
    : spellings(label).find((name) => SHIFTED.has(name) || knownDecoder(name));
  const decoder = streamDecoder(known ?? (isUtf8(bytes) ? 'utf-8' : 'windows-1252'));
  for (let start = 0; start < bytes.length;) {
    const piece = bytes.subarray(start, start + pieceBytes);
    // The decoders of SHIFTED keep no state, but their runs end with the line.
    const length = piece.lastIndexOf('\n') + 1 || piece.length;
    yield decoder.write(piece.subarray(0, length));
    start += length;
  }
  yield decoder.end() ?? '';
}

function streamDecoder(name: string): { write(bytes: Buffer): string; end(): string | undefined } {
  const shifted = SHIFTED.get(name);
  if (shifted !== undefined) return { write: shifted, end: () => '' };
  const decoder = iconv.getDecoder(name);
  return { write: (bytes) => decoder.write(repaired(bytes, name)), end: () => decoder.end() };
}

/** False where `decodeCharset` guesses. */
export function isKnownCharset(charset = ''): boolean {
  const label = charset.trim().toLowerCase();
  return !saysNothing(label) && findDecoder(label) !== decodeUnlabelled;
}

function saysNothing(label: string): boolean {
  return label === '' || label === 'us-ascii' || label === 'ascii' || label.length > MAX_CHARSET_NAME_CHARACTERS;
}

/** Decodes text that has no declared charset. */
function decodeUnlabelled(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return asBuffer(bytes).toString('utf8');
  return iconv.decode(bytes, 'windows-1252');
}

/**
 * Returns the charset that a message declares for its text. It is lazy, because finding it may read the whole message.
 */
export type Charset = () => string | undefined;

/**
 * Decodes the raw bytes in a header's text with the message's charset. Bytes that are invalid in it are assumed to be
 * in another one.
 */
export function decodeRawText(text: string, charset: Charset): string {
  if (text.isWellFormed() && !SHIFTS.some((shift) => text.includes(shift))) return text;
  const label = charset();
  if (text.isWellFormed() && !(label !== undefined && isShiftedCharset(label))) return text;
  const bytes = rawTextBytes(text);
  const decoded = decodeCharset(bytes, label);
  return decoded.includes('\ufffd') ? decodeUnlabelled(bytes) : decoded;
}

/**
 * The sequences that begin a non-ASCII run in a shifted charset. UTF-7's plus sign is left out, because every date has
 * one.
 */
const SHIFTS = ['\u001b', '\u000e', '~{'];

/** Shifted charsets are 7-bit, and use ASCII bytes for other characters too. */
export function isShiftedCharset(charset: string): boolean {
  return /^(iso-?2022-|utf-?7|hz)/i.test(charset);
}

function findDecoder(label: string): Decode {
  for (const name of spellings(label)) {
    const decode = SHIFTED.get(name) ?? knownDecoder(name);
    if (decode !== undefined) return decode;
  }
  return decodeUnlabelled;
}

const SHIFTED = new Map<string, Decode>([
  ['iso-2022-kr', decodeIso2022Kr],
  ['csiso2022kr', decodeIso2022Kr],
  ['hz-gb-2312', decodeHz],
  ['hz', decodeHz],
]);

/** Names that real mail has and iconv-lite does not know. */
const ALIASES: readonly (readonly [RegExp, string])[] = [
  [/^(?:utf[-_ ]?8.*|cp65001)$/, 'utf-8'],
  [/^(?:iso-?2022-?jp.*|cp5022\d)$/, 'iso-2022-jp'],
  [/^iso-?2022-?kr$/, 'iso-2022-kr'],
  [/^(?:iso[-_ ]?)?8859[-_ ]?(\d+).*$/, 'iso-8859-$1'],
  [/^(?:iso-)?latin[-_ ]?1$|^ansi$/, 'windows-1252'],
  [/^(?:windows|win|ms)[-_ ]?(125\d|874).*$/, 'windows-$1'],
  [/^(?:ms-?)?cp[-_ ]?(\d+)$/, 'cp$1'],
  [/^(?:windows-949|uhc)$/, 'euc-kr'],
  [/^gb-?18030.*$/, 'gb18030'],
];

/** Windows code pages that iconv-lite has under another name, or as a part of a larger charset. */
const CODE_PAGES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'iso-8859-6': [708],
    shift_jis: [10_001],
    big5: [10_002],
    'euc-kr': [10_003, 20_949, 51_949],
    'euc-jp': [20_932, 51_932],
    gbk: [10_008, 20_936, 51_936],
    macgreek: [10_006],
    maccyrillic: [10_007],
    macromania: [10_010],
    macukraine: [10_017],
    maccenteuro: [10_029],
    maciceland: [10_079],
    macturkish: [10_081],
    maccroatian: [10_082],
  }).flatMap(([name, pages]) => pages.map((page) => [String(page), name] as const)),
);

function* spellings(label: string): Generator<string> {
  yield label;
  const bare = label.replace(/^["' ]+|["' ]+$/g, '').replace(/^x-/, '');
  yield bare;
  for (const [pattern, name] of ALIASES) if (pattern.test(bare)) yield bare.replace(pattern, name);
  const page = CODE_PAGES.get(bare.replace(/^(?:(?:ms-?)?cp|windows)[-_ ]?/, ''));
  if (page !== undefined && !isFormerDecoding()) yield page;
}

function knownDecoder(label: string): Decode | undefined {
  const former = isFormerDecoding() ? formerDecoder(label) : undefined;
  if (former !== undefined || NOT_CHARSETS.has(label) || !iconv.encodingExists(label)) return former;
  return (bytes) => iconv.decode(repaired(bytes, label), label);
}

function repaired(bytes: Uint8Array, label: string): Uint8Array {
  return /2022.?jp/.test(label) ? withClosedRuns(bytes) : bytes;
}

/** Names that iconv-lite accepts although they are encodings of bytes, and not charsets. */
const NOT_CHARSETS = new Set(['base64', 'hex', 'binary', 'utf-7-imap', 'utf7imap']);
