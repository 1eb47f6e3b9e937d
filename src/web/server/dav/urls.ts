/**
 * The URLs under /dav/. They name a mailbox by its GUID, so that a rename breaks no client. A home also has members
 * that are not the mailbox's own collections. Where an own name looks like one of theirs, it gets a leading underscore.
 */
import { Problem } from '../../../base/problem.ts';
import type { ListedCollection, Target } from '../../../dav/protocol.ts';
import { SCHEDULING_INBOX } from '../../../mail/collection-names.ts';
import { badRequest, notFound } from './refusals.ts';

export const AREAS = ['principals', 'calendars', 'addressbooks'] as const;
export type Area = (typeof AREAS)[number];

/** /dav/AREA/OWNER/MEMBER/NAME, decoded. */
export interface Path {
  /** In the client's spelling. */
  readonly href: string;
  readonly area: Area | undefined;
  /** A GUID, or a mail address. */
  readonly owner: string | undefined;
  readonly member: string | undefined;
  /** It has a slash if the path is deeper than any resource. */
  readonly name: string | undefined;
}

type Member = Omit<Target, 'user'> | 'outbox' | 'directory';

const RESERVED = /^_*(?:inbox|outbox|directory|[0-9a-f]{32}_.+)$/s;
const SHARED = /^([0-9a-f]{32})_(.+)$/s;

/** Accepts an absolute URL too. Problem('NotFound' | 'RequestInvalid' | 'NameInvalid') */
export function parsePath(url: string): Path {
  const href = url.replace(/^https?:\/\/[^/]*/i, '').replace(/\?.*/s, '');
  const names = href.split('/').filter(Boolean).map(decoded);
  const [root = 'dav', given, owner, member, ...rest] = names;
  const area = AREAS.find((each) => each === given);
  if (root !== 'dav' || area !== given || (area === 'principals' && member !== undefined)) throw notFound();
  return { href, area, owner, member, name: rest.length === 0 ? undefined : rest.join('/') };
}

function decoded(name: string): string {
  if (/%2f/i.test(name))
    throw new Problem('NameInvalid', 'Cannot use this URL: a name has an encoded slash. Choose a name without one.');
  try {
    return decodeURIComponent(name);
  } catch {
    throw badRequest('its URL is not percent-encoded UTF-8');
  }
}

/** Clients compare hrefs as text, and most leave the @ of a UID as it is. */
export function encoded(name: string): string {
  return encodeURIComponent(name).replaceAll('%40', '@');
}

export function withSlash(href: string): string {
  return href.endsWith('/') ? href : `${href}/`;
}

export function hrefOf(area: Area, ...names: readonly string[]): string {
  return `/dav/${[area, ...names].map(encoded).join('/')}/`;
}

/** A collection's name in the home of the mailbox `home`. */
export function memberName({ kind, name, owner }: ListedCollection, home: string): string {
  if (owner.guid !== home) return `${owner.guid}_${name}`;
  return kind !== 'scheduling' && RESERVED.test(name) ? `_${name}` : name;
}

export function isReserved(member: string): boolean {
  return RESERVED.test(member) && !member.startsWith('_');
}

/** What the path's member stands for. `owner` must be a GUID. Problem('NotFound') */
export function memberAt({ area, owner, member }: Path, userGuid: string): Member {
  if (owner === undefined || member === undefined) throw notFound();
  const kind = area === 'calendars' ? 'calendar' : 'addressBook';
  const own = RESERVED.test(member) ? member.slice(1) : member;
  if (!isReserved(member)) return { owner, collection: { kind, name: own.normalize('NFC') } };
  if (owner !== userGuid) throw notFound();
  const [, sharer, name] = SHARED.exec(member) ?? [];
  if (sharer && name && sharer !== owner) return { owner: sharer, collection: { kind, name: name.normalize('NFC') } };
  if (kind === 'addressBook' && member === 'directory') return member;
  if (kind === 'calendar' && member === 'outbox') return member;
  if (kind === 'calendar' && member === 'inbox') return { owner, collection: SCHEDULING_INBOX };
  throw notFound();
}
