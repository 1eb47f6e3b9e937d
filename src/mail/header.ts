/**
 * A header block cut into fields, as byte ranges of the message: IMAP hands out the very bytes (HEADER.FIELDS), and
 * only few of the values are ever read as text. What is no field (a line without a colon, an mbox "From " line, a
 * continuation of nothing) is passed over: stored mail cannot be refused any more. Lines may end in a bare LF.
 */
import { ControlBytes } from './control-bytes.ts';
import type { FieldNames } from './field-names.ts';
import { MAX_HEADER_BYTES, MAX_HEADER_FIELDS } from './limits.ts';
import { rawText } from './raw-text.ts';

export interface HeaderField {
  /** Without the blanks that obsolete syntax allows before the colon. ASCII. */
  readonly lowerName: string;
  /** First byte of the value: behind the colon and the blanks that follow it on that line. */
  readonly valueStart: number;
  /** Behind the last byte of the value, before its line end. Folds lie inside. */
  readonly valueEnd: number;
  /** First byte of the name. */
  readonly start: number;
  /** Behind the last line end. */
  readonly end: number;
}

const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;
const TAB = 0x09;
const COLON = 0x3a;
const CRLF = Buffer.from('\r\n');

/** The fields between `start` and `end`, up to the empty line if there is one, within the limits. */
export function parseHeader(bytes: Buffer, start = 0, end = bytes.length): HeaderField[] {
  const fields: HeaderField[] = [];
  walkFields(bytes, start, end, (from, nameEnd, to) => {
    fields.push(readField(bytes, bytes.toString('latin1', from, nameEnd).toLowerCase(), from, to));
  });
  return fields;
}

/** Those of them that have one of these names. The others cost next to nothing. */
export function findFields(bytes: Buffer, names: FieldNames, start = 0, end = bytes.length): HeaderField[] {
  const fields: HeaderField[] = [];
  walkFields(bytes, start, end, (from, nameEnd, to) => {
    const lowerName = names.at(bytes, from, nameEnd);
    if (lowerName !== undefined) fields.push(readField(bytes, lowerName, from, to));
  });
  return fields;
}

/** The fields with these names, or `not` with them, byte for byte in their order, and an empty line behind them. */
export function chooseFields(header: Buffer, names: FieldNames, not: boolean): Buffer {
  const runs: { readonly start: number; end: number }[] = [];
  walkFields(header, 0, header.length, (start, nameEnd, end) => {
    if ((names.at(header, start, nameEnd) === undefined) !== not) return;
    const last = runs.at(-1);
    if (last?.end === start) last.end = end;
    else runs.push({ start, end });
  });
  const chosen = runs.map(({ start, end }) => header.subarray(start, end));
  if ((chosen.at(-1)?.at(-1) ?? LF) !== LF) chosen.push(CRLF);
  return Buffer.concat([...chosen, CRLF]);
}

/** `end` of a field is behind its last line end. */
type OnField = (start: number, nameEnd: number, end: number) => void;

function walkFields(bytes: Buffer, start: number, end: number, onField: OnField): void {
  const stop = Math.min(end, start + MAX_HEADER_BYTES);
  const controls = new ControlBytes(bytes);
  for (let position = start, count = 0; position < stop && count < MAX_HEADER_FIELDS; ) {
    if (isEmptyLine(bytes, position, stop)) break;
    const fieldEnd = foldedLineEnd(bytes, controls, position, stop);
    const nameEnd = nameEndOf(bytes, position, fieldEnd);
    if (nameEnd > position) {
      count += 1;
      onField(position, nameEnd, fieldEnd);
    }
    position = fieldEnd;
  }
}

/** Whether `parseHeader` gets to the end of a message's header. Lines that are no fields count as fields here. */
export function isHeaderWithinLimits(message: Buffer): boolean {
  const stop = Math.min(message.length, MAX_HEADER_BYTES + 1);
  const controls = new ControlBytes(message);
  let position = 0;
  for (let fields = 0; fields <= MAX_HEADER_FIELDS && position <= MAX_HEADER_BYTES; fields++) {
    if (position === message.length || isEmptyLine(message, position, message.length)) return true;
    position = foldedLineEnd(message, controls, position, stop);
  }
  return false;
}

/** Offset behind the empty line that ends the header starting at `start`; `end` when there is none. */
export function findHeaderEnd(bytes: Buffer, start = 0, end = bytes.length): number {
  let position = start;
  while (position < end) {
    const lineFeed = bytes.indexOf(LF, position);
    if (lineFeed === -1 || lineFeed >= end) return end;
    if (lineFeed === position || (lineFeed === position + 1 && bytes[position] === CR)) return lineFeed + 1;
    position = lineFeed + 1;
  }
  return end;
}

/** The first field called `lowerName`. */
export function findField(fields: readonly HeaderField[], lowerName: string): HeaderField | undefined {
  for (const field of fields) if (field.lowerName === lowerName) return field;
  return undefined;
}

/**
 * A value as text: unfolded (RFC 5322 2.2.3), trimmed, encoded words left as they are, and so are raw bytes that are
 * not UTF-8 (raw-text.ts). It contains no CR, LF or NUL, whatever the message has there: they become spaces, so that no
 * protocol's line can be broken by a value.
 */
export function headerText(bytes: Buffer, field: HeaderField, maxBytes = Number.POSITIVE_INFINITY): string {
  let end = field.valueEnd;
  if (end - field.valueStart > maxBytes) {
    end = field.valueStart + maxBytes;
    // Not in the middle of a UTF-8 character, which has at most three bytes behind its first one.
    for (let step = 0; step < 3 && end > field.valueStart && ((bytes[end] as number) & 0xc0) === 0x80; step++) end -= 1;
  }
  return unfold(rawText(bytes, field.valueStart, end));
}

function unfold(text: string): string {
  let clean = text;
  if (text.includes('\n')) clean = clean.replace(/\r?\n(?=[ \t])/g, '').replace(/[\r\n\0]/g, ' ');
  else if (text.includes('\r') || text.includes('\0')) clean = clean.replaceAll('\r', ' ').replaceAll('\0', ' ');
  return clean.trim();
}

function isEmptyLine(bytes: Buffer, position: number, end: number): boolean {
  const first = bytes[position];
  return first === LF || (first === CR && position + 1 < end && bytes[position + 1] === LF);
}

/** Offset behind the line at `position` and the lines that continue it. */
function foldedLineEnd(bytes: Buffer, controls: ControlBytes, position: number, end: number): number {
  for (let index = controls.next(position, end); index < end; index = controls.next(index + 1, end)) {
    if (bytes[index] !== LF) continue;
    const next = index + 1 < end ? bytes[index + 1] : undefined;
    if (next !== SPACE && next !== TAB) return index + 1;
  }
  return end;
}

/** `start` when the line is no field. */
function nameEndOf(bytes: Buffer, start: number, end: number): number {
  let nameEnd = start;
  while (nameEnd < end && isNameByte(bytes[nameEnd] as number)) nameEnd += 1;
  const colon = behindBlanks(bytes, nameEnd, end);
  return colon < end && bytes[colon] === COLON ? nameEnd : start;
}

function behindBlanks(bytes: Buffer, start: number, end: number): number {
  let at = start;
  while (at < end && (bytes[at] === SPACE || bytes[at] === TAB)) at += 1;
  return at;
}

function readField(bytes: Buffer, lowerName: string, start: number, end: number): HeaderField {
  const colon = behindBlanks(bytes, start + lowerName.length, end);
  let valueEnd = end;
  if (bytes[valueEnd - 1] === LF) valueEnd -= bytes[valueEnd - 2] === CR ? 2 : 1;
  return { lowerName, valueStart: behindBlanks(bytes, colon + 1, valueEnd), valueEnd, start, end };
}

/** RFC 5322 2.2: printable ASCII but the colon. */
function isNameByte(byte: number): boolean {
  return byte > 0x20 && byte < 0x7f && byte !== COLON;
}
