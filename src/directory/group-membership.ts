/**
 * Finds the groups that contain a member, through nested groups and across storage groups. No right is cached, so a
 * member who has left loses the group's rights at once.
 */
import { BoundedMap } from '../base/bounded-map.ts';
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

/** Remembers each user's groups, only to tell whether an offline storage group can matter to her. */
export class UserGroups {
  readonly #finders: readonly CopyFinder[];
  readonly #lastKnown: BoundedMap<string, readonly string[]>;

  constructor(finders: readonly CopyFinder[], maxUsers: number) {
    this.#finders = finders;
    this.#lastKnown = new BoundedMap(maxUsers);
  }

  /** Those of `guids` that contain the user. Null if one may be missing, because a storage group does not respond. */
  async among(userGuid: string, guids: readonly string[]): Promise<string[] | null> {
    const { paths, isComplete } = await membershipsOf(this.#finders, [userGuid]);
    if (isComplete) this.#lastKnown.set(userGuid, [...paths.keys()]);
    const doubtful = guids.filter(
      (guid) => !paths.has(guid) && (this.#lastKnown.get(userGuid)?.includes(guid) ?? true),
    );
    const isCertain = doubtful.length === 0 || (await areUsers(this.#finders, doubtful));
    return isCertain ? guids.filter((guid) => paths.has(guid)) : null;
  }
}
