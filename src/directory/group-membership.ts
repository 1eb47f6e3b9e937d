/**
 * Finds the groups that contain a member, through nested groups and across storage groups. Nothing is cached, so a
 * member who has left loses the group's rights at once.
 */
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { tryActive } from '../copy-api/client/try-active.ts';
import {
  type Membership,
  type Memberships,
  referenceMethods,
  walkMemberships,
} from '../copy-api/recipients/reference-methods.ts';
import { locateGuids } from './guid-locator.ts';

/** `members`: GUIDs, or external addresses in lower case. It stops early when it has found one of `wanted`. */
export function membershipsOf(
  finders: readonly CopyFinder[],
  members: readonly string[],
  wanted?: readonly string[],
): Promise<Memberships> {
  const sources = finders.map((finder) => ({
    storageGroup: finder.storageGroup,
    ask: (some: readonly string[]) => tryActive(finder, referenceMethods.parents, some),
  }));
  return walkMemberships(sources, members, wanted);
}

/** The memberships that lead from the user to a group among `grantees`, the outermost last. */
export async function findMembership(
  finders: readonly CopyFinder[],
  userGuid: string,
  grantees: readonly string[],
): Promise<readonly Membership[] | 'denied' | 'undecided'> {
  if (grantees.length === 0) return 'denied';
  const { paths, isComplete } = await membershipsOf(finders, [userGuid], grantees);
  const path = grantees.map((guid) => paths.get(guid)).find(Boolean);
  return path ?? (isComplete || (await areUsers(finders, grantees)) ? 'denied' : 'undecided');
}

/** Whether the storage groups that respond know each GUID as a mailbox. */
async function areUsers(finders: readonly CopyFinder[], guids: readonly string[]): Promise<boolean> {
  const found = await locateGuids(
    finders,
    guids.map((guid) => ({ guid })),
  );
  return guids.map(found).every((each) => typeof each === 'object' && each.isGroup === false);
}

/** The memberships by which a user has full access to a mailbox. */
export async function findGroupAccess(
  finders: readonly CopyFinder[],
  userGuid: string,
  mailbox: { readonly storageGroup: string; readonly guid: string },
): ReturnType<typeof findMembership> {
  const finder = finders.find(({ storageGroup }) => storageGroup === mailbox.storageGroup);
  const grantees = await tryActive(finder, referenceMethods.grantees, mailbox.guid);
  return grantees === undefined ? 'undecided' : await findMembership(finders, userGuid, grantees);
}
