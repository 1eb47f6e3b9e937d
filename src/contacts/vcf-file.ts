/** Splits a .vcf file into cards that CardDAV accepts. vCard 2.1, which Outlook and Android write, becomes 3.0. */

import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../base/bytes.ts';
import { narrowBytes } from '../base/text/file-text.ts';
import { decodeCharset, isShiftedCharset } from '../mail/message/encoding/charset.ts';
import { decodeQuotedPrintable } from '../mail/message/encoding/transfer-encoding.ts';
import { joinCard } from './card.ts';
import { contactOf, displayName } from './contact.ts';
import { cardEntry, decodeFile, derivedUid, type FileEntry } from './imported-file.ts';
import { contactLimits } from './limits.ts';
import { escapeText, newProperty, type Property, parameterValues, parseProperty, withoutControls } from './property.ts';

/** A line has one character for each byte, because each property of a vCard 2.1 may have its own character set. */
interface RawCard {
  readonly line: number;
  readonly lines: string[];
  readonly isComplete: boolean;
  /** Lines beyond the limits are dropped. */
  isTooLarge?: boolean;
  readonly start: number;
}

/** Files that were concatenated have byte order marks in the middle, and may lack the line end between two cards. */
const BEGIN = /^(?:\xef\xbb\xbf)?[ \t]*BEGIN: ?VCARD[ \t]*$/i;
const END = /^END: ?VCARD\W*$/i;
const SOFT_BREAK = /=[ \t]*$/;
const LINE = /(END:VCARD(?=(?:\xef\xbb\xbf)?BEGIN:)|[^\r\n]*)(?:\r\r\n|\r\n|\r|\n)?/gi;

/** Problem('FileInvalid') */
export function* splitCardFile(bytes: Buffer): Generator<FileEntry> {
  const written = asBuffer(narrowBytes(bytes)).toString('latin1');
  const namesCharsets = /;\s*CHARSET=/i.test(written);
  for (const raw of rawCards(namesCharsets ? written : Buffer.from(decodeFile(bytes)).toString('latin1')))
    yield* raw === undefined ? [{ kind: 'progress' } as const] : entriesOf(raw);
}

/**
 * Lines outside a card are returned as an incomplete card, so that they are reported. Undefined is yielded so that the
 * caller can let other work run.
 */
function* rawCards(text: string): Generator<RawCard | undefined> {
  let card: RawCard | undefined;
  let line = 1;
  let isInAgent = false;
  for (const { 0: whole, 1: content = '', index: start } of text.matchAll(LINE)) {
    if (isInAgent) isInAgent = !END.test(content);
    else if (BEGIN.test(content) && /^AGENT[^:]*: *$/i.test(card?.lines.at(-1) ?? '')) isInAgent = true;
    else if (BEGIN.test(content)) {
      if (card !== undefined) yield card;
      card = { line, start, lines: ['BEGIN:VCARD'], isComplete: false };
    } else if (END.test(content) && card !== undefined) {
      yield { ...card, isComplete: true };
      card = undefined;
    } else if (card !== undefined) {
      const sizeBytes = start + content.length - card.start;
      card.isTooLarge = sizeBytes > contactLimits.fileCardBytes || card.lines.length >= contactLimits.fileCardLines;
      if (!card.isTooLarge) card.lines.push(content);
    } else if (/\w/.test(content)) card = { line, start, lines: [content], isComplete: false };
    if (whole !== content) line += 1;
    if (line % contactLimits.fileLinesPerStep === 0) yield undefined;
  }
  if (card !== undefined) yield card;
}

function* entriesOf({ line, lines, isComplete, isTooLarge }: RawCard): Generator<FileEntry> {
  const version = lines.map((text) => /^VERSION: *(\S+)/i.exec(text)?.[1]).find(Boolean) ?? '2.1';
  const { properties, warnings } = readProperties(unfold(lines.slice(1), version === '2.1'), version === '2.1');
  const name = displayName(contactOf({ properties }));
  const skipped = (reason: string): FileEntry => ({ kind: 'skipped', line, name, reason });
  if (lines[0] !== 'BEGIN:VCARD') return yield skipped('it does not start with BEGIN:VCARD');
  if (!isComplete) return yield skipped('it does not end with END:VCARD');
  if (isTooLarge) return yield skipped('it is too large');
  if (properties.length === 0) return yield skipped('it is empty');
  const complete = completed(properties, version === '2.1' ? '3.0' : version, name);
  let text = joinCard(complete);
  if (Buffer.byteLength(text) > contactLimits.cardBytes) {
    text = joinCard(complete.filter((property) => property.name !== 'PHOTO'));
    warnings.add(`its photo is left out, because a contact may have at most ${contactLimits.cardBytes} bytes`);
  }
  const entry = cardEntry(line, name, text);
  yield entry;
  if (entry.kind === 'object') for (const reason of warnings) yield { kind: 'warning', line, name, reason };
}

/** Joins folded lines, the soft line breaks of quoted-printable, and base64 that is not indented. */
function unfold(lines: readonly string[], isOld: boolean): string[] {
  const joined: string[][] = [];
  let encoding = '';
  for (const line of lines) {
    const parts = joined.at(-1) ?? [];
    const last = parts.at(-1) ?? '';
    if (encoding === 'QUOTED-PRINTABLE' && SOFT_BREAK.test(last))
      parts.splice(-1, 1, last.replace(SOFT_BREAK, ''), line);
    // In vCard 2.1 the blank after a fold is part of the value.
    else if (/^[ \t]/.test(line) && parts.length > 0) parts.push(isOld ? line : line.slice(1));
    else if (encoding.startsWith('B') && /^[\w+/=]+$/.test(line)) parts.push(line);
    else if (/[^ \t]/.test(line) && joined.length <= contactLimits.cardProperties) {
      joined.push([line]);
      encoding = encodingOf(parseProperty(line));
    }
  }
  return joined.map((parts) => parts.join(''));
}

function encodingOf(property: Property | undefined): string {
  return property === undefined ? '' : (parameterValues(property, 'ENCODING')[0]?.toUpperCase() ?? '');
}

function readProperties(lines: readonly string[], isOld: boolean): { properties: Property[]; warnings: Set<string> } {
  const properties: Property[] = [];
  const warnings = new Set<string>();
  for (const line of lines) {
    const raw = parseProperty(line);
    if (raw === undefined || /[^\t -~\x80-\xff]/.test(raw.head))
      warnings.add('a line that is not a property is left out');
    else if (raw.name === 'AGENT' && raw.value.trim() === '') warnings.add('the card of its assistant is left out');
    else if (raw.name !== 'VERSION') properties.push(converted(raw, isOld));
  }
  return { properties, warnings };
}

function converted(raw: Property, isOld: boolean): Property {
  const encoding = encodingOf(raw);
  const [charset] = parameterValues(raw, 'CHARSET');
  const isQuoted = encoding === 'QUOTED-PRINTABLE';
  const bytes = Buffer.from(raw.value, 'latin1');
  const text = decode(isQuoted ? decodeQuotedPrintable(bytes) : bytes, charset);
  const isCurrent = !isOld && !isQuoted && charset === undefined && encoding !== 'BASE64';
  const head = decode(Buffer.from(isCurrent ? raw.head : convertedHead(raw), 'latin1'), charset);
  if (encoding.startsWith('B')) return newProperty(head, text.replace(/\s/g, ''));
  const value = withoutControls((isOld ? convertedValue(raw.name, text) : text).replace(/\r\n?|\n/g, '\\n'));
  const nickname = raw.name === 'X-ANDROID-CUSTOM' ? /^vnd\.android\.cursor\.item\/nickname;([^;]+)/.exec(value) : null;
  return nickname === null ? newProperty(head, value) : newProperty('NICKNAME', nickname[1] ?? '');
}

/** An editor that saves a file as UTF-8 leaves its CHARSET parameters as they were. */
function decode(bytes: Buffer, charset = ''): string {
  if (isUtf8(bytes) && !isShiftedCharset(charset)) return bytes.toString();
  return decodeCharset(bytes, /^utf-?8$/i.test(charset) ? undefined : charset);
}

function convertedHead({ group, name, parameters }: Property): string {
  const kept = parameters.flatMap(({ name: key, values }) => {
    const text = values.map((value) => (/[;:,]/.test(value) ? `"${value}"` : value)).join(',');
    if (key === 'ENCODING') return /^b/i.test(text) ? ';ENCODING=b' : [];
    if (key === 'VALUE' && /^url$/i.test(text)) return ';VALUE=uri';
    return key === 'CHARSET' || text === '' ? [] : `;${key}=${text}`;
  });
  return `${group === '' ? '' : `${group}.`}${name}${kept.join('')}`;
}

/** vCard 2.1 escapes only semicolons, though Outlook also escapes commas. */
function convertedValue(name: string, text: string): string {
  const escaped = (part: string): string => escapeText(part.replace(/\\([;,])/g, '$1'));
  if (['N', 'ADR', 'ORG'].includes(name))
    return text
      .split(/(?<!\\);/)
      .map(escaped)
      .join(';');
  if (['FN', 'NOTE', 'TITLE', 'ROLE', 'LABEL'].includes(name)) return escaped(text);
  return name === 'GEO' ? text.replace(',', ';') : text;
}

/** Adds the properties that a card must have. */
function completed(all: readonly Property[], version: string, name: string): Property[] {
  const properties = all.filter((property) => property.name !== 'UID' || property.value.trim() !== '');
  const lacks = (wanted: string): boolean => !properties.some((property) => property.name === wanted);
  // REV and PRODID differ between two exports of an unchanged contact, so they must not affect the derived UID.
  const content = properties.filter((property) => property.name !== 'REV' && property.name !== 'PRODID');
  return [
    newProperty('VERSION', version),
    ...(lacks('UID') ? [newProperty('UID', derivedUid(joinCard(content)))] : []),
    ...(lacks('FN') ? [newProperty('FN', escapeText(name))] : []),
    ...(lacks('N') && version === '3.0' ? [newProperty('N', ';;;;')] : []),
    ...properties,
  ];
}
