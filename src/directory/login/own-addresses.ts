/**
 * The addresses from which a submission session may send. A session outlives its login, and an address can pass to
 * another user in the meantime. The active copy announces every removed address before it answers the command, so the
 * addresses are read again only after such an announcement, and an open session keeps working during a failover.
 */
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';

interface Addresses {
  /** The primary address. */
  readonly address: string;
  readonly others?: readonly string[] | undefined;
}

interface Account extends Addresses {
  readonly mailboxId: number;
  readonly guid: string;
}

/** `gone`: the account no longer has its last known primary address. `undecided`: no copy can answer now. */
export type CurrentAddresses = Addresses | 'gone' | 'undecided';

export class OwnAddresses {
  readonly #finder: CopyFinder;
  #account: Account;
  #listVersion: number;

  /** `listVersion` is the version of the finder's address list from before `account` was read. */
  constructor(finder: CopyFinder, account: Account, listVersion: number) {
    this.#finder = finder;
    this.#account = account;
    this.#listVersion = listVersion;
  }

  async current(): Promise<CurrentAddresses> {
    const { address, mailboxId, guid } = this.#account;
    const { version, isFollowed } = this.#finder.addresses;
    const isUnchanged = version === this.#listVersion;
    if (isUnchanged && isFollowed) return this.#account;
    const waitMs = isUnchanged ? 0 : directoryLimits.outboundRouteWaitMs;
    const response = await tryActive(this.#finder, mailMethods.credential, { address }, { waitMs });
    if (response === undefined) return isUnchanged ? this.#account : 'undecided';
    const { found } = response;
    if (found?.mailboxId !== mailboxId || found.access.guid !== guid) return 'gone';
    this.#account = { mailboxId, guid, address: found.address, others: found.others };
    this.#listVersion = version;
    return this.#account;
  }
}
