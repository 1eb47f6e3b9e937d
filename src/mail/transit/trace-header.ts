/**
 * The fields that a delivery prepends to a message (RFC 5321 4.4). Their values are untrusted, so none can end its line
 * or reach into another field. Lines are folded at spaces, so unfolding restores the value.
 */
import { MAX_TRACE_FIELD_BYTES, MAX_TRACE_HEADER_BYTES, MAX_TRACE_WORD_BYTES } from '../limits.ts';

export interface TraceField {
  readonly name: string;
  readonly value: string;
}

export interface TracedDelivery {
  /** The envelope sender; '' for the null sender. */
  readonly sender: string;
  /** The recipient as the envelope named it, with its tag. */
  readonly recipient: string;
  /** The value of the Received field. '' if it is unknown. */
  readonly received: string;
  /** The value of its Authentication-Results field: above Received, where filters may trust it (RFC 8601 5). */
  readonly results?: string | undefined;
  /** The spam filter's verdict. */
  readonly spam?: string | undefined;
  /** Why this copy is filed into Junk (junk-reason.ts). */
  readonly junk?: string | undefined;
}

export function traceFields({
  sender,
  recipient,
  received,
  results = '',
  spam = '',
  junk = '',
}: TracedDelivery): readonly TraceField[] {
  return [
    { name: 'Return-Path', value: `<${sender}>` },
    { name: 'Delivered-To', value: recipient },
    { name: 'Authentication-Results', value: results },
    { name: 'X-Spam-Status', value: spam },
    { name: 'X-Junk-Reason', value: junk },
    { name: 'Received', value: received },
  ];
}

const CRLF = '\r\n';
/** Longer lines are allowed, but hard to read (RFC 5322 2.1.1). */
const LINE_CHARACTERS = 78;
/** Control characters, and others that some programs treat as a line end. */
const UNSAFE = /[\p{Cc}\u2028\u2029]+/gu;
const PRINTABLE = /^[ -~]*$/;
const SPACE = 0x20;
const TAB = 0x09;

/**
 * Prints the fields to prepend to `message`. The last ones are dropped if the result would exceed
 * MAX_TRACE_HEADER_BYTES. A message that begins with white space would continue the last field, so an empty field is
 * added for it to continue.
 */
export function printTraceHeader(fields: readonly TraceField[], message: Uint8Array): Buffer {
  const isContinuation = message[0] === SPACE || message[0] === TAB;
  const end = isContinuation ? `Comments:${CRLF}` : '';
  let text = '';
  for (const { name, value } of fields) {
    const clean = cleaned(value);
    if (clean === '') continue;
    const line = `${folded(`${name}: ${clean}`)}${CRLF}`;
    if (!isWithin(text + line + end, MAX_TRACE_HEADER_BYTES)) break;
    text += line;
  }
  return Buffer.from(text + end);
}

function cleaned(value: string): string {
  if (value.length <= MAX_TRACE_WORD_BYTES && PRINTABLE.test(value)) return value.trim();
  const words = value.replace(UNSAFE, ' ').toWellFormed().trim().split(' ');
  return cut(words.map((word) => cut(word, MAX_TRACE_WORD_BYTES)).join(' '), MAX_TRACE_FIELD_BYTES).trimEnd();
}

const FIELD_END = String.raw`[^\r\n]*\r?\n(?:[ \t][^\r\n]*\r?\n)*`;
const DELIVERED = new RegExp(
  `^Return-Path:${FIELD_END}Delivered-To:${FIELD_END}(?:(?:Authentication-Results|X-Spam-Status):${FIELD_END})*(?:X-Junk-Reason:(${FIELD_END}))?Received:${FIELD_END}(?:Comments:\\r?\\n(?=[ \\t]))?`,
);

/**
 * Strips the trace header from a delivered message, also one with LF line ends, for comparison with what was sent.
 * Undefined if the message does not begin with our header.
 */
export function behindTraceHeader(shown: Buffer): Buffer | undefined {
  const header = DELIVERED.exec(shown.toString('latin1', 0, MAX_TRACE_HEADER_BYTES))?.[0];
  return header === undefined ? undefined : shown.subarray(header.length);
}

/** The value of X-Junk-Reason. A sender's own field of that name comes after our Received field, and is not found. */
export function junkFieldIn(shown: Buffer): string | undefined {
  return DELIVERED.exec(shown.toString('latin1', 0, MAX_TRACE_HEADER_BYTES))?.[1];
}

/** A short text needs no count: UTF-8 has at most three bytes for each of its units. */
function isWithin(text: string, maxBytes: number): boolean {
  return 3 * text.length <= maxBytes || Buffer.byteLength(text) <= maxBytes;
}

/** Cuts at a character boundary. */
function cut(value: string, maxBytes: number): string {
  if (isWithin(value, maxBytes)) return value;
  const bytes = Buffer.from(value);
  let end = maxBytes;
  while (((bytes[end] as number) & 0xc0) === 0x80) end -= 1;
  return bytes.toString('utf8', 0, end);
}

/**
 * The space before the first word that does not fit begins the next line. The name and the first word stay together.
 */
function folded(field: string): string {
  if (field.length <= LINE_CHARACTERS) return field;
  let text = '';
  let lineStart = 0;
  for (let space = field.indexOf(' ', field.indexOf(' ') + 1); space !== -1;) {
    const next = field.indexOf(' ', space + 1);
    const wordEnd = next === -1 ? field.length : next;
    // An empty word is a second space. A line of only spaces would be mistaken for the end of the header.
    if (wordEnd > space + 1 && wordEnd - lineStart > LINE_CHARACTERS) {
      text += field.slice(lineStart, space) + CRLF;
      lineStart = space;
    }
    space = next;
  }
  return text + field.slice(lineStart);
}
