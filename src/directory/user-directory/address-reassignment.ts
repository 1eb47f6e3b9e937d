/**
 * Removes an address from a mailbox when the directory has given it to another user. Only a fresh directory response
 * counts: two hosts that cached different owners would keep taking the address from each other.
 */

import { withTimeout } from '../../base/async/timeout.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { FoundMailbox } from '../locator.ts';
import { askForHolders, changeIdentity, type FoundHolder } from './identity-requests.ts';
import type { AddressOwner, DirectoryUser, UserDirectory } from './user-directory.ts';

/** Whether the mailbox belongs to another directory user. */
export function belongsToAnother({ identity, isLocal }: FoundHolder, own: string | undefined): boolean {
  return identity !== null && identity !== own && !isLocal;
}

/** The identity of the address's owner. Undefined if there is none or several, or the directory cannot tell. */
export async function ownerNow(people: UserDirectory, address: string): Promise<string | undefined> {
  return (await entryNow(people, address))?.identity;
}

export async function entryNow(people: UserDirectory, address: string): Promise<AddressOwner | undefined> {
  try {
    const owner = await people.ownerOf?.(address);
    return owner?.isHidden ? undefined : owner;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}

/** Called when a mailbox keeps an address that this user has in the directory. */
type OnUser = (person: DirectoryUser, holder: FoundHolder) => Promise<void>;

/**
 * Checks whether a mailbox's address was reassigned, so that a new user's first mail does not go to the former owner.
 */
export class AddressWatch {
  readonly #people: UserDirectory;
  readonly #clock: Clock;
  readonly #onUser: OnUser;
  /** The checks since `#sinceMs`, by address. */
  #looks = new Map<string, Promise<boolean>>();
  #sinceMs = 0;

  constructor(people: UserDirectory, clock: Clock, onUser: OnUser) {
    this.#onUser = onUser;
    this.#people = people;
    this.#clock = clock;
  }

  /** Whether the storage group no longer has the address. The wait for the directory is short, to not delay mail. */
  async isGone(mailbox: FoundMailbox): Promise<boolean> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs > directoryLimits.ownerFreshMs) [this.#looks, this.#sinceMs] = [new Map(), nowMs];
    const looks = this.#looks;
    const key = `${mailbox.finder.storageGroup} ${mailbox.address}`;
    const look = looks.get(key) ?? this.#inTime(this.#look(mailbox));
    looks.set(key, look);
    if (!(await look)) return false;
    looks.delete(key);
    return true;
  }

  #inTime(look: Promise<boolean>): Promise<boolean> {
    return withTimeout(this.#clock, scaledMs(this.#clock, directoryLimits.lookupWaitMs), look, () => false);
  }

  async #look({ finder, address }: FoundMailbox): Promise<boolean> {
    const { identity: owner, person } = (await entryNow(this.#people, address)) ?? {};
    if (owner === undefined) return false;
    const found = await askForHolders([finder], { identity: null, addresses: [address] }, 0);
    if (!found.isWhole) return false;
    const [holder] = found.holders;
    if (holder === undefined) return true;
    if (belongsToAnother(holder, owner)) return await changeIdentity('release', holder, holder.identity ?? '');
    if (person !== undefined) await this.#onUser(person, holder);
    return false;
  }
}
