/** Writes contacts as CSV with Outlook's columns, which Google and Thunderbird also import. */
import type { Card } from './card.ts';
import { contactOf } from './contact.ts';
import type { Contact, ContactType } from './contact-schema.ts';
import { categoriesOf, type Memberships, membersOf } from './group.ts';

const TEXT_COLUMNS = {
  'First Name': 'givenName',
  'Middle Name': 'middleName',
  'Last Name': 'familyName',
  Title: 'prefix',
  Suffix: 'suffix',
  'Display Name': 'fullName',
  Nickname: 'nickname',
  Company: 'organisation',
  Department: 'department',
  'Job Title': 'title',
  Birthday: 'birthday',
  'Web Page': 'url',
} as const;
const EMAIL_COLUMNS = ['E-mail Address', 'E-mail 2 Address', 'E-mail 3 Address'];
const PHONE_COLUMNS: Readonly<Record<ContactType, readonly string[]>> = {
  work: ['Business Phone', 'Business Phone 2'],
  home: ['Home Phone', 'Home Phone 2'],
  mobile: ['Mobile Phone'],
  fax: ['Business Fax', 'Other Fax'],
  pager: ['Pager'],
  other: ['Other Phone', 'Primary Phone'],
};
const ADDRESS_PARTS = {
  Street: 'street',
  City: 'city',
  State: 'region',
  'Postal Code': 'postalCode',
  'Country/Region': 'country',
} as const;
const PLACES: Readonly<Partial<Record<ContactType, string>>> = { work: 'Business', home: 'Home', other: 'Other' };

const COLUMNS = [
  ...Object.keys(TEXT_COLUMNS),
  ...EMAIL_COLUMNS,
  ...Object.values(PHONE_COLUMNS).flat(),
  ...Object.values(PLACES).flatMap((place) => Object.keys(ADDRESS_PARTS).map((part) => `${place} ${part}`)),
  'Categories',
  'Notes',
];

/** Excel and Outlook recognise UTF-8 by the byte order mark. */
export const CSV_HEADER = `\ufeff${COLUMNS.join(',')}\r\n`;

/**
 * Email addresses, numbers and postal addresses for which no column is left are added to the note. A group has no row,
 * which would be read as a person. Its name is a category of its members.
 */
export function csvRowOf(card: Card, memberships?: Memberships): string {
  if (membersOf(card) !== undefined) return '';
  const contact = contactOf(card);
  const cells = new Map<string, string>(Object.entries(TEXT_COLUMNS).map(([title, field]) => [title, contact[field]]));
  const rest = [
    ...contact.emails.flatMap(({ value }) => fill(cells, EMAIL_COLUMNS, value, 'E-mail')),
    ...contact.phones.flatMap(({ type, value }) => fill(cells, PHONE_COLUMNS[type], value, `Phone (${type})`)),
    ...contact.addresses.flatMap((address) => fillAddress(cells, address)),
  ];
  const emails = contact.emails.map(({ value }) => value);
  const categories = new Set([...categoriesOf(card), ...(memberships?.of(card.uid, emails) ?? [])]);
  cells.set('Categories', [...categories].join(';'));
  cells.set('Notes', [contact.note, ...rest].filter(Boolean).join('\n'));
  return `${COLUMNS.map((title) => cellOf(cells.get(title) ?? '')).join(',')}\r\n`;
}

/** Puts the value into the first free column. If all are taken, it returns a line for the note instead. */
function fill(cells: Map<string, string>, titles: readonly string[], value: string, label: string): string[] {
  const free = titles.find((title) => !cells.has(title));
  if (free === undefined) return [`${label}: ${value}`];
  cells.set(free, value);
  return [];
}

function fillAddress(cells: Map<string, string>, address: Contact['addresses'][number]): string[] {
  const parts = Object.entries(ADDRESS_PARTS).map(([title, field]) => [title, address[field]] as const);
  const place = PLACES[address.type] ?? 'Other';
  if (cells.has(`${place} Street`))
    return [`Address (${address.type}): ${parts.flatMap(([, text]) => text || []).join(', ')}`];
  for (const [title, text] of parts) cells.set(`${place} ${title}`, text);
  return [];
}

/**
 * Where a formula could start. A spreadsheet that is set up for semicolons or tabs ignores our quotes, and starts a
 * cell after each of those and after a line end. Text that already has apostrophes there gets one more, which makes
 * the guard reversible.
 */
const FORMULA = `(?=(?:[^\\S\\t\\n]|["'])*[=+\\-@＝＋－＠])`;
const UNGUARDED = new RegExp(`(^|[;\\t\\n])${FORMULA}`, 'g');
const GUARDED = new RegExp(`(^|[;\\t\\n])'${FORMULA}`, 'g');
/** A phone number or a date cannot call a function or refer to a cell, and Outlook would import the apostrophe. */
const NUMBER = /^[\d +()./-]*$/;

function cellOf(value: string): string {
  const plain = value.replace(/\r\n?/g, '\n').replace(/[^\P{Cc}\t\n]|[\p{Zl}\p{Zp}]/gu, ' ');
  const text = NUMBER.test(plain) ? plain : plain.replace(UNGUARDED, "$1'");
  return /[",;\t\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Removes the export's guard, and the `="0123"` with which other programs keep a number's leading zero. */
export function unguardCell(text: string): string {
  return /^="([^"]*)"$/.exec(text)?.[1] ?? text.replace(GUARDED, '$1');
}
