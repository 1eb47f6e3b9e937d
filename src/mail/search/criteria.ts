/** The criteria of Search-Mailbox, and their test: first on a message's envelope, and then on what is left to read. */
import * as v from 'valibot';
import { list, text } from '../../base/wire/schemas.ts';
import { MAX_ADDRESSES, MAX_ALTERNATIVES, MAX_CRITERION_CHARACTERS, MAX_SEARCHED_RECIPIENTS } from '../limits.ts';
import { decodeEncodedWords } from '../message/encoding/encoded-word.ts';
import type { EnvelopeAddress } from '../message/header/address-list.ts';
import { type Envelope, LONG_TEXT_CHARACTERS } from '../message/header/envelope.ts';
import type { TextKey } from './search.ts';
import { foldForSearch } from './search-fold.ts';
import { senderFilter } from './sender-filter.ts';

const someText = v.pipe(text(MAX_CRITERION_CHARACTERS), v.minLength(1));
const criterion = v.optional(someText);
const anyOf = (most: number) => v.optional(v.pipe(list(someText, most), v.minLength(1), v.readonly()));

/** A message must meet all that are given. The lists need `neededLevel.attachmentSearch`, and one entry must match. */
export const criteriaSchema = v.strictObject({
  from: criterion,
  subject: criterion,
  messageId: criterion,
  /** Ignores attachments. */
  text: criterion,
  subjects: anyOf(MAX_ALTERNATIVES),
  /** In the header, the text or an attachment. */
  texts: anyOf(MAX_ALTERNATIVES),
  /** Addresses or domains in To, Cc or Bcc. */
  recipients: anyOf(MAX_SEARCHED_RECIPIENTS),
  startMs: v.optional(v.number()),
  endMs: v.optional(v.number()),
  /** Leaves out events and contacts. */
  isMailOnly: v.optional(v.boolean()),
});
export type Criteria = Readonly<v.InferOutput<typeof criteriaSchema>>;

export type CriterionKey = TextKey | { readonly key: 'attachment'; readonly text: string };

/** One of its keys must match. */
export type Clause = readonly CriterionKey[];

/** Undefined if it does not know whether the message matches the key. */
type Known = (key: CriterionKey) => boolean | undefined;

const RECIPIENT_FIELDS = ['to', 'cc', 'bcc'] as const;

export class CriteriaTest {
  /** The criteria that may need the message's bytes. */
  readonly clauses: readonly Clause[];
  readonly #criteria: Criteria;
  readonly #isSender: ((address: string) => boolean) | undefined;
  readonly #recipientFilters: readonly ((address: string) => boolean)[];

  constructor(criteria: Criteria) {
    const { from, subject, subjects = [], text, texts = [], recipients = [] } = criteria;
    this.#criteria = criteria;
    this.#isSender = from === undefined ? undefined : senderFilter(from);
    this.#recipientFilters = recipients.map(senderFilter);
    this.clauses = [
      keysFor(['subject'], subject === undefined ? [] : [subject]),
      keysFor(['subject'], subjects),
      keysFor(['text'], text === undefined ? [] : [text]),
      keysFor(['text', 'attachment'], texts),
    ].filter((clause) => clause.length > 0);
  }

  isInScope(internalDateMs: number, isMail: boolean): boolean {
    const { startMs = -Infinity, endMs = Infinity, isMailOnly } = this.#criteria;
    return internalDateMs >= startMs && internalDateMs <= endMs && (isMail || !isMailOnly);
  }

  /**
   * Undefined if the message does not match. Otherwise it matches if it `meetsAll` the returned clauses. `sender` is
   * the envelope sender, and `indexed` what the content index knows.
   */
  openClauses(envelope: Envelope, sender: string, indexed?: Known): Clause[] | undefined {
    const { messageId } = this.#criteria;
    if (messageId !== undefined && bareId(envelope.messageId ?? '') !== bareId(messageId)) return undefined;
    if (this.#isSender !== undefined && !sendersOf(envelope, sender).some(this.#isSender)) return undefined;
    return narrowed([...this.clauses, ...this.#recipientClauses(envelope)], (key) =>
      key.key === 'subject' ? subjectContains(envelope.subject ?? '', key.text) : indexed?.(key),
    );
  }

  /** A very long list is cut in the stored envelope, so its header field has to be searched. */
  #recipientClauses(envelope: Envelope): Clause[] {
    const { recipients } = this.#criteria;
    if (recipients === undefined) return [];
    const addresses = RECIPIENT_FIELDS.flatMap((field) => addressesIn(envelope[field]));
    if (this.#recipientFilters.some((isWanted) => addresses.some(isWanted))) return [];
    const cutFields = RECIPIENT_FIELDS.filter((field) => envelope[field].length >= MAX_ADDRESSES);
    const texts = recipients.map((each) => (each.includes('@') ? each : `@${each}`));
    return [keysFor(cutFields, texts)];
  }
}

/** The clauses and keys that `known` leaves open. Undefined if it rules out a whole clause. */
export function narrowed(clauses: readonly Clause[], known: Known): Clause[] | undefined {
  const open = clauses
    .filter((clause) => !clause.some((key) => known(key) === true))
    .map((clause) => clause.filter((key) => known(key) === undefined));
  return open.some((clause) => clause.length === 0) ? undefined : open;
}

/** Each function tells for every key or text whether the message has it. */
export interface ClauseReader {
  readonly inMessage: (keys: readonly TextKey[]) => Promise<readonly boolean[]> | readonly boolean[];
  readonly inAttachments: (texts: readonly string[]) => Promise<readonly boolean[]>;
}

/** Reads the attachments only if the result depends on them. */
export async function meetsAll(clauses: readonly Clause[], reader: ClauseReader): Promise<boolean> {
  const ownKeys = clauses.flat().filter((key) => key.key !== 'attachment');
  const inMessage = ownKeys.length === 0 ? [] : await reader.inMessage(ownKeys);
  const open = narrowed(clauses, (key) => (key.key === 'attachment' ? undefined : !!inMessage[ownKeys.indexOf(key)]));
  if (open === undefined || open.length === 0) return open !== undefined;
  const keys = open.flat();
  const inAttachments = await reader.inAttachments(keys.map((key) => key.text));
  return open.every((clause) => clause.some((key) => inAttachments[keys.indexOf(key)]));
}

/** The addresses in the From header, and then the envelope sender. */
export function sendersOf({ from }: Envelope, sender: string): string[] {
  return [...addressesIn(from), sender];
}

function addressesIn(addresses: readonly EnvelopeAddress[]): string[] {
  return addresses.flatMap(({ mailbox, host }) => (host ? [`${mailbox}@${host}`] : []));
}

function keysFor(fields: readonly Exclude<CriterionKey['key'], 'header'>[], texts: readonly string[]): Clause {
  return fields.flatMap((key) => texts.map((text) => ({ key, text })));
}

/** Undefined if only the header can tell: the stored subject may be cut, or have 8-bit text in an unknown charset. */
function subjectContains(subject: string, wanted: string): boolean | undefined {
  if (subject.length >= LONG_TEXT_CHARACTERS || /\P{ASCII}/u.test(subject)) return undefined;
  return foldForSearch(decodeEncodedWords(subject)).includes(foldForSearch(wanted));
}

function bareId(messageId: string): string {
  return /<([^<>]+)>/.exec(messageId)?.[1] ?? messageId.trim();
}
