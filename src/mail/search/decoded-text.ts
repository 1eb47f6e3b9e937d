/**
 * Decodes a message for searching: header fields, texts without transfer encoding, charset and markup, reports, and
 * attachment names. The work is bounded, because base64 and multi-byte charsets make small input expensive.
 *
 * It parses the message's bytes and ignores the stored structure, so that mail that an older parser misread is found
 * too. The index and the search without an index both use this file, so they always agree.
 */

import { MAX_HEADER_BYTES, MAX_HTML_CHARACTERS, MAX_SEARCH_TEXT_CHARACTERS, MAX_WHOLE_ADDRESSES } from '../limits.ts';
import { type Charset, decodeCharset } from '../message/encoding/charset.ts';
import { decodedWords, decodeEncodedWords } from '../message/encoding/encoded-word.ts';
import { decodeTransferEncoding } from '../message/encoding/transfer-encoding.ts';
import { addressesAsText, parseAddressList } from '../message/header/address-list.ts';
import type { Envelope } from '../message/header/envelope.ts';
import { type HeaderField, headerText, parseHeader } from '../message/header/header.ts';
import { decodedParameter, findParameter } from '../message/header/parameters.ts';
import type { MessageBytes } from '../message/message-bytes.ts';
import { type MessageStructure, type Part, parseMessage } from '../message/mime.ts';
import { TnefBudget } from '../outlook/tnef/budget.ts';
import { isTnefPart } from '../outlook/tnef/tnef-part.ts';
import { unpackTnef } from '../outlook/tnef/unpack.ts';
import { htmlText } from './html-text.ts';
import { plainText } from './plain-text.ts';

export interface DecodedField {
  readonly lowerName: string;
  /** Unfolded and decoded. */
  readonly value: string;
  /** For From, To, Cc and Bcc: the decoded addresses as in ENVELOPE. Lazy, because few searches need them. */
  readonly addresses?: () => string;
}

const SEARCHED_ADDRESS_FIELDS = new Set(['from', 'to', 'cc', 'bcc']);

/** Separates two texts. No search text has a NUL, so no phrase can match across them. */
const APART = '\0';
/** Browsers look for a page's charset within this many bytes. */
const META_BYTES = 1_024;
/** Bytes of a long text to read per wanted character. If that is too little, MAX_CHARACTER_BYTES applies. */
const USUAL_CHARACTER_BYTES = 2;
/** A quoted-printable UTF-8 character: no encoding in use needs more. */
const MAX_CHARACTER_BYTES = 12;
/** RFC 5322 2.1.1. */
const MAX_LINE_BYTES = 1_000;
const LF = 0x0a;

/** `header` is the message's own header. `whole` is called only if the header has bytes in an undeclared charset. */
export function decodedHeader(header: Buffer, whole: () => MessageBytes): DecodedField[] {
  const charset = once(() => textCharset(parseMessage(header).root) ?? textCharset(parseMessage(whole()).root));
  return parseHeader(header).map((field) => decodedField(header, field, charset));
}

/**
 * The texts that SUBJECT, FROM, TO, CC and BCC search. RFC 3501 6.4.4 names the envelope. The field as written counts
 * too, because the envelope omits comments.
 */
export function searchedTexts({ value, addresses }: DecodedField): readonly string[] {
  const shown = addresses?.() ?? '';
  return value.includes(shown) ? [value] : [value, shown];
}

/**
 * The searchable text of a message, up to `limit` characters: its texts, those of embedded messages (with their
 * headers) and of winmail.dat, and the names of its parts.
 */
export function decodedText(
  bytes: MessageBytes,
  limit = MAX_SEARCH_TEXT_CHARACTERS,
  structure = parseMessage(bytes),
): string {
  const texts: string[] = [];
  const room: Room = { characters: limit, htmlCharacters: MAX_HTML_CHARACTERS };
  const pending: OpenPart[] = [openMessage(bytes, structure, false)];
  for (let open = pending.pop(); open !== undefined && room.characters > 0; open = pending.pop()) {
    const enclosed = enclosedMessage(open);
    const content = enclosed === undefined ? contentText(open, room) : headerTextOf(enclosed, room);
    for (const text of [content, ...namesOf(open)]) {
      if (text === '' || room.characters === 0) continue;
      texts.push(text.slice(0, room.characters));
      room.characters -= Math.min(room.characters, text.length);
    }
    const inner = enclosed ?? unpackedMessage(open, room);
    if (inner !== undefined) pending.push(inner);
    else for (const part of open.part.children.toReversed()) pending.push({ ...open, part });
  }
  return texts.join(APART);
}

/** The parts that have no further parts, also those in embedded messages and in a winmail.dat that can be unpacked. */
export function* innermostParts(message: MessageBytes): Generator<Pick<OpenPart, 'bytes' | 'part'>> {
  const room: Room = { characters: Infinity, htmlCharacters: 0 };
  const pending: OpenPart[] = [openMessage(message, parseMessage(message), false)];
  for (let open = pending.pop(); open !== undefined; open = pending.pop()) {
    const inner = enclosedMessage(open) ?? unpackedMessage(open, room);
    if (inner !== undefined) pending.push(inner);
    else if (open.part.children.length === 0) yield open;
    else for (const part of open.part.children.toReversed()) pending.push({ ...open, part });
  }
}

/** The remaining budget for reading a message. */
interface Room {
  characters: number;
  htmlCharacters: number;
  tnef?: TnefBudget;
}

interface OpenPart {
  /** The bytes to which the part's offsets refer. */
  readonly bytes: MessageBytes;
  readonly part: Part;
  readonly charset: Charset;
  /** The bytes are those of an enclosed message that had a transfer encoding. */
  readonly wasEncoded: boolean;
  /** The envelope of the message that has the part. */
  readonly envelope: Envelope;
}

function openMessage(bytes: MessageBytes, { root, envelope }: MessageStructure, wasEncoded: boolean): OpenPart {
  return { bytes, part: root, charset: once(() => textCharset(root)), wasEncoded, envelope };
}

/** The message in a winmail.dat. Its header repeats that of the message around it, and so is left out of the text. */
function unpackedMessage({ bytes, part, wasEncoded, envelope }: OpenPart, room: Room): OpenPart | undefined {
  if (!isTnefPart(part) || room.characters === 0) return undefined;
  room.tnef ??= new TnefBudget();
  // The HTML of rich text would only repeat its words.
  const unpacked = unpackTnef(bytes, part, { envelope, budget: room.tnef, wantsHtml: () => false });
  return unpacked && openMessage(unpacked.bytes, unpacked.structure, wasEncoded);
}

/**
 * The message in a message/rfc822 or message/global (RFC 6532). It must not be encoded (RFC 2046 5.2.1), but sometimes
 * is. An encoded one inside another encoded one is not opened, so that a message is decoded at most once.
 */
function enclosedMessage({ bytes, part, wasEncoded }: OpenPart): OpenPart | undefined {
  const isEncoded = part.encoding === 'base64' || part.encoding === 'quoted-printable';
  if (part.message !== null && (!isEncoded || wasEncoded)) return openMessage(bytes, part.message, wasEncoded);
  if (part.type !== 'message' || !['rfc822', 'global'].includes(part.subtype) || wasEncoded) return undefined;
  const message = decodeTransferEncoding(bytes.subarray(part.bodyStart, part.bodyEnd), part.encoding);
  return openMessage(message, parseMessage(message), true);
}

/** The part's distinct names. */
function namesOf({ part, charset }: OpenPart): Iterable<string> {
  const fileName = decodedParameter(part.disposition?.parameters ?? [], 'filename', charset);
  const name = decodedParameter(part.parameters, 'name', charset);
  return new Set([fileName ?? '', name ?? '', decodedWords(part.description ?? '', charset)]);
}

/** '' for a part that is not text. Reports (RFC 3464, RFC 8098) and other `message/*` parts count as text. */
function contentText({ bytes, part }: OpenPart, room: Room): string {
  if (part.type !== 'text' && part.type !== 'message') return '';
  const isHtml = part.subtype === 'html';
  const limit = isHtml ? room.htmlCharacters : room.characters;
  const text = firstCharacters(bytes, part, limit);
  if (isHtml) {
    room.htmlCharacters -= text.length;
    return htmlText(text);
  }
  if (part.subtype === 'plain') return plainText(text, isDelSp(part));
  // A bounce returns the original header (RFC 6522) as it was written, with its encoded words.
  return part.subtype.endsWith('headers') ? decodeEncodedWords(text) : text;
}

function firstCharacters(bytes: MessageBytes, part: Part, limit: number): string {
  const usualEnd = part.bodyStart + limit * USUAL_CHARACTER_BYTES;
  const usual = usualEnd < part.bodyEnd ? textUpTo(bytes, part, usualEnd) : '';
  if (usual.length > limit) return usual.slice(0, limit);
  return textUpTo(bytes, part, Math.min(part.bodyEnd, part.bodyStart + limit * MAX_CHARACTER_BYTES)).slice(0, limit);
}

/** Decodes the part's bytes before `end`. */
export function textUpTo(bytes: MessageBytes, part: Part, end: number): string {
  const written = bytes.subarray(part.bodyStart, end);
  // Half a character at the end would make it look like another charset.
  const linesEnd = end === part.bodyEnd ? 0 : written.lastIndexOf(LF) + 1;
  const lines = linesEnd > 0 && written.length - linesEnd <= MAX_LINE_BYTES ? written.subarray(0, linesEnd) : written;
  const content = decodeTransferEncoding(lines, part.encoding);
  return decodeCharset(content, contentCharset(part, content));
}

/** The charset of a text part, given the start of its decoded content. Undefined if it has to be guessed. */
export function contentCharset(part: Part, content: Buffer): string | undefined {
  return namedCharset(part) ?? (part.subtype === 'html' ? metaCharset(content) : undefined);
}

/** Also undefined for us-ascii, which is only the default. */
function namedCharset(part: Part): string | undefined {
  const charset = findParameter(part.parameters, 'charset');
  return charset?.toLowerCase() === 'us-ascii' ? undefined : charset;
}

/** The charset in the page's meta tag. Browsers and mail programs use it if the mail declares none. */
function metaCharset(content: Buffer): string | undefined {
  const charset = /<meta\s[^>]*charset\s*=\s*["']?([^\s"'/>;]+)/i.exec(content.toString('latin1', 0, META_BYTES))?.[1];
  // A page that really was in one of these charsets could not have been read this far.
  return charset === undefined || /^(?:utf-?16|ucs|unicode)/i.test(charset) ? undefined : charset;
}

export function isDelSp({ parameters }: Part): boolean {
  const is = (name: string, value: string): boolean => findParameter(parameters, name)?.toLowerCase() === value;
  return is('format', 'flowed') && is('delsp', 'yes');
}

function headerTextOf({ bytes, part, charset }: OpenPart, room: Room): string {
  const header = bytes.subarray(part.headerStart, Math.min(part.headerEnd, part.headerStart + MAX_HEADER_BYTES));
  let text = '';
  for (const field of parseHeader(header)) {
    if (text.length >= room.characters) break;
    const { lowerName, value } = decodedField(header, field, charset);
    text += `${text === '' ? '' : '\n'}${lowerName}: ${value}`;
  }
  return text;
}

function decodedField(header: Buffer, field: HeaderField, charset: Charset): DecodedField {
  const { lowerName } = field;
  const text = headerText(header, field);
  const value = decodedWords(text, charset);
  if (!SEARCHED_ADDRESS_FIELDS.has(lowerName)) return { lowerName, value };
  // Parsed before it is decoded, because an encoded word may contain commas and brackets.
  const addresses = once(() => decodedWords(addressesAsText(parseAddressList(text, MAX_WHOLE_ADDRESSES)), charset));
  return { lowerName, value, addresses };
}

/** Returns the charset of the first text part that names one, since a multipart has none. */
export function textCharset(root: Part): string | undefined {
  const pending: Part[] = [root];
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    const charset = part.type === 'text' ? namedCharset(part) : undefined;
    if (charset !== undefined) return charset;
    for (let index = part.children.length - 1; index >= 0; index--) pending.push(part.children[index] as Part);
  }
  return undefined;
}

function once<T>(find: () => T): () => T {
  let found: { readonly value: T } | undefined;
  return () => {
    found ??= { value: find() };
    return found.value;
  };
}
