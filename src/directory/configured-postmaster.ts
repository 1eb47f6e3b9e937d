/**
 * The current address of the mailbox that an administrator has made postmaster. The register names it by GUID, because
 * its address can change or pass to another user. The front ends' lists are searched by address, so the copies are
 * asked for each such recipient: first the one that had the mailbox last. Concurrent lookups share one request.
 */

import { isProblem } from '../base/problem.ts';
import { call } from '../base/wire/method.ts';
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { totalUse } from '../copy-api/recipients/domain-methods.ts';
import { recipientMethods } from '../copy-api/recipients/recipient-methods.ts';
import { domainOf } from '../mail/transit/outgoing/outgoing.ts';
import { type LimitsByDomain, limitsOfDomain } from '../settings/domain-limits.ts';
import { isGone, locateGuids } from './guid-locator.ts';

/** `guid` is absent if it was stored before the mailbox existed, or by an old release. The address then counts. */
export interface PostmasterSetting {
  readonly address: string;
  readonly guid?: string | undefined;
}

export class ConfiguredPostmaster {
  readonly #setting: () => PostmasterSetting | undefined;
  readonly #finders: readonly CopyFinder[];
  /** The result of the last lookup. `address` is undefined if no storage group has the mailbox. */
  #last: { readonly guid: string; readonly address: string | undefined } | undefined;
  #lookup: Promise<void> | undefined;

  /** `finders` changes in place. */
  constructor(setting: () => PostmasterSetting | undefined, finders: readonly CopyFinder[]) {
    this.#setting = setting;
    this.#finders = finders;
  }

  /** The address as of the last `refresh`. Undefined if no postmaster is configured, or the mailbox was removed. */
  address(): string | undefined {
    const { address, guid } = this.#setting() ?? {};
    if (guid === undefined) return address;
    return this.#last?.guid === guid ? this.#last.address : undefined;
  }

  /**
   * Returns false if a storage group that may have the mailbox does not respond. The last known address may belong to
   * another user by now.
   */
  async refresh(): Promise<boolean> {
    const guid = this.#setting()?.guid;
    if (guid === undefined) return true;
    this.#lookup ??= this.#lookUp(guid).finally(() => {
      this.#lookup = undefined;
    });
    await this.#lookup;
    return this.#last?.guid === guid;
  }

  async #lookUp(guid: string): Promise<void> {
    const wanted = [this.#last?.address, this.#setting()?.address].map((address) => ({ guid, address }));
    const ask = async (waitMs: number) => (await locateGuids(this.#finders, wanted, waitMs))(guid);
    const atOnce = await ask(0);
    // Waits for a failover.
    const found = atOnce === 'undecided' ? await ask(directoryLimits.postmasterWaitMs) : atOnce;
    this.#last = found === 'undecided' ? undefined : { guid, address: isGone(found) ? undefined : found.address };
  }
}

/**
 * Creates the mailbox for postmaster when none is configured. It is an ordinary mailbox without a password, which can
 * be read once an administrator sets one. True if it exists afterwards, false if its copy cannot confirm that now.
 */
export async function makePostmaster(finder: CopyFinder, address: string, limits?: LimitsByDomain): Promise<boolean> {
  const copy = finder.active();
  if (copy === undefined) return false;
  const domain = domainOf(address);
  const { defaultQuotaBytes } = limitsOfDomain(limits, domain) ?? {};
  // The mailbox is created even in a full domain, but it gets the domain's default quota.
  const within =
    defaultQuotaBytes === undefined ? {} : { room: { domain, limits: { defaultQuotaBytes }, elsewhere: totalUse([]) } };
  try {
    await call(copy.rpc, recipientMethods.createMailbox, {
      address,
      displayName: 'Postmaster',
      credential: null,
      ...within,
    });
    return true;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return error.code === 'MailboxExists';
  }
}
