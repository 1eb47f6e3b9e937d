/** Decodes a text part into an EmailBodyValue (RFC 8621 4.1.4). Only as much is read as the value may hold. */
import { isAscii, isUtf8 } from 'node:buffer';
import type { YieldTurn } from '../../base/async/turns.ts';
import { type Pieces, partOf } from '../../base/pieces.ts';
import { KIB } from '../../base/units.ts';
import { decodeCharset } from '../../mail/message/charset.ts';
import { canDecode } from '../../mail/message/decoded-part.ts';
import type { Part } from '../../mail/message/mime.ts';
import { findParameter } from '../../mail/message/parameters.ts';
import { decodableLength, decodeTransferEncoding } from '../../mail/message/transfer-encoding.ts';
import { contentCharset } from '../../mail/search/decoded-text.ts';
import { MAX_BODY_VALUE_BYTES } from './limits.ts';
import { canDecodeCharset } from './read-header.ts';

export interface BodyValue {
  readonly value: string;
  readonly isEncodingProblem: boolean;
  readonly isTruncated: boolean;
}

const STEP_BYTES = 64 * KIB;
/** A line end in UTF-16 becomes one byte of the value. */
const MAX_SHRINK_FACTOR = 4;
const REPLACEMENT = '\ufffd';

/** `encoding` is what the part's header declares. The structure has `7bit` for an unknown one. */
export async function readBodyValue(
  message: Pieces,
  part: Part,
  { maxBytes, encoding = part.encoding }: { maxBytes: number; encoding?: string | undefined },
  yieldTurn: YieldTurn,
): Promise<BodyValue> {
  const wantedBytes = Math.min(maxBytes * MAX_SHRINK_FACTOR, MAX_BODY_VALUE_BYTES);
  const { content, isWhole } = await decodeStart(message, part, wantedBytes, yieldTurn);
  const decoded = decodeCharset(content, contentCharset(part, content));
  const text = !isWhole && decoded.endsWith(REPLACEMENT) ? decoded.slice(0, -1) : decoded;
  const value = (await withLineFeeds(text, yieldTurn)).toWellFormed();
  const isTruncated = !isWhole || Buffer.byteLength(value) > maxBytes;
  return {
    value: isTruncated ? truncate(value, maxBytes, part.subtype === 'html') : value,
    isEncodingProblem: !canDecode(encoding) || hasCharsetProblem(part, content, text),
    isTruncated,
  };
}

async function decodeStart(message: Pieces, part: Part, wantedBytes: number, yieldTurn: YieldTurn) {
  const { sizeBytes, read } = partOf(message, part.bodyStart, part.bodyEnd);
  const chunks: Buffer[] = [];
  let offset = 0;
  for (let decodedBytes = 0; offset < sizeBytes && decodedBytes <= wantedBytes; ) {
    const bytes = await read(offset, STEP_BYTES);
    const length = offset + STEP_BYTES >= sizeBytes ? bytes.length : decodableLength(bytes, part.encoding);
    const chunk = decodeTransferEncoding(bytes.subarray(0, length), part.encoding);
    chunks.push(chunk);
    decodedBytes += chunk.length;
    offset += length;
    await yieldTurn();
  }
  const [content, isWhole] = [Buffer.concat(chunks), offset === sizeBytes];
  // Half a character at the end would make unlabelled UTF-8 look like another charset.
  return { content: isWhole ? content : content.subarray(0, characterStart(content, content.length - 1)), isWhole };
}

async function withLineFeeds(text: string, yieldTurn: YieldTurn): Promise<string> {
  let result = '';
  for (let start = 0; start < text.length; ) {
    const end = start + STEP_BYTES + (text[start + STEP_BYTES] === '\n' ? 1 : 0);
    await yieldTurn();
    result += text.slice(start, end).split('\r\n').join('\n');
    start = end;
  }
  return result;
}

function hasCharsetProblem(part: Part, content: Buffer, text: string): boolean {
  const label = findParameter(part.parameters, 'charset')?.toLowerCase() || 'us-ascii';
  if (label === 'us-ascii') return !isAscii(content);
  if (label === 'utf-8') return !isUtf8(content);
  return !canDecodeCharset(label) || text.includes(REPLACEMENT);
}

/** Cuts neither a character nor an HTML tag in two. */
function truncate(text: string, maxBytes: number, isHtml: boolean): string {
  const bytes = Buffer.from(text.slice(0, maxBytes + 1));
  const start = bytes.toString('utf8', 0, characterStart(bytes, Math.min(maxBytes, bytes.length)));
  const openTag = isHtml ? start.lastIndexOf('<') : -1;
  return openTag !== -1 && !start.includes('>', openTag) ? start.slice(0, openTag) : start;
}

/** Where the UTF-8 character begins that has a byte at `offset`. */
function characterStart(bytes: Buffer, offset: number): number {
  let start = offset;
  while (start > Math.max(0, offset - 3) && ((bytes[start] ?? 0) & 0xc0) === 0x80) start -= 1;
  return start;
}
