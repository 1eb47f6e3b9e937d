/**
 * The global address list at a front end. It reads the storage groups once, and filters for each customer.
 * A client deletes the card of an entry that is missing, so an entry stays until a copy confirms that it is gone.
 */
import { Coalescer } from '../../base/async/coalescer.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { type SharedMap, type SharingOptions, unshared } from '../../base/shared/shared-state.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { isGone, locateGuids } from '../../directory/guid-locator.ts';
import { type Customers, customerOfDomain } from '../../mail/customers.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { davLimits } from '../limits.ts';
import { type DavUser, davMethods } from '../protocol.ts';
import { type AddressEntry, entryOf, tagOf } from './entries.ts';
import { addressListLimits as limits } from './limits.ts';
import { type EntryWithPhoto, fetchPhotos, withoutPhoto } from './photos.ts';

export interface AddressListOptions extends SharingOptions {
  /** The caller mutates this array when a storage group is added or removed. */
  readonly finders: readonly CopyFinder[];
  readonly clock: Clock;
  readonly customers: () => Customers;
}

/** One customer's list. `cardOf` (entries.ts) gives an entry's vCard. */
export interface AddressListView {
  /** It changes whenever an entry does, and is the same on every front end. */
  readonly tag: string;
  /** By GUID, in the order of their names. */
  readonly entries: ReadonlyMap<string, AddressEntry>;
}

interface Known {
  readonly entry: AddressEntry;
  readonly storageGroup: string;
  readonly isHidden: boolean;
  /** The name and the address, as a search compares them. */
  readonly folded: string;
}

interface CustomerList extends AddressListView {
  readonly sorted: readonly Known[];
}

interface Read {
  /** Of all entries. */
  readonly tag: string;
  readonly endedMs: number;
}

type User = Pick<DavUser, 'address'>;

export class AddressList {
  readonly #options: AddressListOptions;
  readonly #refresh = new Coalescer(() => (this.#isFresh() ? Promise.resolve() : this.#read()));
  /** The customers' lists, keyed by their domains, so that a change of a domain's owner applies at once. */
  readonly #lists = new BoundedMap<string, CustomerList>(limits.cachedViewEntries, {
    weightOf: ({ sorted }) => sorted.length + 1,
  });
  /** The storage groups that have been read at least once. */
  readonly #everRead = new Set<string>();
  #byDomain: ReadonlyMap<string, readonly Known[]> = new Map();
  #freshUntilMs: number | undefined;
  #lastRead: Read | undefined;
  /** The last read of any sibling process. A client that it has served must not get an older list from this one. */
  readonly #latest: SharedMap<Read>;

  constructor(options: AddressListOptions) {
    this.#options = options;
    this.#latest = (options.sharedState ?? unshared).map('address list read', 1);
  }

  /**
   * Uses the last list that was read from an offline storage group. Throws a temporary Problem if this front end has
   * never read that storage group.
   */
  async list(user: User): Promise<AddressListView> {
    await this.#refresh.run();
    const { finders } = this.#options;
    if (finders.length > 0 && finders.every(({ storageGroup }) => this.#everRead.has(storageGroup)))
      return this.#listOf(user);
    throw temporaryProblem('Busy', 'Cannot read the address list: a storage group does not respond. Try again later.');
  }

  /**
   * Returns the entries that contain all words of `text`. Those in which it starts a word come first. The search
   * succeeds even if a storage group is offline.
   */
  async search(user: User, text: string, limit: number, type?: AddressEntry['type']): Promise<AddressEntry[]> {
    await this.#refresh.run();
    const wanted = fold(text.slice(0, limits.searchCharacters)).trim();
    const words = wanted.split(/\s+/);
    const found = this.#listOf(user).sorted.filter(
      ({ entry, folded }) => (type ?? entry.type) === entry.type && words.every((word) => folded.includes(word)),
    );
    const { first = [], later = [] } = Object.groupBy(found, ({ folded }) =>
      folded.startsWith(wanted) || folded.includes(` ${wanted}`) ? 'first' : 'later',
    );
    return [...first, ...later].slice(0, Math.min(limit, limits.searchResults)).map(({ entry }) => entry);
  }

  /**
   * The photos of at most `photosAtOnce` entries of a user's list, by GUID. If one is offline, this throws a temporary
   * Problem or, with `mayLack`, returns its entry without a photo and with another ETag.
   */
  async photos(entries: readonly AddressEntry[], mayLack = false): Promise<ReadonlyMap<string, EntryWithPhoto>> {
    const fetched = await fetchPhotos(this.#options.finders, entries, mayLack ? 0 : davLimits.otherGroupWaitMs);
    if (!mayLack && entries.some(({ guid }) => !fetched.has(guid)))
      throw temporaryProblem('Busy', 'Cannot read a photo: a storage group does not respond. Try again later.');
    return new Map(entries.map((entry) => [entry.guid, fetched.get(entry.guid) ?? withoutPhoto(entry)]));
  }

  #listOf({ address }: User): CustomerList {
    const customers = this.#options.customers();
    const customer = customerOfDomain(customers, domainOf(address));
    const domains = [...this.#byDomain.keys()].filter((domain) => customerOfDomain(customers, domain) === customer);
    const cached = this.#lists.get(domains.join());
    if (cached !== undefined) return cached;
    const shown = domains.flatMap((domain) => this.#byDomain.get(domain) ?? []).filter(({ isHidden }) => !isHidden);
    const sorted = shown.sort(
      (one, other) => compare(one.folded, other.folded) || compare(one.entry.guid, other.entry.guid),
    );
    const entries = new Map(sorted.map(({ entry }) => [entry.guid, entry]));
    const list = { tag: tagOf(sorted.map(({ entry }) => entry.etag)), entries, sorted };
    this.#lists.set(domains.join(), list);
    return list;
  }

  #isFresh(): boolean {
    const [own, latest] = [this.#lastRead, this.#latest.get('')];
    if (own && latest && latest.tag !== own.tag && latest.endedMs > own.endedMs) return false;
    return this.#options.clock.monotonicMs() < (this.#freshUntilMs ?? Number.NEGATIVE_INFINITY);
  }

  async #read(): Promise<void> {
    const finders = [...this.#options.finders];
    // Only the first read waits for a failover, so that searches stay quick while a storage group is offline.
    const waitMs = this.#freshUntilMs === undefined ? davLimits.otherGroupWaitMs : 0;
    const lists = await Promise.all(finders.map((finder) => readStorageGroup(finder, waitMs)));
    const offline = new Set(finders.filter((_, at) => !lists[at]).map(({ storageGroup }) => storageGroup));
    const current = new Map(lists.flatMap((list) => list ?? []).map((known) => [known.entry.guid, known]));
    const missing = [...this.#byDomain.values()].flat().filter(({ entry }) => !current.has(entry.guid));
    const { kept = [], absent = [] } = Object.groupBy(missing, ({ storageGroup }) =>
      offline.has(storageGroup) ? 'kept' : 'absent',
    );
    const all = [...current.values(), ...kept, ...(await possiblyMoved(finders, absent))];
    this.#byDomain = Map.groupBy(all, ({ entry }) => domainOf(entry.address));
    this.#lists.clear();
    for (const { storageGroup } of finders) if (!offline.has(storageGroup)) this.#everRead.add(storageGroup);
    const freshMs = Math.min(limits.minFreshMs + all.length * limits.freshMsPerEntry, limits.maxFreshMs);
    const endedMs = this.#options.clock.monotonicMs();
    this.#freshUntilMs = endedMs + freshMs;
    this.#lastRead = { tag: tagOf(all.flatMap(({ entry, isHidden }) => (isHidden ? [] : entry.etag))), endedMs };
    // Siblings may have kept different entries of an offline storage group, and would then read in turns forever.
    if (offline.size === 0) this.#latest.set('', this.#lastRead);
  }
}

/** Undefined if a page cannot be read. */
async function readStorageGroup(finder: CopyFinder, waitMs: number): Promise<Known[] | undefined> {
  const { storageGroup } = finder;
  const all: Known[] = [];
  for (let after = 0; ;) {
    const page = await tryActive(finder, davMethods.addressPage, { after }, { waitMs });
    if (page === undefined) return undefined;
    for (const { isHidden, ...listed } of page.entries) {
      const entry = entryOf(listed);
      all.push({ entry, storageGroup, isHidden, folded: fold(`${entry.name} ${entry.address}`) });
    }
    if (page.next === null) return all;
    after = page.next;
  }
}

/**
 * Returns the absent mailboxes that are not confirmed as removed. A mailbox is also absent if it moved between the
 * reads of two storage groups, or to one that is now offline.
 */
async function possiblyMoved(finders: readonly CopyFinder[], absent: readonly Known[]): Promise<Known[]> {
  const mailboxes = absent.filter(({ entry }) => entry.type !== 'group');
  const locate = await locateGuids(
    finders,
    mailboxes.map(({ entry }) => entry),
  );
  return mailboxes.filter(({ entry }) => !isGone(locate(entry.guid)));
}

function compare(one: string, other: string): number {
  return one < other ? -1 : Number(one > other);
}

/** Removes accents and letter case, so that a search for "muller" finds "Müller". */
function fold(text: string): string {
  return text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
}
