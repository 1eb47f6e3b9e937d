/**
 * Finds mailboxes and groups by GUID, for mail that is bound to one. The address lists cannot say that a GUID is gone,
 * so the storage groups are asked: first those that list the last known address, so that an unrelated storage group
 * that hangs delays nothing.
 */
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { referenceMethods } from '../copy-api/reference-methods.ts';
import { tryActive } from '../copy-api/try-active.ts';
import type { Identified } from '../mail/transit/recipient-reference.ts';
import { listing } from './locator.ts';

/** Its storage group. `undecided`: it is being moved, or a silent storage group may have it. */
export type GuidResponse = CopyFinder | 'unknown' | 'undecided';

/** By GUID. */
export async function locateGuids(
  finders: readonly CopyFinder[],
  wanted: readonly Identified[],
): Promise<ReadonlyMap<string, GuidResponse>> {
  const responses = new Map<string, GuidResponse>(wanted.map(({ guid }) => [guid, 'unknown']));
  const settled = new Set<string>();
  const ask = async (finder: CopyFinder, guids: readonly string[]): Promise<void> => {
    const found = await tryActive(finder, referenceMethods.find, { guids }, { waitMs: directoryLimits.lookupWaitMs });
    for (const [index, guid] of guids.entries()) {
      const each = found?.[index];
      if (each?.state === 'live') responses.set(guid, finder);
      else if (each === null || settled.has(guid)) continue;
      else responses.set(guid, each?.state === 'removed' ? 'unknown' : 'undecided');
      if (each !== undefined && each.state !== 'moving') settled.add(guid);
    }
  };
  const listed = listing(
    finders,
    wanted.map(({ address }) => address),
  );
  for (const some of [listed, finders.filter((finder) => !listed.includes(finder))]) {
    const open = [...responses.keys()].filter((guid) => !settled.has(guid));
    for (let from = 0; from < open.length; from += directoryLimits.guidsAtOnce) {
      const guids = open.slice(from, from + directoryLimits.guidsAtOnce);
      await Promise.all(some.map((finder) => ask(finder, guids)));
    }
  }
  for (const { guid, address } of wanted) {
    // A hub can queue mail for a storage group that is offline, as it does for an address.
    const isOwner = (finder: CopyFinder): boolean => !finder.active() && finder.addresses.guidOf(address) === guid;
    if (responses.get(guid) === 'undecided') responses.set(guid, listed.find(isOwner) ?? 'undecided');
  }
  return responses;
}
