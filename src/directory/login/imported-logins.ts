/** Checks a password against a hash from another server, and replaces that hash with our own if it is right. */
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import type { SharingOptions } from '../../base/shared/shared-state.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { HashScheduler, type HashTurnLimits } from './hash-scheduler.ts';
import { splitImported } from './imported-credential.ts';
import { hashWithSalt } from './password-hash.ts';

export interface ImportedLoginsOptions extends SharingOptions {
  /** It must not block the event loop, and may throw a Problem. Without it, no imported hash matches. */
  readonly checkImported?: ((password: string, hash: string) => Promise<boolean>) | undefined;
  readonly finders: readonly CopyFinder[];
  readonly logger: Logger;
}

interface ImportedLogin {
  readonly address: string;
  readonly storageGroup: string;
  readonly phc: string;
}

export class ImportedLogins {
  readonly #options: ImportedLoginsOptions;
  readonly #limits: HashTurnLimits;
  /**
   * A scheduler separate from that of other logins, which a costly hash must not delay. Here the users' domains take
   * turns, because a customer chooses the cost of her hashes and must not keep other customers from their first login.
   */
  readonly #turns: HashScheduler;
  /** Within each domain that has imported hashes, the clients' addresses take turns. */
  readonly #turnsInDomain = new Map<string, HashScheduler>();

  constructor(options: ImportedLoginsOptions, limits: HashTurnLimits) {
    this.#options = options;
    this.#limits = limits;
    this.#turns = new HashScheduler(limits, options.sharedState?.counts('imported hashes'));
  }

  /** Resolves to the new hash, to false for a wrong password, or to undefined if it cannot be checked now. */
  async check(password: string, login: ImportedLogin, remoteAddress: string): Promise<string | false | undefined> {
    const { finders, logger } = this.#options;
    try {
      const phc = await this.#inTurn(domainOf(login.address), remoteAddress, () => this.#rehash(password, login.phc));
      const finder = finders.find(({ storageGroup }) => storageGroup === login.storageGroup);
      // If this request fails, the login succeeds all the same and the next one repeats it.
      if (phc && finder) await tryActive(finder, mailMethods.rehash, { address: login.address, phc });
      return phc;
    } catch (error) {
      if (!isProblem(error)) throw error;
      logger.error({ user: login.address, reason: error.message }, 'login: an imported hash could not be checked');
      return undefined;
    }
  }

  #inTurn<T>(domain: string, remoteAddress: string, check: () => Promise<T>): Promise<T | undefined> {
    const turns =
      this.#turnsInDomain.get(domain) ??
      new HashScheduler(this.#limits, this.#options.sharedState?.counts(`imported hashes of ${domain}`));
    this.#turnsInDomain.set(domain, turns);
    return turns.run(remoteAddress, () => this.#turns.run(domain, check));
  }

  /** The new hash is also computed for a wrong password, so a cheap scheme fails no sooner than an unknown user. */
  async #rehash(password: string, credential: string): Promise<string | false> {
    const { salt = '', hash = '' } = splitImported(credential) ?? {};
    const [isRight, phc] = await Promise.all([
      this.#options.checkImported?.(password, hash),
      hashWithSalt(password, Buffer.from(salt, 'base64')),
    ]);
    return isRight === true && phc;
  }
}
