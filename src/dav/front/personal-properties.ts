/** Reads and changes a user's own properties of homes and of shared collections (service/personal-objects.ts). */
import { sha256 } from '../../base/checksum.ts';
import { davLimits } from '../limits.ts';
import type { DavUser } from '../protocol.ts';
import type { DavClient } from './dav-client.ts';

/** A collection, or without a name the home of its kind. `owner` is a GUID, and a collection's name never changes. */
export interface Subject {
  readonly owner: string;
  readonly kind: string;
  readonly name?: string;
}

/** The senders whose remote pictures load at once. Each address is the name of a property. */
export function pictureSenders(owner: string): Subject {
  return { owner, kind: 'pictures' };
}

export function keyOf({ owner, kind, name = '' }: Subject): string {
  return sha256(Buffer.from(`${owner} ${kind} ${name}`)).toString('hex', 0, 16);
}

/** Returns the properties of each subject, in order. */
export async function readPersonal(dav: DavClient, user: DavUser, subjects: readonly Subject[]) {
  if (subjects.length === 0) return [];
  const personal = subjects.slice(0, davLimits.personalSubjects).map(keyOf);
  return (await dav.call('home', { user, owner: user.guid, personal })).personal ?? [];
}

/** Null removes a property. Problem('PropertiesTooLarge'), Problem('PreconditionFailed') */
export async function changePersonal(
  dav: DavClient,
  user: DavUser,
  subject: Subject,
  properties: Readonly<Record<string, string | null>>,
  expected?: typeof properties,
): Promise<void> {
  await dav.call('changePersonal', { user, owner: user.guid, subject: keyOf(subject), properties, expected });
}
