/** Reads IMAP's ENVELOPE (RFC 3501 7.4.2) from a header: addresses are parsed, text is unfolded but not decoded. */
import { runToEnd, type Steps } from '../../../base/async/turns.ts';
import { MAX_ADDRESSES, MAX_HEADER_TEXT_BYTES, MAX_WHOLE_ADDRESSES, MAX_WHOLE_TEXT_BYTES } from '../../limits.ts';
import { type EnvelopeAddress, parseAddressListInSteps } from './address-list.ts';
import { FieldNames } from './field-names.ts';
import { findFieldsInSteps, type HeaderField, headerText } from './header.ts';

export interface Envelope {
  readonly date: string | null;
  readonly subject: string | null;
  /** Empty lists are NIL. If a field is repeated, which violates RFC 5322 but happens, all its addresses count. */
  readonly from: readonly EnvelopeAddress[];
  /** The same array as `from` when the message has none. */
  readonly sender: readonly EnvelopeAddress[];
  readonly replyTo: readonly EnvelopeAddress[];
  readonly to: readonly EnvelopeAddress[];
  readonly cc: readonly EnvelopeAddress[];
  readonly bcc: readonly EnvelopeAddress[];
  readonly inReplyTo: string | null;
  readonly messageId: string | null;
}

/** Reads the envelope that is stored with the message, within limits that every version can read. */
export function readEnvelope(bytes: Buffer, fields: readonly HeaderField[]): Envelope {
  const builder = new EnvelopeBuilder(bytes, { addresses: MAX_ADDRESSES, textBytes: MAX_HEADER_TEXT_BYTES });
  for (const field of fields) runToEnd(builder.take(field));
  return builder.finish();
}

/** Reads the envelope from a header in steps, with limits far beyond what real mail needs. */
export function* readWholeEnvelope(header: Buffer): Steps<Envelope> {
  const builder = new EnvelopeBuilder(header, { addresses: MAX_WHOLE_ADDRESSES, textBytes: MAX_WHOLE_TEXT_BYTES });
  for (const field of yield* findFieldsInSteps(header, ENVELOPE_NAMES)) {
    yield* builder.take(field);
    yield;
  }
  return builder.finish();
}

/**
 * A text of this length in a stored envelope may have been cut, since a character that crosses the byte limit is
 * dropped whole, as are trailing spaces. A list may have been cut if it has MAX_ADDRESSES entries.
 */
export const LONG_TEXT_CHARACTERS = MAX_HEADER_TEXT_BYTES / 4;

interface EnvelopeBounds {
  /** The maximum per address list. */
  readonly addresses: number;
  /** The maximum per text. */
  readonly textBytes: number;
}

type TextName = 'date' | 'subject' | 'inReplyTo' | 'messageId';
type ListName = 'from' | 'sender' | 'replyTo' | 'to' | 'cc' | 'bcc';

const TEXT_FIELDS = new Map<string, TextName>([
  ['date', 'date'],
  ['subject', 'subject'],
  ['in-reply-to', 'inReplyTo'],
  ['message-id', 'messageId'],
]);

const LIST_FIELDS = new Map<string, ListName>([
  ['from', 'from'],
  ['sender', 'sender'],
  ['reply-to', 'replyTo'],
  ['to', 'to'],
  ['cc', 'cc'],
  ['bcc', 'bcc'],
]);

export const ENVELOPE_FIELDS: readonly string[] = [...TEXT_FIELDS.keys(), ...LIST_FIELDS.keys()];
const ENVELOPE_NAMES = new FieldNames(ENVELOPE_FIELDS);

class EnvelopeBuilder {
  readonly #bytes: Buffer;
  readonly #bounds: EnvelopeBounds;
  readonly #texts: Record<TextName, string | null> = { date: null, subject: null, inReplyTo: null, messageId: null };
  readonly #lists: Record<ListName, EnvelopeAddress[]> = { from: [], sender: [], replyTo: [], to: [], cc: [], bcc: [] };

  constructor(bytes: Buffer, bounds: EnvelopeBounds) {
    this.#bytes = bytes;
    this.#bounds = bounds;
  }

  *take(field: HeaderField): Steps<void> {
    const list = LIST_FIELDS.get(field.lowerName);
    if (list !== undefined) yield* this.#takeAddresses(this.#lists[list], field);
    const text = TEXT_FIELDS.get(field.lowerName);
    if (text !== undefined) this.#texts[text] ??= headerText(this.#bytes, field, this.#bounds.textBytes);
  }

  *#takeAddresses(list: EnvelopeAddress[], field: HeaderField): Steps<void> {
    const room = this.#bounds.addresses - list.length;
    if (room <= 0) return;
    for (const address of yield* parseAddressListInSteps(headerText(this.#bytes, field), room)) list.push(address);
  }

  finish(): Envelope {
    const { from, sender, replyTo, to, cc, bcc } = this.#lists;
    return {
      ...this.#texts,
      from,
      sender: sender.length === 0 ? from : sender,
      replyTo: replyTo.length === 0 ? from : replyTo,
      to,
      cc,
      bcc,
    };
  }
}
