/** Contact groups: cards that list their members, as in vCard 4.0 (RFC 6350 6.6.5) or in Apple's form for 3.0. */
import { type Card, joinCard } from './card.ts';
import { escapeText, newProperty, type Property, splitValue, unescapeText } from './property.ts';

const APPLE = 'X-ADDRESSBOOKSERVER-';

/** The properties that `membersOf` and `categoriesOf` read. */
export const GROUP_PROPERTIES = ['KIND', 'MEMBER', `${APPLE}KIND`, `${APPLE}MEMBER`, 'CATEGORIES'];

const is = (name: string, property: Property): boolean => property.name === name || property.name === APPLE + name;
const uriOf = ({ value }: Property): string => unescapeText(value).trim();

/** URIs: a contact's UID, or mailto:. Undefined if the card is no group. */
export function membersOf({ properties }: Pick<Card, 'properties'>): string[] | undefined {
  const isGroup = properties.some((each) => is('KIND', each) && uriOf(each).toLowerCase() === 'group');
  return isGroup ? properties.filter((each) => is('MEMBER', each)).map(uriOf) : undefined;
}

/** Android, Thunderbird and Outlook's CSV keep groups as categories of each contact. */
export function categoriesOf({ properties }: Pick<Card, 'properties'>): string[] {
  const lists = properties.filter(({ name }) => name === 'CATEGORIES');
  return lists.flatMap(({ value }) => splitValue(value, ',').map((each) => unescapeText(each).trim())).filter(Boolean);
}

/** Clients write a UID with or without its prefix, and in either case. */
const memberKey = (uri: string): string => uri.toLowerCase().replace(/^urn:uuid:/, '');

/** The groups of an address book, by their members. */
export class Memberships {
  readonly #groups = new Map<string, { readonly uid: string; readonly label: string }[]>();

  /** It ignores a card that is no group. */
  add(card: Card): void {
    const label = unescapeText(card.properties.find(({ name }) => name === 'FN')?.value ?? '');
    const group = { uid: card.uid, label };
    for (const key of membersOf(card)?.map(memberKey) ?? [])
      if (!this.#groups.get(key)?.push(group)) this.#groups.set(key, [group]);
  }

  /** The names of the groups that list a contact by its UID or an address, also through other groups. */
  of(uid: string, emails: readonly string[]): string[] {
    const keys = new Set([uid, ...emails.map((email) => `mailto:${email}`)].map(memberKey));
    const labels = new Set<string>();
    for (const key of keys)
      for (const group of this.#groups.get(key) ?? []) {
        keys.add(memberKey(group.uid));
        labels.add(group.label);
      }
    return [...labels];
  }
}

export interface GroupEdit {
  readonly label: string;
  readonly add: readonly string[];
  readonly remove: readonly string[];
}

/** A new group has Apple's form, which most clients read. Everything else in `previous` stays. */
export function printGroup({ label, add, remove }: GroupEdit, uid: string, previous?: Card): string {
  const { version = '3.0', properties = newGroup(uid) } = previous ?? {};
  const isRemoved = new Set(remove);
  const kept = properties.filter((each) => !(is('MEMBER', each) && isRemoved.has(uriOf(each))));
  const present = new Set(membersOf({ properties: kept }));
  const member = properties.some(({ name }) => name === 'KIND') ? 'MEMBER' : `${APPLE}MEMBER`;
  return joinCard([
    ...kept.filter(({ name }) => name !== 'FN' && name !== 'N'),
    newProperty('FN', escapeText(label)),
    ...(version === '3.0' ? [newProperty('N', `${escapeText(label)};;;;`)] : []),
    ...[...new Set(add)].filter((uri) => !present.has(uri)).map((uri) => newProperty(member, escapeText(uri))),
  ]);
}

function newGroup(uid: string): Property[] {
  return [newProperty('VERSION', '3.0'), newProperty('UID', escapeText(uid)), newProperty(`${APPLE}KIND`, 'group')];
}
