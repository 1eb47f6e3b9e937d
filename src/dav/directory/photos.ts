/** Fetches the photos of the global address list. A front end keeps none: those of 10,000 users can have a gigabyte. */
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { profileMethods } from '../../copy-api/recipients/profile-methods.ts';
import { isGone, locateGuids } from '../../directory/guid-locator.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { type AddressEntry, entryOf } from './entries.ts';

/** If the photo has changed since the list was read, `entry` has the ETag of the card with this one. */
export interface EntryWithPhoto {
  readonly entry: AddressEntry;
  /** In Base64, and '' if there is none. */
  readonly data: string;
}

/** By GUID, for at most `photosAtOnce` entries. One is missing while its mailbox is offline or being moved. */
export async function fetchPhotos(
  finders: readonly CopyFinder[],
  entries: readonly AddressEntry[],
  waitMs: number,
): Promise<ReadonlyMap<string, EntryWithPhoto>> {
  const fetched = new Map<string, EntryWithPhoto>();
  const locate = await locateGuids(finders, entries, waitMs);
  const sources = Map.groupBy(entries, ({ guid, address }) => {
    const found = locate(guid);
    if (typeof found === 'string') return isGone(found) ? 'gone' : found;
    // The new domain may be another customer's.
    return domainOf(found.address) === domainOf(address) ? found.finder : 'gone';
  });
  for (const [source, some] of sources) {
    if (source === 'gone') for (const entry of some) fetched.set(entry.guid, withoutPhoto(entry));
    if (typeof source === 'string') continue;
    const wanted = some.map(({ guid, address }) => ({ guid, address }));
    const photos = await tryActive(source, profileMethods.photos, wanted, { waitMs });
    for (const [at, entry] of some.entries()) {
      const found = photos?.[at];
      const profile = { ...entry.profile, photo: found?.photo };
      if (found) fetched.set(entry.guid, { entry: entryOf({ ...entry, profile }), data: found.data });
    }
  }
  return fetched;
}

export function withoutPhoto(entry: AddressEntry): EntryWithPhoto {
  return { entry: entryOf({ ...entry, profile: { ...entry.profile, photo: undefined } }), data: '' };
}
