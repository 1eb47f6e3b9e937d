/** An entry of the global address list as a contact. All of it derives from the entry, so front ends agree. */
import { hash } from 'node:crypto';
import { joinCard } from '../../contacts/card.ts';
import { escapeText } from '../../contacts/property.ts';
import type { Principal } from '../protocol.ts';

export interface AddressEntry extends Pick<Principal, 'guid' | 'address' | 'name' | 'type'> {
  /** Without quotes. */
  readonly etag: string;
}

/** Raise it when `cardOf` changes, so that clients fetch every card again. */
const CARD_FORMAT = 1;

export function entryOf({ guid, address, name: given, type }: Omit<AddressEntry, 'etag'>): AddressEntry {
  const name = given.trim() === '' ? address : given;
  return { guid, address, name, type, etag: tagOf([CARD_FORMAT, guid, address, name, type]) };
}

export function tagOf(values: readonly unknown[]): string {
  return hash('sha256', JSON.stringify(values)).slice(0, 24);
}

/** A group is an ordinary contact: clients would show a vCard of the kind "group" as an empty list. */
export function cardOf({ guid, address, name, type }: AddressEntry): string {
  return joinCard([
    { head: 'VERSION', value: '3.0' },
    { head: 'UID', value: guid },
    { head: 'FN', value: escapeText(name) },
    { head: 'N', value: `${(type === 'user' ? splitName(name) : [name, '']).map(escapeText).join(';')};;;` },
    { head: 'EMAIL;TYPE=INTERNET,WORK', value: escapeText(address) },
  ]);
}

/** The family name and the given name, of "Berg, Anna" or "Anna Berg". Phones show these instead of FN. */
function splitName(name: string): readonly string[] {
  const [comma, blank] = [name.indexOf(', '), name.lastIndexOf(' ')];
  if (comma !== -1) return [name.slice(0, comma), name.slice(comma + 2)];
  return [name.slice(blank + 1), name.slice(0, Math.max(0, blank))];
}
