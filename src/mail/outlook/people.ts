/**
 * The senders and recipients of an Outlook item. Exchange identifies its own users by X.500 names such as
 * `/o=Firm/ou=First Group/cn=Recipients/cn=anna`, and only sometimes stores the mail address beside the name.
 */
import { parseAddress } from '../address.ts';
import { decodeInferred } from './code-pages.ts';
import type { Conversion } from './item.ts';
import type { Properties, PropertyKey } from './properties.ts';

export interface Person {
  /** Empty if the item has none. */
  readonly name: string;
  /** A valid mail address. */
  readonly address: string | undefined;
  readonly x500Name: string | undefined;
}

/** The properties that describe one person. */
export interface PersonKeys {
  readonly name: PropertyKey;
  /** These may hold a mail address or an X.500 name. The first of each kind is used. */
  readonly addresses: readonly PropertyKey[];
  readonly entryId: PropertyKey;
}

export const personKeys = {
  /** The person in whose name the item was sent, and the organiser of a meeting. */
  author: { name: 0x0042, addresses: [0x5d02, 0x0065], entryId: 0x0041 },
  sender: { name: 0x0c1a, addresses: [0x5d01, 0x0c1f], entryId: 0x0c19 },
  receiver: { name: 0x0040, addresses: [0x5d07, 0x0076], entryId: 0x003f },
  /** For a row of `OutlookItem.recipients`. */
  recipient: { name: 0x3001, addresses: [0x39fe, 0x3003], entryId: 0x0fff },
} as const satisfies Record<string, PersonKeys>;

type Lookup = Pick<Conversion, 'addressOf'>;

/** Undefined if the properties name nobody. */
export function personOf(properties: Properties, keys: PersonKeys, lookup: Lookup): Person | undefined {
  const entry = readEntryId(properties.bytes(keys.entryId), () => properties.codePage());
  const name = properties.text(keys.name) ?? entry?.name;
  return personFrom(name, [...keys.addresses.map((key) => properties.text(key)), entry?.address], lookup);
}

/** Undefined for an entry id that refers to a contact, or has another form without an address. */
export function personOfEntryId(entryId: Buffer, codePage: number | undefined, lookup: Lookup): Person | undefined {
  const entry = readEntryId(entryId, () => codePage);
  return entry && personFrom(entry.name, [entry.address], lookup);
}

function personFrom(given = '', stated: readonly (string | undefined)[], lookup: Lookup): Person | undefined {
  // Outlook puts apostrophes around the name of a person outside its address books.
  const name = given.trim().replace(/^'(.*)'$/s, '$1');
  const texts = stated.flatMap((text) => text?.trim().replace(/^(?:smtp|ex):|^<|>$/gi, '') || []);
  const x500Name = texts.map(x500NameIn).find((found) => found !== undefined);
  const address =
    texts.find(isMailAddress) ??
    (x500Name === undefined ? undefined : lookup.addressOf(x500Name)) ??
    (isMailAddress(name) ? name : undefined);
  return name === '' && address === undefined && x500Name === undefined ? undefined : { name, address, x500Name };
}

function isMailAddress(text: string): boolean {
  return x500NameIn(text) === undefined && text.includes('@') && parseAddress(text) !== undefined;
}

/** The X.500 name that the text is, also in the form `IMCEAEX-_o=Firm_cn=anna@example.com`. */
export function x500NameIn(text: string): string | undefined {
  if (/^\/o=/i.test(text)) return text;
  const encapsulated = /^IMCEAEX-(.+)@[^@]+$/i.exec(text)?.[1];
  return encapsulated
    ?.replaceAll('_', '/')
    .replace(/\+([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

/** MS-OXCDATA 2.2.5.1 and 2.2.5.2. */
const ONE_OFF_PROVIDER = '812b1fa4bea310199d6e00dd010f5402';
const ADDRESS_BOOK_PROVIDER = 'dca740c8c042101ab4b908002b2fe182';
const ONE_OFF_IS_UNICODE = 0x8000;
const ONE_OFF_TEXTS_AT = 24;
const X500_NAME_AT = 28;

function readEntryId(
  bytes: Buffer | undefined,
  codePage: () => number | undefined,
): { readonly name?: string | undefined; readonly address: string | undefined } | undefined {
  if (bytes === undefined || bytes.length < X500_NAME_AT) return undefined;
  const provider = bytes.toString('hex', 4, 20);
  if (provider === ADDRESS_BOOK_PROVIDER) return { address: bytes.toString('latin1', X500_NAME_AT).split('\0', 1)[0] };
  if (provider !== ONE_OFF_PROVIDER) return undefined;
  const texts = bytes.subarray(ONE_OFF_TEXTS_AT);
  const isUnicode = (bytes.readUInt16LE(22) & ONE_OFF_IS_UNICODE) !== 0;
  const decoded = isUnicode ? texts.toString('utf16le').toWellFormed() : decodeInferred(texts, codePage());
  const [name, _addressType, address] = decoded.split('\0', 3);
  return { name, address };
}
