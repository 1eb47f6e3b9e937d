/** The global address list as a read-only address book. */
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { Problem } from '../../../base/problem.ts';
import type { SharedMap, SharedState } from '../../../base/shared/shared-state.ts';
import { parseCard } from '../../../contacts/card.ts';
import { matchesCard, selectCardData } from '../../../contacts/filter.ts';
import { directoryLimits } from '../../../copy-api/limits.ts';
import type { AddressList } from '../../../dav/directory/address-list.ts';
import { type AddressEntry, cardOf, photoBytesOf } from '../../../dav/directory/entries.ts';
import type { EntryWithPhoto } from '../../../dav/directory/photos.ts';
import type { DavUser, ListedObject } from '../../../dav/protocol.ts';
import { davHttpLimits as limits } from './limits.ts';
import type { Objects, Query } from './object-source.ts';

const SUFFIX = '.vcf';
const { photosAtOnce } = directoryLimits;

/** By GUID. */
type Etags = ReadonlyMap<string, string>;

export class DirectoryBook {
  readonly #addressList: AddressList;
  /**
   * Earlier lists, by the tags that clients hold as sync tokens. With any other token, a client lists the book again.
   */
  readonly #earlier: SharedMap<Etags>;

  constructor(addressList: AddressList, sharedState: SharedState) {
    this.#addressList = addressList;
    this.#earlier = sharedState.map<Etags>('address lists', limits.rememberedEntries, ({ size }) => size + 1);
  }

  async open(user: DavUser): Promise<Objects & { readonly token: string }> {
    const { tag, entries } = await this.#addressList.list(user);
    const earlier = (token: string | undefined): Etags => {
      const known = token === undefined ? new Map() : this.#earlier.get(token);
      if (known !== undefined) return known;
      throw new Problem('SyncTokenInvalid', 'Cannot list the changes: the token is no longer valid. Sync without it.');
    };
    if (!this.#earlier.has(tag))
      this.#earlier.set(tag, new Map(entries.values().map(({ guid, etag }) => [guid, etag])));
    const named = (name: string) => (name.endsWith(SUFFIX) ? entries.get(name.slice(0, -SUFFIX.length)) : undefined);
    return {
      token: tag,
      query: (query) => this.#query([...entries.values()], query),
      get: (names, query) => this.#objects(names.map(named), query, false),
      changes: async (token) => {
        if (token === tag) return { changed: [], removed: [], token, hasMore: false };
        const known = earlier(token);
        return {
          changed: [...entries.values()].flatMap((entry) =>
            known.get(entry.guid) === entry.etag ? [] : listed(entry),
          ),
          removed: [...known.keys()].flatMap((guid) => (entries.has(guid) ? [] : guid + SUFFIX)),
          token: tag,
          hasMore: false,
        };
      },
    };
  }

  /** Without pauses and a limit on the photos of a page, one request could hold the thread and fill the memory. */
  async *#objects(entries: readonly (AddressEntry | undefined)[], query: Query, mayLackPhotos: boolean) {
    const needsPhoto = (entry: AddressEntry | undefined): entry is AddressEntry =>
      entry?.profile?.photo !== undefined && wantsPhoto(query);
    for (let next = 0; next < entries.length; await yieldTurn()) {
      const page: (AddressEntry | undefined)[] = [];
      const pictured: AddressEntry[] = [];
      while (next < entries.length && page.length < limits.objectsPerStep && pictured.length < photosAtOnce) {
        const entry = ifMatching(entries[next++], query);
        page.push(entry);
        if (needsPhoto(entry)) pictured.push(entry);
      }
      const photos = pictured.length > 0 ? await this.#addressList.photos(pictured, mayLackPhotos) : undefined;
      yield page.map((entry) => (entry ? objectOf(photos?.get(entry.guid) ?? { entry, data: '' }, query) : null));
    }
  }

  /** A search on a phone is answered also while a photo is offline. */
  async *#query(entries: readonly AddressEntry[], query: Query) {
    for await (const page of this.#objects(entries, query, true)) yield page.filter((object) => object !== null);
  }
}

/** An entry has no time of change. */
function listed({ guid, etag }: AddressEntry): ListedObject {
  return { name: guid + SUFFIX, etag, modifiedMs: 0 };
}

function ifMatching(entry: AddressEntry | undefined, { cardFilter }: Query): AddressEntry | undefined {
  return entry && cardFilter && !matchesCard(parseCard(cardOf(entry)), cardFilter) ? undefined : entry;
}

function wantsPhoto({ data }: Query): boolean {
  const properties = data?.card?.properties ?? [];
  const isNamed = properties.some(({ name, noValue }) => name.toUpperCase() === 'PHOTO' && noValue !== true);
  return data !== undefined && (properties.length === 0 || isNamed);
}

function objectOf({ entry, data: photo }: EntryWithPhoto, { data }: Query): ListedObject {
  const card = cardOf(entry, photo);
  const text = data?.card?.properties.length ? selectCardData(parseCard(card), data.card) : data && card;
  return { ...listed(entry), sizeBytes: Buffer.byteLength(card) + (photo === '' ? photoBytesOf(entry) : 0), text };
}
