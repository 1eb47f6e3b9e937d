/** Resolves contact groups, and the categories of contacts, to addresses. */
import type { OutputOf } from '../../self-service/server.ts';
import type { EmailAddress } from '../client/types.ts';
import { percentDecoded } from '../html/urls.ts';

type Row = Pick<OutputOf<'contacts'>['rows'][number], 'label' | 'emails' | 'uid' | 'members' | 'categories'>;

export interface Group {
  readonly label: string;
  /** The first one of each member. */
  readonly addresses: readonly EmailAddress[];
  /** The names of the members who have none. A member who was deleted is not among them. */
  readonly unreachable: readonly string[];
}

/** Clients write a UID with or without its prefix, and in either case. */
export function memberKey(uri: string): string {
  return uri.toLowerCase().replace(/^urn:uuid:/, '');
}

export function memberUri(uid: string): string {
  return /^[a-z]+:/i.test(uid) ? uid : `urn:uuid:${uid}`;
}

/** `rows` is the group's address book. Groups within it are expanded, each once. */
export function resolveGroup(group: Row, rows: readonly Row[]): Group {
  const byKey = new Map(rows.map((row) => [memberKey(row.uid ?? ''), row]));
  const found = new Set([group]);
  for (const { members = [] } of found) {
    for (const uri of members) {
      const email = /^mailto:/i.test(uri) ? percentDecoded(uri.slice('mailto:'.length)) : undefined;
      const row = byKey.get(memberKey(uri)) ?? (email ? { label: email, emails: [email] } : undefined);
      if (row) found.add(row);
    }
  }
  return groupOf(
    group.label,
    [...found].filter(({ members }) => members === undefined),
  );
}

function groupOf(label: string, people: readonly Row[]): Group {
  // An imported contact may have any text there. The composer marks smaller faults itself.
  const members = people.map(({ label: name, emails }) => ({ name, email: emails.find((each) => each.includes('@')) }));
  const addresses = members.flatMap(({ name, email }) =>
    email ? [{ name: name === email ? null : name, email }] : [],
  );
  return { label, addresses, unreachable: members.flatMap(({ name, email }) => (email ? [] : name)) };
}

/** Up to `limit` groups and categories whose name is wanted. */
export function findGroups(rows: readonly Row[], isWanted: (label: string) => boolean, limit: number): Group[] {
  const cards = rows.filter(({ members, label }) => members && isWanted(label)).slice(0, limit);
  const categories = [...new Set(rows.flatMap((row) => row.categories ?? []))].filter(isWanted).slice(0, limit);
  const inCategory = (label: string) => rows.filter((row) => row.categories?.includes(label) && !row.members);
  return [
    ...cards.map((card) => resolveGroup(card, rows)),
    ...categories.map((label) => groupOf(label, inCategory(label))),
  ]
    .filter(({ addresses }) => addresses.length > 0)
    .slice(0, limit);
}
