/** What a front end does with calendars and address books for an authenticated user, without HTTP. */

import { Semaphore } from '../../base/async/semaphore.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { type SharedMap, type SharingOptions, unshared } from '../../base/shared/shared-state.ts';
import { call, type Method, type RequestOf, type ResponseOf } from '../../base/wire/method.ts';
import type { TimeRange } from '../../calendar/filter-schema.ts';
import type { BusyPeriod } from '../../calendar/free-busy.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { membershipsOf } from '../../directory/group-membership.ts';
import { isGone, locateGuids } from '../../directory/guid-locator.ts';
import { askForMailbox } from '../../directory/locator.ts';
import { MailboxRouter } from '../../directory/mailbox-router.ts';
import { EVERYONE, type Grantee } from '../../store/mailbox-state.ts';
import { davLimits } from '../limits.ts';
import {
  type Access,
  type DavMethods,
  type DavUser,
  davMethods,
  type IgnoredEvent,
  type ListedCollection,
  type ListedObject,
  type Principal,
  type Share,
  type ShareLevel,
  type Target,
} from '../protocol.ts';

export interface DavClientOptions extends SharingOptions {
  /** The caller mutates this array when a storage group is added or removed. */
  readonly finders: readonly CopyFinder[];
  readonly clock: Clock;
  readonly random: Random;
}

/** The methods that address one mailbox. */
type MailboxMethod = { [K in keyof DavMethods]: RequestOf<DavMethods[K]> extends Access ? K : never }[keyof DavMethods];
/** `key` is the idempotency key, and is random by default. A caller that retries a request itself passes its own. */
type Request<K extends MailboxMethod> = Omit<RequestOf<DavMethods[K]>, 'key' | 'isRetry'> & { readonly key?: string };

/** 'unknown': no user or room of the user's customer. 'unavailable': its storage group does not respond. */
export type Availability =
  { readonly principal: Principal; readonly periods: readonly BusyPeriod[] } | 'unknown' | 'unavailable';

/** Its methods throw the Problems of protocol.ts, or a temporary one if no copy responds in time. */
export class DavClient {
  readonly #options: DavClientOptions;
  readonly #router: MailboxRouter;
  /** The last list of shared collections, by user GUID and storage group. */
  readonly #lastShared: SharedMap<Map<string, readonly ListedCollection[]>>;

  constructor(options: DavClientOptions) {
    this.#options = options;
    this.#lastShared = (options.sharedState ?? unshared).map('shared collections', davLimits.cachedUsers);
    this.#router = new MailboxRouter(
      options,
      () => new Problem('MailboxNotFound', 'Cannot open the mailbox: it does not exist, or you have no access to it.'),
    );
  }

  close(): void {
    this.#router.close();
  }

  /** Sends a request to the mailbox's active copy. It takes effect once, however often it is retried. */
  async call<K extends MailboxMethod>(name: K, request: Request<K>): Promise<ResponseOf<DavMethods[K]>> {
    const { user, owner, key = this.#options.random.bytes(16).toString('hex') } = request as Request<'home'>;
    let isRetry = false;
    const response = await this.#router.run({ guid: owner, address: user.address }, async (finder) => {
      const known = owner === user.guid ? user : await this.withGroups(user);
      const { rpc } = await this.#router.activeCopy(finder);
      return await call(rpc, davMethods[name] as Method, { ...request, user: known, key, isRetry }).catch(
        (error: unknown) => {
          // After MailboxMoved, the attempt is known to have had no effect.
          isRetry ||= !isProblem(error, 'MailboxMoved');
          throw error;
        },
      );
    });
    return response as ResponseOf<DavMethods[K]>;
  }

  /** Reads a published calendar for an unauthenticated subscriber. Also returns null if the mailbox does not exist. */
  async published<K extends 'publishedState' | 'publishedPage'>(
    name: K,
    request: RequestOf<DavMethods[K]> & { readonly owner: string },
  ): Promise<ResponseOf<DavMethods[K]> | null> {
    const ask = async (finder: CopyFinder) =>
      await call((await this.#router.activeCopy(finder)).rpc, davMethods[name] as Method, request);
    try {
      return (await this.#router.run({ guid: request.owner }, ask)) as ResponseOf<DavMethods[K]>;
    } catch (error) {
      if (isProblem(error, 'MailboxNotFound')) return null;
      throw error;
    }
  }

  /**
   * Returns the user with her groups, which saves a look-up in each request to another mailbox. Reuse the result only
   * within one HTTP request.
   */
  async withGroups(user: DavUser): Promise<DavUser> {
    if (user.groups?.isComplete) return user;
    const { paths, isComplete } = await membershipsOf(this.#options.finders, [user.guid]);
    return { ...user, groups: { guids: [...paths.keys()], isComplete } };
  }

  /** The pages of a query. An object that is changed meanwhile may come twice. */
  async *query(request: Request<'query'>): AsyncGenerator<readonly ListedObject[]> {
    for (let after: number | null = 0; after !== null;) {
      const page: ResponseOf<DavMethods['query']> = await this.call('query', { ...request, after });
      yield page.objects;
      after = page.next;
    }
  }

  /** Any number of objects by name, in pages and in their order. Null for one that does not exist. */
  async *get(request: Request<'get'>): AsyncGenerator<readonly (ListedObject | null)[]> {
    for (let from = 0; from < request.names.length;) {
      const page = await this.call('get', {
        ...request,
        names: request.names.slice(from, from + davLimits.pageObjects),
      });
      yield page;
      from += page.length;
    }
  }

  /**
   * The collections of other mailboxes that the user may see. Clients discard a collection that is no longer listed, so
   * an offline storage group's last list is reused. `isComplete` is false if this front end has no such list.
   */
  async shared(given: DavUser): Promise<{ readonly collections: ListedCollection[]; readonly isComplete: boolean }> {
    const user = await this.withGroups(given);
    const last = this.#lastShared.get(user.guid);
    const lists = new Map<string, readonly ListedCollection[]>();
    const ask = async (finder: CopyFinder): Promise<void> => {
      const earlier = last?.get(finder.storageGroup);
      const waitMs = earlier === undefined ? davLimits.otherGroupWaitMs : 0;
      const found = await tryActive(finder, davMethods.shared, { user }, { waitMs });
      // An offline storage group may hold a group through which the user has access here.
      const kept = user.groups?.isComplete && found ? [] : earlier;
      if (found ?? kept) lists.set(finder.storageGroup, distinct([...(kept ?? []), ...(found ?? [])]));
    };
    await Promise.all(this.#options.finders.map(ask));
    this.#lastShared.set(user.guid, lists);
    // A mailbox that has moved may still be in the last list of its old storage group.
    const collections = distinct([...lists.values()].flat());
    return { collections, isComplete: lists.size >= this.#options.finders.length };
  }

  /** A user, group or room of the user's customer, by any of its addresses. */
  async findPrincipal(user: DavUser, address: string): Promise<Principal | undefined> {
    const found = await askForMailbox(this.#options.finders, [address], davLimits.otherGroupWaitMs);
    if (found === 'unknown') {
      // The address lists lack the aliases of the user directory.
      const all = this.#options.finders.map((finder) => tryActive(finder, davMethods.principal, { user, address }));
      return (await Promise.all(all)).find(Boolean) ?? undefined;
    }
    const principal =
      found === 'undecided'
        ? undefined
        : await tryActive(found.finder, davMethods.principal, { user, address: found.address });
    if (principal !== undefined) return principal ?? undefined;
    throw temporaryProblem('Busy', `Cannot look up ${address}: a storage group does not respond. Try again.`);
  }

  /** In the order of the addresses. Problem('number-of-matches-within-limits') */
  async freeBusy(
    user: DavUser,
    addresses: readonly string[],
    range: TimeRange,
    except?: IgnoredEvent,
  ): Promise<Availability[]> {
    const ask = async (address: string): Promise<Availability> => {
      const principal =
        address.length > davLimits.addressCharacters ? undefined : await this.findPrincipal(user, address);
      if (principal === undefined || principal.type === 'group') return 'unknown';
      return { principal, periods: await this.call('freeBusy', { user: known, owner: principal.guid, range, except }) };
    };
    // Groups give no further right to busy time, so they are not looked up.
    const known = { ...user, groups: { guids: [], isComplete: true } };
    const slots = new Semaphore(davLimits.parallelFreeBusy);
    const failed = (error: unknown): Availability => {
      if (isProblem(error, 'MailboxNotFound')) return 'unknown';
      if (isProblem(error) && error.temporary) return 'unavailable';
      throw error;
    };
    return await Promise.all(addresses.map((address) => slots.run(() => ask(address)).catch(failed)));
  }

  async shares(target: Target): Promise<Share[]> {
    return await this.withCurrentAddresses(await this.call('shares', target));
  }

  /** Grantees that were removed are left out. */
  async withCurrentAddresses<T extends Grantee>(grantees: readonly T[]): Promise<T[]> {
    const named = grantees.filter(({ guid }) => guid !== EVERYONE.guid);
    const locate = await locateGuids(this.#options.finders, named);
    return grantees.flatMap((grantee) => {
      const found = grantee.guid === EVERYONE.guid ? 'undecided' : locate(grantee.guid);
      return isGone(found) ? [] : { ...grantee, address: found === 'undecided' ? grantee.address : found.address };
    });
  }

  /** The user or group that has this address now. Null stands for everyone. Problem('ShareInvalid') */
  async findGrantee(user: DavUser, address: string | null): Promise<Grantee> {
    if (address === null) return EVERYONE;
    const found = await this.findPrincipal(user, address);
    if (found?.type !== 'user' && found?.type !== 'group')
      throw new Problem('ShareInvalid', `Cannot share with ${address}: there is no such user. Check the address.`);
    return { guid: found.guid, address: found.address };
  }

  /** `version`: the level that the caller has read, or null for none. Problem('ShareInvalid' | 'PreconditionFailed') */
  async share(target: Target, address: string | null, level: ShareLevel, version?: ShareLevel | null): Promise<void> {
    const grantee = await this.findGrantee(target.user, address);
    const before = (await this.call('shares', target)).find(({ guid }) => guid === grantee.guid)?.level ?? null;
    if (version !== undefined && before !== version && before !== level)
      throw new Problem('PreconditionFailed', 'Cannot share it: that access was changed elsewhere. Check it again.');
    await this.call('share', { ...target, grantee: { ...grantee, level } });
  }
}

/** Sorted. Of two entries for one collection, the later one stays. */
function distinct(collections: readonly ListedCollection[]): ListedCollection[] {
  const byKey = new Map(collections.map((each) => [`${each.owner.guid} ${each.kind} ${each.name}`, each]));
  return [...byKey].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, each]) => each);
}
