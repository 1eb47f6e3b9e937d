/** Writes header fields from JMAP's forms (RFC 8621 4.1.2). No value can end its field or add an item to a list. */
import * as v from 'valibot';
import { list, text } from '../../base/wire/schemas.ts';
import { formatMessageDate } from '../../mail/internal-date.ts';
import { MAX_HEADER_TEXT_BYTES, MAX_LINE_BYTES } from '../../mail/limits.ts';
import { asEncodedWords } from '../../mail/message/encoded-word.ts';
import type { Parameter } from '../../mail/message/parameters.ts';
import { parseUtcDate } from '../core/json.ts';
import { type HeaderForm, isStructured } from '../mime/header-properties.ts';
import { quoted, SPECIAL_CHARACTER } from '../mime/read-header.ts';
import { draftLimits, MAX_FIELD_BYTES } from './limits.ts';

const LINE_CHARACTERS = 76;
/** After the backslashes of a quoted string, a word of this length still fits a line. */
const LONG_WORD = /(?<![^ ])[^ ]{300}| {300}/;
/** Their base64 may be folded anywhere. */
const FOLDABLE_FIELDS = ['autocrypt', 'autocrypt-gossip', 'face'];

const word = v.pipe(v.string(), v.maxBytes(draftLimits.wordBytes), v.regex(/^\P{Cc}*$/u));
const displayName = v.nullish(text(draftLimits.wordBytes));
const addresses = list(v.object({ name: displayName, email: v.nullish(word, '') }), draftLimits.listItems);
const groups = list(v.object({ name: displayName, addresses }), draftLimits.listItems);
const bracketed = list(v.pipe(word, v.regex(/^[^ <>]+$/)), draftLimits.listItems);

/** Each returns what follows the colon and its blank, or undefined for an invalid value. */
const WRITERS: Record<Exclude<HeaderForm, 'Raw' | 'Text'>, (value: unknown) => string | undefined> = {
  Addresses: writer(addresses, writeAddresses),
  GroupedAddresses: writer(groups, (all) => all.map(writeGroup).filter(Boolean).join(', ')),
  MessageIds: writer(bracketed, (ids) => ids.map((id) => `<${id}>`).join(' ')),
  URLs: writer(bracketed, (urls) => urls.map((url) => `<${url}>`).join(', ')),
  Date: writer(v.string(), writeDate),
};

/** The field with its line end. Undefined if the value does not have this form, or is too long. */
export function writeHeader(name: string, form: HeaderForm, value: unknown): string | undefined {
  const written = form === 'Raw' ? value : form === 'Text' ? writeTextField(name, value) : WRITERS[form](value);
  if (typeof written !== 'string' || written.length > MAX_FIELD_BYTES) return undefined;
  const field = form === 'Raw' ? foldLongLines(`${name}:${written}`) : fold(`${name}:`, written);
  return field.split('\r\n').every(isValidLine) ? `${field}\r\n` : undefined;
}

/** A Content-Type or Content-Disposition. `value` and the parameters' names are tokens. */
export function writeMimeHeader(name: string, value: string, parameters: readonly Parameter[]): string {
  const items = [`${name}: ${value}`, ...parameters.flatMap(writeParameter)];
  const line = items.join('; ');
  return `${line.length <= LINE_CHARACTERS ? line : items.join(';\r\n ')}\r\n`;
}

function writer<T>(schema: v.GenericSchema<unknown, T>, write: (value: T) => string | undefined) {
  return (value: unknown): string | undefined => {
    if (Array.isArray(value) && value.length > draftLimits.listItems) return undefined;
    const parsed = v.safeParse(schema, value, { abortEarly: true });
    return parsed.success ? write(parsed.output) : undefined;
  };
}

function isValidLine(line: string, index: number): boolean {
  const isInField = index === 0 || /^[ \t]+[^ \t]/.test(line);
  return isInField && !/[\r\n\0]/.test(line) && Buffer.byteLength(line) <= MAX_LINE_BYTES;
}

function fold(start: string, value: string): string {
  const [first, ...words] = value.split(/ (?=[^ \t])/);
  const lines: string[] = [];
  let line = `${start} ${first}`;
  for (const next of words) {
    const isFull = line.length + next.length >= LINE_CHARACTERS;
    if (isFull) lines.push(line);
    line = `${isFull ? '' : line} ${next}`;
  }
  return [...lines, line].join('\r\n');
}

/** A client may give a raw field as one line of any length. */
function foldLongLines(field: string): string {
  const folded = (line: string): string => {
    const startLength = line.search(/[^ \t] [^ \t]/) + 1;
    const isKept = line.length <= MAX_LINE_BYTES || startLength === 0;
    return isKept ? line : fold(line.slice(0, startLength), line.slice(startLength + 1));
  };
  return field.split('\r\n').map(folded).join('\r\n');
}

/** ASCII stays as it is wherever it fits a line: programs that read Autocrypt or List-Unsubscribe decode nothing. */
function writeTextField(name: string, value: unknown): string | undefined {
  if (typeof value !== 'string' || value.length > MAX_HEADER_TEXT_BYTES) return undefined;
  const lowerName = name.toLowerCase();
  const line = value.replace(/\p{Cc}+/gu, ' ');
  const isAscii = /^[ -~]*$/.test(line);
  const trimmed = line.trim();
  if (lowerName === 'return-path' && isAscii) return trimmed.startsWith('<') ? trimmed : `<${trimmed}>`;
  if (isStructured(lowerName)) return isAscii ? trimmed : undefined;
  const fits = (text: string): boolean => fold(`${name}:`, text).split('\r\n').every(isValidLine);
  if (isAscii && FOLDABLE_FIELDS.includes(lowerName))
    return fits(trimmed) ? trimmed : trimmed.replace(/[\w+/]{72}(?=[^ ])/g, '$& ');
  return isAscii && line === trimmed && !/=\?[^? ]*\?[bq]\?/i.test(line) && fits(line) ? line : writeText(line);
}

function writeText(value: string): string {
  const line = value.replace(/\p{Cc}+/gu, ' ');
  return isPlain(line) && line === line.trim() ? line : asEncodedWords(line).replaceAll('\r\n', '');
}

function isPlain(value: string): boolean {
  return /^[ -~]*$/.test(value) && !value.includes('=?') && !LONG_WORD.test(value);
}

function writePhrase(name: string): string {
  const line = name.replace(/\p{Cc}+/gu, ' ').trim();
  if (!isPlain(line)) return writeText(line);
  return /^[\w'-]+(?: [\w'-]+)*$/.test(line) ? line : quoted(line);
}

function writeGroup(group: v.InferOutput<typeof groups>[number]): string {
  const members = writeAddresses(group.addresses);
  // The blank separates the colon from an encoded word (RFC 2047 5).
  return group.name ? `${writePhrase(group.name).replace(/\?=$/, '?= ')}: ${members};` : members;
}

function writeAddresses(all: v.InferOutput<typeof addresses>): string {
  return all.map(({ name, email }) => `${name ? `${writePhrase(name)} ` : ''}<${writeAddress(email)}>`).join(', ');
}

/** A draft may have any text as an address. Quoted as a whole, it is read back unchanged and reaches nobody. */
function writeAddress(email: string): string {
  const at = email.lastIndexOf('@');
  const [local, domain] = [email.slice(0, at), email.slice(at + 1)];
  const isLocalPart = at > 0 && (!SPECIAL_CHARACTER.test(local) || /^"(?:[^"\\]|\\.)*"$/.test(local));
  const isDomain = domain !== '' && (!SPECIAL_CHARACTER.test(domain) || /^\[[\w.:]+\]$/.test(domain));
  return (isLocalPart && isDomain) || !SPECIAL_CHARACTER.test(email) ? email : quoted(email);
}

function writeDate(date: string): string | undefined {
  const [, local, offset = '+00:00'] = /^(.{19,29}?)(?:Z|([+-](?:[01]\d|2[0-3]):[0-5]\d))$/.exec(date) ?? [];
  const localMs = parseUtcDate(`${local}Z`);
  return localMs === undefined ? undefined : formatMessageDate(localMs).replace('+0000', offset.replace(':', ''));
}

/** Uses the extended form and continuations of RFC 2231 where a quoted string will not do. */
function writeParameter({ name, value }: Parameter): string[] {
  if (/^[\w.-]{1,70}$/.test(value)) return [`${name}=${value}`];
  if (isPlain(value) && value.length <= 2 * LINE_CHARACTERS) return [`${name}=${quoted(value)}`];
  const sections = [`utf-8''`];
  for (const character of value) {
    const hex = Buffer.from(character).toString('hex').toUpperCase();
    if ((sections.at(-1) ?? '').length >= 50) sections.push('');
    sections[sections.length - 1] += /[\w.-]/.test(character) ? character : hex.replace(/../g, '%$&');
  }
  return sections.map((section, index) => `${name}*${sections.length === 1 ? '' : `${index}*`}=${section}`);
}
