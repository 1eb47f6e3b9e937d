/** The global address list as a read-only address book. */
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { Problem } from '../../../base/problem.ts';
import type { SharedMap, SharedState } from '../../../base/shared/shared-state.ts';
import { parseCard } from '../../../contacts/card.ts';
import { matchesCard, selectCardData } from '../../../contacts/filter.ts';
import type { AddressList } from '../../../dav/directory/address-list.ts';
import { type AddressEntry, cardOf } from '../../../dav/directory/entries.ts';
import type { DavUser, ListedObject } from '../../../dav/protocol.ts';
import { davHttpLimits as limits } from './limits.ts';
import type { Objects, Query } from './object-source.ts';

const SUFFIX = '.vcf';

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
      query: (query) => inPages([...entries.values()], (entry) => objectOf(entry, query) ?? []),
      get: (names, query) => inPages(names, (name) => objectOf(named(name), query) ?? null),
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
}

async function* inPages<Item, Result>(items: readonly Item[], read: (item: Item) => Result | never[]) {
  for (let from = 0; from < items.length; from += limits.objectsPerStep) {
    yield items.slice(from, from + limits.objectsPerStep).flatMap<Result>(read);
    await yieldTurn();
  }
}

/** An entry has no time of change. */
function listed({ guid, etag }: AddressEntry): ListedObject {
  return { name: guid + SUFFIX, etag, modifiedMs: 0 };
}

function objectOf(entry: AddressEntry | undefined, { data, cardFilter }: Query): ListedObject | undefined {
  if (entry === undefined) return undefined;
  const whole = cardOf(entry);
  if (cardFilter && !matchesCard(parseCard(whole), cardFilter)) return undefined;
  const text = data?.card ? selectCardData(parseCard(whole), data.card) : data && whole;
  return { ...listed(entry), sizeBytes: Buffer.byteLength(whole), text };
}
