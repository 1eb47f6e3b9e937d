/** Finds the account behind a bearer token by its GUID, wherever the mailbox is now. */
import { BoundedMap } from '../../base/bounded-map.ts';
import { type Problem, temporaryProblem } from '../../base/problem.ts';
import { call, type Method } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/copy-finder.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { type SignInAccount, signInMethods } from '../../copy-api/sign-in/sign-in-methods.ts';
import { tryActive } from '../../copy-api/try-active.ts';
import { askAllGroups, type KnownGroups } from '../known-groups.ts';
import { ownMailboxLimits } from '../own-mailbox.ts';

export interface FoundAccount extends SignInAccount {
  readonly guid: string;
  readonly finder: CopyFinder;
}

/** `closed`: locked, shared or removed. */
type Found = FoundAccount | 'closed' | 'unknown';

export class AccountFinder {
  readonly #groups: KnownGroups;
  /** Where each mailbox was last found, so that a request usually asks one storage group. */
  readonly #places = new BoundedMap<string, CopyFinder>(directoryLimits.maxCachedUsers);

  constructor(groups: KnownGroups) {
    this.#groups = groups;
  }

  /** `hash` names a session. Throws a temporary Problem while the mailbox is moving or may be unreachable. */
  async find(guid: string, hash?: string): Promise<Found> {
    const known = await ask(this.#places.get(guid), guid, hash, 0);
    if (isFinal(known)) return known;
    const search = () =>
      firstOrAll(
        this.#groups.finders.map((finder) => ask(finder, guid, hash)),
        isFinal,
      );
    const all = await askAllGroups(this.#groups, search, (responses) => !responses.some(isFinal));
    if (all === 'undecided') throw unreachable();
    const found = all.find(isFinal);
    if (typeof found === 'object') this.#places.set(guid, found.finder);
    if (found !== undefined) return found;
    // A move can leave either state behind in a storage group, so they count only if no other has the mailbox.
    if (all.includes(undefined) || (all.includes('moving') && !all.includes('removed'))) throw unreachable();
    return all.includes('removed') ? 'closed' : 'unknown';
  }
}

async function ask(
  finder: CopyFinder | undefined,
  guid: string,
  hash?: string,
  waitMs = ownMailboxLimits.waitForActiveMs,
) {
  if (finder === undefined) return undefined;
  const response = await tryActive(finder, signInMethods.account, { guid, hash }, { waitMs, ofEarlier: null });
  return response && typeof response === 'object' ? { ...response, guid, finder } : response;
}

function isFinal(response: Awaited<ReturnType<typeof ask>>): response is FoundAccount | 'closed' {
  return Boolean(response) && response !== 'moving' && response !== 'removed';
}

/** Resolves with the first response that is enough, so that a storage group that is down delays no other. */
export function firstOrAll<T>(responses: readonly Promise<T>[], isEnough: (response: T) => boolean): Promise<T[]> {
  const all = Promise.all(responses);
  return Promise.race([
    all,
    ...responses.map((each) => each.then((response) => (isEnough(response) ? [response] : all))),
  ]);
}

/** Waits for a failover, and sends the request once. */
export async function callActive<Q, A>(
  finder: CopyFinder | undefined,
  method: Method<Q, A>,
  request: NoInfer<Q>,
): Promise<A> {
  const copy = await finder?.whenActive(ownMailboxLimits.waitForActiveMs);
  if (copy === undefined) throw unreachable();
  return await call(copy.rpc, method, request, ownMailboxLimits.changeMs);
}

export function unreachable(): Problem {
  return temporaryProblem('Busy', 'Cannot check the login: the account is temporarily unavailable.');
}
