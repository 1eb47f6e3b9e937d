/**
 * Decodes and encodes encoded words (RFC 2047). Adjacent words in the same charset are decoded as one run of bytes,
 * because senders split characters although the RFC forbids it. Invalid words stay as they are. The time is linear.
 */
import { type Charset, decodeCharset, decodeRawText, isShiftedCharset } from './charset.ts';
import { decodeBase64, decodeQ } from './transfer-encoding.ts';

interface EncodedWord {
  readonly charset: string;
  readonly bytes: Buffer;
  readonly end: number;
}

/** Decodes a header's text for display: raw bytes in the message's charset, and encoded words in their own. */
export function decodedWords(text: string, charset: Charset): string {
  return decodeEncodedWords(decodeRawText(text, charset));
}

/** `text` is an unfolded value. */
export function decodeEncodedWords(text: string): string {
  let position = text.indexOf('=?');
  if (position === -1) return text;
  const parts: string[] = [];
  let plainStart = 0;
  let run: { charset: string; chunks: Buffer[] } | undefined;
  while (position !== -1) {
    const word = readEncodedWord(text, position);
    if (word === undefined) {
      position = text.indexOf('=?', position + 2);
      continue;
    }
    const between = text.slice(plainStart, position);
    // Blanks between two encoded words belong to the encoding, not to the text (RFC 2047 6.2).
    const adjacent = run !== undefined && between.trim() === '';
    // Words in a shifted charset are not joined: each begins and ends in ASCII, and the decoder treats two adjacent
    // shift sequences as an error.
    if (run !== undefined && adjacent && run.charset === word.charset && !isShiftedCharset(word.charset))
      run.chunks.push(word.bytes);
    else {
      if (run !== undefined) parts.push(decodeCharset(Buffer.concat(run.chunks), run.charset));
      if (!adjacent) parts.push(between);
      run = { charset: word.charset, chunks: [word.bytes] };
    }
    plainStart = word.end;
    position = text.indexOf('=?', plainStart);
  }
  if (run !== undefined) parts.push(decodeCharset(Buffer.concat(run.chunks), run.charset));
  parts.push(text.slice(plainStart));
  return parts.join('');
}

const MAX_CHARSET_CHARACTERS = 80;

/**
 * Reads `=?charset*language?encoding?content?=` at `start`. Spaces in the content violate the RFC, but are common. The
 * content ends at the first `?`, so a failed attempt scans only as far as the next one.
 */
function readEncodedWord(text: string, start: number): EncodedWord | undefined {
  const charsetEnd = text.indexOf('?', start + 2);
  if (charsetEnd === -1 || charsetEnd - start - 2 > MAX_CHARSET_CHARACTERS) return undefined;
  const encoding = text.charAt(charsetEnd + 1).toLowerCase();
  if ((encoding !== 'b' && encoding !== 'q') || text.charAt(charsetEnd + 2) !== '?') return undefined;
  const contentStart = charsetEnd + 3;
  const contentEnd = text.indexOf('?', contentStart);
  if (contentEnd === -1 || text.charAt(contentEnd + 1) !== '=') return undefined;
  const named = text.slice(start + 2, charsetEnd);
  const star = named.indexOf('*');
  const charset = (star === -1 ? named : named.slice(0, star)).toLowerCase();
  if (charset === '') return undefined;
  const content = Buffer.from(text.slice(contentStart, contentEnd), 'latin1');
  return { charset, bytes: encoding === 'b' ? decodeBase64(content) : decodeQ(content), end: contentEnd + 2 };
}

/** Eleven characters in UTF-8 stay within the 75 that a word may have (RFC 2047 2). */
const WORD_CHARACTERS = /.{1,11}/gsu;

/** Encodes text in any script for a header field that we write. Text that needs encoded words is also folded. */
export function encodeWords(text: string): string {
  return /^[\x20-\x7e]*$/.test(text) && !text.includes('=?') ? text : asEncodedWords(text);
}

/** Always encodes, even ASCII. Encoded words can be folded where the text has no space. */
export function asEncodedWords(text: string): string {
  const words = text.match(WORD_CHARACTERS) ?? [];
  return words.map((word) => `=?utf-8?B?${Buffer.from(word).toString('base64')}?=`).join('\r\n ');
}
