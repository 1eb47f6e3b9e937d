/** Completes the meeting in a winmail.dat from its message's header. Outlook leaves out what the header says. */
import { formatAddress } from '../../address.ts';
import { parseMessageDate } from '../../internal-date.ts';
import { decodeEncodedWords } from '../../message/encoding/encoded-word.ts';
import type { EnvelopeAddress } from '../../message/header/address-list.ts';
import type { Envelope } from '../../message/header/envelope.ts';
import { hasClass, type OutlookItem } from '../item.ts';
import { type PersonKeys, personKeys, personOf } from '../people.ts';
import { Properties, type PropertyKey, propertyTypes, type RawProperty } from '../properties.ts';
import { numberProperty, timeProperty } from './old-attributes.ts';

type Entry = readonly [PropertyKey, RawProperty | undefined];

const tags = { subject: 0x0037, sentAt: 0x0039, recipientType: 0x0c15 };
export const NO_ADDRESS_BOOK = { addressOf: (): undefined => undefined };

export function isMeetingMail(item: OutlookItem): boolean {
  return hasClass(item, 'IPM.Schedule.Meeting') || hasClass(item, 'IPM.Microsoft Schedule');
}

export function withEnvelope(item: OutlookItem, envelope: Envelope): OutlookItem {
  const { properties } = item;
  const hasAddress = (row: Properties, keys: PersonKeys) => personOf(row, keys, NO_ADDRESS_BOOK)?.address !== undefined;
  const missing = (keys: PersonKeys, [first]: readonly EnvelopeAddress[]): Entry[] =>
    first?.host && !hasAddress(properties, keys) ? personEntries(keys, first) : [];
  const entries = [...missing(personKeys.author, envelope.from), ...missing(personKeys.sender, envelope.sender)];
  const sentMs = parseMessageDate(envelope.date ?? '');
  if (sentMs !== undefined && properties.timeMs(tags.sentAt) === undefined)
    entries.push([tags.sentAt, timeProperty(sentMs)]);
  const recipients = (): readonly Properties[] => {
    const own = item.recipients();
    if (own.length > 0 && own.every((row) => hasAddress(row, personKeys.recipient))) return own;
    const rows = [envelope.to, envelope.cc].flatMap((list, index) => list.flatMap((each) => rowOf(each, index + 1)));
    return rows.length > 0 ? rows : own;
  };
  return { ...withProperties(withSubject(item, envelope), entries), recipients };
}

export function withSubject(item: OutlookItem, { subject }: Envelope): OutlookItem {
  if (item.properties.text(tags.subject) !== undefined) return item;
  return withProperties(item, [[tags.subject, textProperty(decodeEncodedWords(subject ?? ''))]]);
}

/** An entry without a value removes the property. */
export function withProperties(item: OutlookItem, entries: readonly Entry[]): OutlookItem {
  const given = new Map(entries);
  const find = (key: PropertyKey) => (given.has(key) ? given.get(key) : item.properties.raw(key));
  return { ...item, properties: new Properties(find, () => item.properties.codePage()) };
}

export function textProperty(text: string): RawProperty {
  return { type: propertyTypes.unicode, values: [Buffer.from(text, 'utf16le')] };
}

function rowOf(address: EnvelopeAddress, type: number): Properties[] {
  const row = new Map([...personEntries(personKeys.recipient, address), [tags.recipientType, numberProperty(type)]]);
  return address.host ? [new Properties((key) => row.get(key))] : [];
}

function personEntries(keys: PersonKeys, { name, mailbox, host }: EnvelopeAddress): Entry[] {
  const address = textProperty(formatAddress({ localPart: mailbox ?? '', domain: host ?? '' }));
  return [
    [keys.name, textProperty(decodeEncodedWords(name ?? ''))],
    [keys.entryId, undefined],
    ...keys.addresses.map((key): Entry => [key, address]),
  ];
}
