/** Validates and parses one vCard 3.0 or 4.0. The client's bytes are stored, so nothing is repaired here. */
import { Problem } from '../base/problem.ts';
import { contactLimits } from './limits.ts';
import { type Property, parseProperty, printProperty, unescapeText } from './property.ts';

export interface Card {
  readonly uid: string;
  readonly version: '3.0' | '4.0';
  /** In their order, without BEGIN and END. */
  readonly properties: readonly Property[];
}

const MEDIA = new Set(['PHOTO', 'LOGO', 'SOUND']);

/** The Problem's code is the precondition of RFC 6352 6.3.2.1. */
export function parseCard(text: string): Card {
  if (Buffer.byteLength(text) > contactLimits.cardBytes) throw tooLarge(`${contactLimits.cardBytes} bytes`);
  const lines = text
    .replace(/^\ufeff/, '')
    .replace(/\r\r?\n?/g, '\n')
    .replace(/\n[ \t]/g, '')
    .split('\n')
    .filter((line) => line.trim() !== '');
  if (lines.length > contactLimits.cardProperties) throw tooLarge(`${contactLimits.cardProperties} properties`);
  if (lines.shift()?.trim().toUpperCase() !== 'BEGIN:VCARD') throw invalid('it does not start with BEGIN:VCARD');
  if (lines.pop()?.trim().toUpperCase() !== 'END:VCARD') throw invalid('it does not end with END:VCARD');
  // The version comes first, because the lines of vCard 2.1 follow other rules.
  const version = versionOf(lines);
  const properties = lines.map(checkedProperty);
  const textBytes = properties.reduce(
    (sum, { name, head, value }) => sum + Buffer.byteLength(MEDIA.has(name) ? head : head + value),
    0,
  );
  if (textBytes > contactLimits.textBytes) throw tooLarge(`${contactLimits.textBytes} bytes besides its photo`);
  return { uid: uidOf(properties), version, properties };
}

/** The text of a card with these properties. */
export function joinCard(properties: readonly Pick<Property, 'head' | 'value'>[]): string {
  return `BEGIN:VCARD\r\n${properties.map(printProperty).join('')}END:VCARD\r\n`;
}

/** Sets REV, by which an import recognises an older version of the card. */
export function withRevision(text: string, nowMs: number): string {
  const value = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '');
  return joinCard([...parseCard(text).properties.filter(({ name }) => name !== 'REV'), { head: 'REV', value }]);
}

function versionOf(lines: readonly string[]): Card['version'] {
  const line = lines.find((candidate) => /^VERSION[;:]/i.test(candidate));
  const version = parseProperty(line ?? '')?.value.trim();
  if (version === undefined) throw invalid('it has no VERSION');
  if (version === '3.0' || version === '4.0') return version;
  const state = `it is a vCard ${version.slice(0, 10)}`;
  throw new Problem('supported-address-data', `Cannot store the contact: ${state}. Use vCard 3.0 or 4.0.`);
}

function checkedProperty(line: string): Property {
  const property = line.includes('\0') ? undefined : parseProperty(line);
  if (property === undefined) throw invalid(`the line ${JSON.stringify(line.slice(0, 40))} is not a property`);
  if (property.name === 'BEGIN' || property.name === 'END') throw invalid('it contains more than one vCard');
  return property;
}

function uidOf(properties: readonly Property[]): string {
  const uids = new Set(properties.filter(({ name }) => name === 'UID').map(({ value }) => unescapeText(value).trim()));
  const [uid = ''] = uids;
  if (uids.size > 1) throw invalid('it has more than one UID');
  if (uid === '') throw invalid('it has no UID');
  if (uid.length > contactLimits.uidCharacters)
    throw invalid(`its UID is longer than ${contactLimits.uidCharacters} characters`);
  return uid;
}

function invalid(state: string): Problem {
  return new Problem('valid-address-data', `Cannot store the contact: ${state}.`);
}

function tooLarge(limit: string): Problem {
  return new Problem('max-resource-size', `Cannot store the contact: it has more than ${limit}.`);
}
