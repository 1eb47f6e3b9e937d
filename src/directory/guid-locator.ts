/**
 * The front ends' one query by GUID: where a mailbox or group is, and which addresses it has. The address lists cannot
 * say that a GUID is gone, so the storage groups are asked: first those that list its last known address. The query
 * ends as soon as all GUIDs are found, so an unrelated storage group that hangs delays nothing.
 */
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { tryActive } from '../copy-api/client/try-active.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { referenceMethods } from '../copy-api/recipients/reference-methods.ts';
import { listing } from './locator.ts';

/** `address`: the last known one. A GUID may be wanted several times, with different addresses. */
export type WantedGuid = { readonly guid: string; readonly address?: string | undefined };

/** For an offline storage group, this comes from its address list, which can only confirm the wanted address. */
export interface LocatedGuid {
  readonly finder: CopyFinder;
  readonly address: string;
  /** The other addresses, including those in the user directory. Absent if there are none. */
  readonly aliases?: readonly string[] | undefined;
  readonly isGroup?: boolean;
}

/** `undecided`: it is being moved, or a silent storage group may have it. */
export type GuidResponse = LocatedGuid | 'removed' | 'unknown' | 'undecided';

/** Returns the response for each GUID. `waitMs` is how long to wait for a storage group that has no active copy. */
export async function locateGuids(
  finders: readonly CopyFinder[],
  wanted: readonly WantedGuid[],
  waitMs = 0,
): Promise<(guid: string) => GuidResponse> {
  const hints = Map.groupBy(wanted, ({ guid }) => guid);
  const found = new Map<string, LocatedGuid>();
  const [removed, moving, silent] = [new Set<string>(), new Set<string>(), new Set<CopyFinder>()];
  const allFound = Promise.withResolvers<void>();
  const ask = async (finder: CopyFinder): Promise<void> => {
    const open = [...hints.keys()].filter((guid) => !found.has(guid));
    while (open.length > 0 && !silent.has(finder)) {
      const guids = open.splice(0, directoryLimits.guidsAtOnce);
      const response = await tryActive(finder, referenceMethods.find, { guids }, { waitMs });
      if (response === undefined) silent.add(finder);
      for (const [index, guid] of guids.entries()) {
        const each = response?.[index];
        if (each?.state === 'live') found.set(guid, { ...each, finder });
        else if (each) (each.state === 'removed' ? removed : moving).add(guid);
      }
    }
    if (found.size === hints.size) allFound.resolve();
  };
  const listed = listing(finders, addressesIn(wanted));
  for (const some of [listed, finders.filter((finder) => !listed.includes(finder))])
    await Promise.race([allFound.promise, Promise.all(some.map(ask))]);
  return (guid) => {
    const addresses = addressesIn(hints.get(guid) ?? []);
    const located = found.get(guid) ?? listedOffline([...silent], guid, addresses);
    if (located !== undefined) return located;
    // A move that was undone leaves a removed mailbox behind, so a silent storage group may have the live one.
    const mayBeLive = addresses.length === 0 ? silent.size > 0 : listing([...silent], addresses).length > 0;
    if (removed.has(guid) && !mayBeLive) return 'removed';
    return moving.has(guid) || silent.size > 0 ? 'undecided' : 'unknown';
  };
}

export async function locateGuid(finders: readonly CopyFinder[], wanted: WantedGuid, waitMs = 0) {
  return (await locateGuids(finders, [wanted], waitMs))(wanted.guid);
}

export function isGone(response: GuidResponse): response is 'removed' | 'unknown' {
  return response === 'removed' || response === 'unknown';
}

function addressesIn(wanted: readonly WantedGuid[]): string[] {
  return wanted.flatMap(({ address }) => address ?? []);
}

/** A hub can queue mail for a storage group that is offline, as it does for an address. */
function listedOffline(silent: readonly CopyFinder[], guid: string, addresses: readonly string[]) {
  const offline = silent.filter((finder) => !finder.active());
  return addresses.flatMap((address) =>
    offline.filter((finder) => finder.addresses.guidOf(address) === guid).map((finder) => ({ finder, address })),
  )[0];
}
