/**
 * Finds every address that a reader could take for a message's author. Mail programs disagree on malformed fields, and
 * many show only the display name. So the result has every address that any of them could show, and not only the one
 * that address-list.ts would give to IMAP.
 */
import type { Steps } from '../../base/async/turns.ts';
import { formatAddress } from '../address.ts';
import { MAX_AUTHOR_FIELD_BYTES, MAX_AUTHORS } from '../limits.ts';
import { decodeEncodedWords } from '../message/encoding/encoded-word.ts';
import { type EnvelopeAddress, parseAddressList } from '../message/header/address-list.ts';
import { FieldNames } from '../message/header/field-names.ts';
import { findFieldsInSteps, type HeaderField, headerText } from '../message/header/header.ts';

const FROM_FIELD = new FieldNames(['from']);
const AUTHOR_FIELDS = new FieldNames(['from', 'sender', 'resent-from', 'resent-sender']);

/** Addresses, and bare names in place of an address, to which some server would add its domain. */
export interface Authors {
  /** The addresses in From and Sender. */
  readonly written: readonly string[];
  /** The addresses in `written` that only Sender has. */
  readonly onlyInSender: readonly string[];
  /** The addresses in From, without those that only its display names show. */
  readonly from: readonly string[];
  /** The addresses in the newest Resent-From and its Resent-Sender. Undefined if no Resent-From has an address. */
  readonly resent: readonly string[] | undefined;
}

export function* authorsOf(message: Buffer): Steps<Authors | 'not-one-from' | 'too-many'> {
  const all = yield* findFieldsInSteps(message, AUTHOR_FIELDS);
  const named = (name: string): readonly HeaderField[] => all.filter(({ lowerName }) => lowerName === name);
  if (named('from').length !== 1) return 'not-one-from';
  // The newest block comes first (RFC 5322 3.6.6).
  const [resentFrom, older] = named('resent-from');
  const resentSenders = named('resent-sender').filter(({ start }) => older === undefined || start < older.start);
  const fields = [[...named('from'), ...named('sender')], resentFrom ? [resentFrom] : [], resentSenders];
  if (fields.flat().length > MAX_AUTHORS || fields.flat().some(isTooLong)) return 'too-many';
  const [written = [], resenders = [], agents = []] = fields.map((each) => [
    ...new Set(each.flatMap((field) => addressesShownBy(headerText(message, field)))),
  ]);
  if (written.length + resenders.length + agents.length > MAX_AUTHORS) return 'too-many';
  const resent = [...resenders, ...agents];
  const [fromText = ''] = named('from').map((field) => headerText(message, field));
  const elsewhere = new Set([...addressesShownBy(fromText), ...resent]);
  const parts = {
    onlyInSender: written.filter((each) => !elsewhere.has(each)),
    from: addressesAmong(parseAddressList(fromText)),
  };
  return resenders.some((each) => each.includes('@'))
    ? { ...parts, written, resent }
    : { ...parts, written: [...written, ...resent], resent: undefined };
}

/** The domains of the message's authors. Undefined if the From fields are too many or too long. */
export function* authorDomainsOf(message: Buffer): Steps<readonly string[] | undefined> {
  const fields = (yield* findFieldsInSteps(message, AUTHOR_FIELDS)).filter(({ lowerName }) => lowerName === 'from');
  if (fields.length > MAX_AUTHORS || fields.some(isTooLong)) return undefined;
  return fields.flatMap((field) => readingsOf(headerText(message, field)).flatMap(({ host }) => host || []));
}

/** Every address in From, Sender and their Resent forms. Undefined if the fields are too many or too long. */
export function* shownAuthorsOf(message: Buffer): Steps<readonly string[] | undefined> {
  const fields = yield* findFieldsInSteps(message, AUTHOR_FIELDS);
  if (fields.length > MAX_AUTHORS || fields.some(isTooLong)) return undefined;
  return fields.flatMap((field) => addressesShownBy(headerText(message, field))).filter((each) => each.includes('@'));
}

/** The addresses in From, without those that only its display names show. */
export function* fromAddressesOf(message: Buffer): Steps<readonly string[]> {
  const fields = (yield* findFieldsInSteps(message, FROM_FIELD)).slice(0, MAX_AUTHORS);
  return addressesAmong(
    fields.flatMap((field) => parseAddressList(headerText(message, field, MAX_AUTHOR_FIELD_BYTES))),
  );
}

/** The first MAX_AUTHORS that have a domain. */
export function addressesAmong(list: readonly EnvelopeAddress[]): readonly string[] {
  const addresses = list.flatMap(({ mailbox, host }) =>
    mailbox && host ? formatAddress({ localPart: mailbox, domain: host }) : [],
  );
  return addresses.slice(0, MAX_AUTHORS);
}

function isTooLong({ valueStart, valueEnd }: HeaderField): boolean {
  return valueEnd - valueStart > MAX_AUTHOR_FIELD_BYTES;
}

/** The addresses by our own parser, plus those found if each pair of angle brackets is read as a separate address. */
function readingsOf(text: string): readonly EnvelopeAddress[] {
  const apart = parseAddressList(text.replaceAll('<', ',<').replaceAll('>', '>,'));
  return [...parseAddressList(text), ...apart.filter(({ host }) => host?.includes('.'))];
}

function addressesShownBy(text: string): readonly string[] {
  const read = readingsOf(text);
  const addresses = read.flatMap(({ mailbox, host }) => {
    if (!mailbox || host === null) return [];
    if (host !== '') return formatAddress({ localPart: mailbox, domain: host });
    return /[\s@]/.test(mailbox) ? [] : mailbox;
  });
  const phrases = read.flatMap(({ name, mailbox, host }) => [name ?? '', host ? '' : (mailbox ?? '')]);
  return [...addresses, ...[text, ...phrases].flatMap(lookingLikeAddresses)];
}

/** Invisible characters, and the backslash of a quoted pair. */
const UNSEEN = /[\p{Default_Ignorable_Code_Point}\\]/gu;
const BETWEEN_WORDS = /[\s\p{Cc}<>()[\],;:"“”„«»]+/u;
/** Without the punctuation around it. A domain has a dot: `Team@Work` is a name. */
const ADDRESS_IN_WORD = /^['‘’`]*([^@]+@[\p{L}\p{M}\p{N}-]+(?:\.[\p{L}\p{M}\p{N}-]+)+)/u;

/** NFKC converts the wide and small forms of @ to the plain one. */
export function lookingLikeAddresses(text: string): readonly string[] {
  const words = decodeEncodedWords(text).normalize('NFKC').replace(UNSEEN, '').split(BETWEEN_WORDS);
  return words.flatMap((word) => {
    const parts = word.split('@');
    return parts.slice(1).flatMap((behind, index) => ADDRESS_IN_WORD.exec(`${parts[index]}@${behind}`)?.[1] ?? []);
  });
}
