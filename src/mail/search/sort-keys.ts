/**
 * The keys for sorting and threading (RFC 5256 3, RFC 5957 3). Every key is a number and some texts, so that one kind
 * of column holds them all (order/key-column.ts). The fields are untrusted, so each key has a small size limit.
 */
import { parseMessageDate, parseMessageDay } from '../internal-date.ts';
import { MAX_SORT_FIELD_CHARACTERS, MAX_SORT_KEY_CHARACTERS, MAX_THREAD_REFERENCES } from '../limits.ts';
import { type Charset, decodeRawText } from '../message/encoding/charset.ts';
import { decodedWords } from '../message/encoding/encoded-word.ts';
import { cutText, rawTextBytes } from '../message/encoding/raw-text.ts';
import type { EnvelopeAddress } from '../message/header/address-list.ts';
import type { Envelope } from '../message/header/envelope.ts';
import { FieldNames } from '../message/header/field-names.ts';
import { findFields } from '../message/header/header.ts';

export type SortName = 'arrival' | 'date' | 'size' | 'subject' | 'from' | 'to' | 'cc' | 'displayFrom' | 'displayTo';
export type KeyName = SortName | 'references' | 'sentDay';

/**
 * Dates (in seconds) and sizes are the number; the others sort by their one text, or have none.
 *
 *   subject      the number is 1 for a reply or a forward
 *   references   the texts stand for the ids of its ancestors, the oldest first; if the number is 1, its own follows
 *   sentDay      for searches: the number is that of `parseMessageDay`, or 0 if the field cannot be read
 */
export interface MessageKey {
  /** An integer. */
  readonly number: number;
  readonly texts: readonly string[];
}

/** Each method is called only by the keys that need it. */
export interface SortedMessage {
  readonly internalDateMs: number;
  readonly sizeBytes: number;
  readonly charset: Charset;
  dateField(): string | null;
  envelope(): Envelope;
  /** The start of the message, with all of its header unless that is very long. */
  header(): Buffer;
}

const NO_TEXTS: readonly string[] = [];
const REFERENCES = new FieldNames(['references']);
const TAG = /\[[^[\]]*\] ?/y;
const REPLY = /(?:RE|FWD?) ?(?:\[[^[\]]*\] ?)?:/y;
const FORWARD_BEHIND = '(FWD)';
const FORWARD_AROUND = '[FWD:';

export function sortsByNumber(name: SortName): boolean {
  return name === 'arrival' || name === 'date' || name === 'size';
}

export function keyOfMessage(name: KeyName, message: SortedMessage): MessageKey {
  switch (name) {
    case 'arrival':
      return timeKey(message.internalDateMs);
    case 'date':
      return timeKey(parseMessageDate(message.dateField() ?? '') ?? message.internalDateMs);
    case 'sentDay':
      return { number: parseMessageDay(message.dateField() ?? '') ?? 0, texts: NO_TEXTS };
    case 'size':
      return { number: message.sizeBytes, texts: NO_TEXTS };
    case 'subject': {
      const subject = decodedWords(beginning(message.envelope().subject), message.charset);
      const { text, isReply } = baseSubject(caseMapped(subject));
      return textKey(text, Number(isReply));
    }
    case 'from':
    case 'to':
    case 'cc':
      return textKey(caseMapped(decodeRawText(beginning(message.envelope()[name][0]?.mailbox), message.charset)));
    case 'displayFrom':
      return textKey(caseMapped(displayed(message.envelope().from[0], message.charset)));
    case 'displayTo':
      return textKey(caseMapped(displayed(message.envelope().to[0], message.charset)));
    case 'references':
      return referencesKey(message);
  }
}

/** In whole seconds, as clients see it. Messages of the same second keep their order in the folder. */
function timeKey(timeMs: number): MessageKey {
  return { number: Math.floor(timeMs / 1_000), texts: NO_TEXTS };
}

function textKey(text: string, number = 0): MessageKey {
  return { number, texts: text === '' ? NO_TEXTS : [cutText(text, MAX_SORT_KEY_CHARACTERS)] };
}

function beginning(field: string | null | undefined): string {
  return cutText(field ?? '', MAX_SORT_FIELD_CHARACTERS);
}

function displayed(address: EnvelopeAddress | undefined, charset: Charset): string {
  if (address === undefined) return '';
  const { name, mailbox, host } = address;
  const whole = host === null || host === '' ? mailbox : `${mailbox}@${host}`;
  return decodedWords(beginning(name), charset) || decodeRawText(beginning(whole), charset);
}

/**
 * The collation i;unicode-casemap (RFC 5051): each letter is upper-cased and then decomposed, and the results compare
 * by their UTF-8. A letter whose upper case has several letters, such as ß, is left as it is.
 */
function caseMapped(text: string): string {
  return text.replace(/[\0-\x7f]+|./gsu, (some) => {
    const capital = some.toUpperCase();
    return (capital.length === some.length ? capital : some).normalize('NFKD');
  });
}

/** If there are too many references, it keeps the first, which names the thread, and the nearest ones. */
function referencesKey(message: SortedMessage): MessageKey {
  const { messageId, inReplyTo } = message.envelope();
  const header = message.header();
  const [field] = findFields(header, REFERENCES);
  const all = field === undefined ? [] : idsIn(header.toString('latin1', field.valueStart, field.valueEnd));
  all.splice(1, Math.max(0, all.length - MAX_THREAD_REFERENCES));
  const references = all.length > 0 ? all : firstIdIn(inReplyTo);
  const own = firstIdIn(messageId);
  return { number: own.length, texts: [...references, ...own].map(shortId) };
}

/** `text` comes from an envelope. Its bytes are read in the same way as those of References. */
function firstIdIn(text: string | null): string[] {
  return idsIn(rawTextBytes(beginning(text)).toString('latin1')).slice(0, 1);
}

/** An id without an @ is invalid (RFC 5322 3.6.4), and is ignored: programs that write such ids repeat the same one. */
function idsIn(text: string): string[] {
  return (text.match(/<[^<>]*>/g) ?? []).filter((id) => id.includes('@'));
}

/**
 * Replaces an id of any length with 63 bits of a hash, as nine one-byte characters. Quotes and folding are ignored (RFC
 * 5256 3). A sender gains nothing from a collision, since it could have written the other id directly.
 */
function shortId(id: string): string {
  let [one, other] = [0x811c_9dc5, 0x9e37_79b9];
  for (let at = 0; at < id.length; at++) {
    const code = id.charCodeAt(at);
    if (code <= 0x20 || code === 0x22) continue;
    one = Math.imul(one ^ code, 0x85eb_ca6b);
    one ^= one >>> 13;
    other = Math.imul(other ^ code, 0xc2b2_ae35);
    other ^= other >>> 16;
  }
  const bits = [one, one >>> 7, one >>> 14, one >>> 21, other, other >>> 7, other >>> 14, other >>> 21];
  return String.fromCharCode(...[...bits, ((one >>> 28) << 4) | (other >>> 28)].map((each) => each & 0x7f));
}

/**
 * Strips what replies, forwards and lists have added to a decoded, upper-case subject (RFC 5256 2.1). `isReply` covers
 * forwards too. The two ends only move inwards and a tag is scanned only to the next bracket, so the time is linear.
 */
export function baseSubject(subject: string): { readonly text: string; readonly isReply: boolean } {
  const text = subject.replace(/[ \t\r\n]+/g, ' ');
  let [start, end, isReply] = [0, text.length, false];
  const behind = (pattern: RegExp): number => {
    pattern.lastIndex = start;
    return pattern.test(text) ? pattern.lastIndex : Number.POSITIVE_INFINITY;
  };
  while (start < end) {
    if (text[end - 1] === ' ') end -= 1;
    else if (text[start] === ' ') start += 1;
    else if (end - start >= FORWARD_BEHIND.length && text.endsWith(FORWARD_BEHIND, end))
      [end, isReply] = [end - FORWARD_BEHIND.length, true];
    else if (behind(REPLY) <= end) [start, isReply] = [REPLY.lastIndex, true];
    else if (behind(TAG) < end) start = TAG.lastIndex;
    else if (text.startsWith(FORWARD_AROUND, start) && text[end - 1] === ']')
      [start, end, isReply] = [start + FORWARD_AROUND.length, end - 1, true];
    else break;
  }
  return { text: text.slice(start, end), isReply };
}
