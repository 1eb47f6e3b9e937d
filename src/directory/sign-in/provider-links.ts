/**
 * Finds the mailbox of an OpenID provider's user. The address counts only at the first login, which links the mailbox
 * to issuer and subject. So an address that is reused, here or at the provider, passes no mailbox on.
 */

import { type OpenIdProvider, signInMethods } from '../../copy-api/accounts/sign-in-methods.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import type { KnownGroups } from '../known-groups.ts';
import { ownMailboxLimits } from '../own-mailbox.ts';
import { type AccountFinder, callActive, type FoundAccount, unreachable } from './account-finder.ts';

export interface ProviderUser {
  readonly issuer: string;
  readonly subject: string;
  readonly address: string;
  /** The organisation does not manage this account, so its address proves nothing, and only a link counts. */
  readonly isPrivate: boolean;
  /** When the provider has last authenticated the user, if it says so. */
  readonly authenticatedMs: number;
}

export type LinkRefusal = 'unknown' | 'closed' | 'former' | 'taken' | 'revoked' | 'outside' | 'private';

/** Every storage group has the setting, and the newest version counts. Throws a temporary Problem if none responds. */
export async function fetchProvider(finders: readonly CopyFinder[]): Promise<OpenIdProvider | null> {
  const responses = await Promise.all(
    finders.map((finder) => tryActive(finder, signInMethods.providerWithSecret, undefined)),
  );
  const [newest] = responses.flatMap((each) => each ?? []).sort((a, b) => b.version - a.version);
  if (newest === undefined) throw unreachable();
  return newest.provider;
}

/** A first login throws a temporary Problem unless every storage group responds, since any may have a link. */
export async function linkedAccount(
  groups: KnownGroups,
  accounts: AccountFinder,
  { issuer, subject, address, isPrivate }: ProviderUser,
): Promise<FoundAccount | LinkRefusal> {
  const knowsAll = (await groups.catchUp?.()) !== false;
  const options = { waitMs: ownMailboxLimits.waitForActiveMs };
  const isLive = ({ state }: { state: string }): boolean => state === 'live';
  const responses = await firstOrAll(
    groups.finders.map((finder) => tryActive(finder, signInMethods.findLinks, { issuer, subject, address }, options)),
    (response) => response?.linked.some(isLive) === true,
  );
  const linked = responses.flatMap((response) => response?.linked ?? []);
  const live = linked.find(isLive);
  if (live === undefined) {
    if (!knowsAll || responses.includes(undefined)) throw unreachable();
    // A move leaves rows behind. They are outdated if the mailbox is in use elsewhere without the link.
    for (const { guid } of linked) if (typeof (await accounts.find(guid)) === 'string') return 'former';
    if (isPrivate) return 'private';
  }
  const guid = live?.guid ?? responses.find((response) => response?.named)?.named;
  const account = guid ? await accounts.find(guid) : 'unknown';
  if (typeof account === 'string') return account;
  const result = await callActive(account.finder, signInMethods.link, { guid: account.guid, issuer, subject });
  return result === 'linked' ? account : result;
}

/** Resolves with the first response that is enough, so that a storage group that is down delays no other. */
function firstOrAll<T>(responses: readonly Promise<T>[], isEnough: (response: T) => boolean): Promise<T[]> {
  const all = Promise.all(responses);
  return Promise.race([
    all,
    ...responses.map((each) => each.then((response) => (isEnough(response) ? [response] : all))),
  ]);
}
