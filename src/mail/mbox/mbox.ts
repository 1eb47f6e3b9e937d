/**
 * Splits an mbox file (RFC 4155) as Unix, Thunderbird, Apple Mail and large providers write it. The dialects disagree
 * on the separator line and on quoting text lines that begin with `From `. So a message begins at a `From …` line that
 * follows an empty line and precedes a header field, which holds for all dialects and for hardly any text. If the empty
 * line is missing, the separator needs a ctime date, or Thunderbird's own fields after it.
 */
import { parseMessageDate } from '../internal-date.ts';

const LF = 0x0a;
const GREATER = 0x3e;
const SEPARATOR = 'From ';
/** The bytes of a line that are examined: more than an address and a time need. */
const HEAD_BYTES = 400;
const EMPTY_LINE = /^\r?\n$/;
const UTF8_MARK = /^\xef\xbb\xbf/;
const FIELD = /^(?:[!-9;-~]+[ \t]*:|>From )/;
const THUNDERBIRD_FIELD = /^X-(?:Mozilla-Status|Account-Key):/;
/** `Tue Mar  5 10:00:00 2019` ends the line; perhaps without seconds, or with a zone at either side of the year. */
const TIME =
  / [A-Z][a-z]{2},? ([A-Z][a-z]{2}) {1,2}(\d\d?) (\d\d?:\d\d(?::\d\d)?) (?:([A-Z]{3,5}|[+-]\d{4}) )?(\d{4})(?: ([A-Z]{3,5}|[+-]\d{4}))? ?\r?\n$/;
/** The date format of RFC 5322, which some exports use instead. */
const MESSAGE_TIME = / [A-Z][a-z]{2}, \d\d? [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d(?: [A-Z]{3}| [+-]\d{4})?\r?\n$/;

/** A message's range in its file, without its `From ` line and the empty line after it. */
export interface MboxRange {
  readonly start: number;
  readonly end: number;
}

/** Accepts a file in pieces that are split anywhere. */
export class MboxSplitter {
  readonly #onMessage: (range: MboxRange) => void;
  #offset = 0;
  #lineStart = 0;
  #head = '';
  /** The offset of the previous line, if that is empty. The start of the file counts as an empty line. */
  #emptyAt: number | undefined = 0;
  #messageStart: number | undefined;
  /** The end of the message before a line that may begin the next one. */
  #candidate: number | undefined;
  /** The candidate line alone does not prove that a message begins there. */
  #isDoubtful = false;
  /** Where the first line begins that is neither empty nor a `From ` line. */
  #textAt: number | undefined;
  #hasBegun = false;
  #lead: MboxRange | undefined;

  constructor(onMessage: (range: MboxRange) => void) {
    this.#onMessage = onMessage;
  }

  /** Any text before the first message, other than empty lines. Such a file has lost its beginning. */
  get lead(): MboxRange | undefined {
    return this.#lead;
  }

  push(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const lineFeed = bytes.indexOf(LF, at);
      const end = lineFeed === -1 ? bytes.length : lineFeed + 1;
      const wanted = HEAD_BYTES - this.#head.length;
      if (wanted > 0) this.#head += bytes.toString('latin1', at, Math.min(end, at + wanted));
      if (lineFeed !== -1) this.#endLine(this.#offset + end);
      at = end;
    }
    this.#offset += bytes.length;
  }

  finish(): void {
    if (this.#lineStart < this.#offset) this.#endLine(this.#offset);
    this.#endMessage((this.#isDoubtful ? undefined : this.#candidate) ?? this.#emptyAt ?? this.#offset);
  }

  #endLine(next: number): void {
    if (this.#candidate !== undefined && (this.#isDoubtful ? THUNDERBIRD_FIELD : FIELD).test(this.#head))
      this.#beginMessage(this.#candidate);
    // An editor may have put a byte order mark at the start of the file.
    const head = this.#lineStart === 0 ? this.#head.replace(UTF8_MARK, '') : this.#head;
    const isSeparator = head.startsWith(SEPARATOR);
    this.#candidate = isSeparator ? (this.#emptyAt ?? this.#lineStart) : undefined;
    this.#isDoubtful = isSeparator && this.#emptyAt === undefined && !TIME.test(head) && !MESSAGE_TIME.test(head);
    this.#emptyAt = EMPTY_LINE.test(head) ? this.#lineStart : undefined;
    if (!isSeparator && this.#emptyAt === undefined) this.#textAt ??= this.#lineStart;
    this.#lineStart = next;
    this.#head = '';
  }

  #beginMessage(endBefore: number): void {
    if (!this.#hasBegun && this.#textAt !== undefined) this.#lead = { start: this.#textAt, end: endBefore };
    this.#hasBegun = true;
    this.#endMessage(endBefore);
    this.#messageStart = this.#lineStart;
  }

  #endMessage(end: number): void {
    const start = this.#messageStart;
    if (start !== undefined) this.#onMessage({ start, end: Math.max(start, end) });
    this.#messageStart = undefined;
  }
}

/** The time in a `From ` line, in UTC unless it has a zone. Undefined if there is none. */
export function separatorDateMs(line: string): number | undefined {
  const [, month, day, time, before, year, behind] = TIME.exec(line) ?? [];
  return year === undefined
    ? undefined
    : parseMessageDate(`${day} ${month} ${year} ${time} ${before ?? behind ?? '+0000'}`);
}

/** Lines `>From `, with one or more `>`, lose one of them. */
export function withoutFromQuotes(bytes: Buffer): Buffer {
  const parts: Buffer[] = [];
  let kept = 0;
  for (let line = 0; line !== -1 && line < bytes.length; line = nextQuoted(bytes, line)) {
    let at = line;
    while (bytes[at] === GREATER) at += 1;
    if (at > line && bytes.toString('latin1', at, at + SEPARATOR.length) === SEPARATOR) {
      parts.push(bytes.subarray(kept, line));
      kept = line + 1;
    }
  }
  return parts.length === 0 ? bytes : Buffer.concat([...parts, bytes.subarray(kept)]);
}

const QUOTED_LINE = Buffer.from('\n>');

/** The next line that begins with `>`, or -1. */
function nextQuoted(bytes: Buffer, from: number): number {
  const found = bytes.indexOf(QUOTED_LINE, from);
  return found === -1 ? -1 : found + 1;
}
