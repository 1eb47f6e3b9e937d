/**
 * SCRAM-SHA-256 logins. A client picks the strongest method and does not fall back, so SCRAM is offered only when all
 * users have keys, and never beside app passwords or a directory that checks passwords itself.
 *
 * Keys are derived when a password is set, or at its next login. If SCRAM is turned off, the next login removes them: a
 * password is guessed faster from stolen keys than from its hash.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import type { SharingOptions } from '../../base/shared/shared-state.ts';
import { call } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { HashScheduler } from './hash-scheduler.ts';
import { accountKeyOf, type LoginGuard } from './login-guard.ts';
import { askWhetherKeysAreComplete, type Credential } from './login-keys.ts';
import { splitNames } from './login-names.ts';
import type { LoginResult } from './login-result.ts';
import {
  answerClientFinal,
  makeScramKeys,
  newSalt,
  parseScramKeys,
  printScramKeys,
  printServerFirst,
  readClientFirst,
  strangersKeys,
} from './scram.ts';

export const scramLimits = {
  /** How often the copies are polled for whether all users have keys. */
  askEveryMs: 10_000,
  /** Keys are derived in the background, one at a time. If the queue is full, the user gets them at a later login. */
  maxConcurrentHashes: 1,
  maxFirstHashes: 1,
  maxWaitingHashes: 1_000,
  maxWaitingPerAddress: 1_000,
};

const NONCE_BYTES = 18;

/** One step of a challenge-response login. The messages are not base64-encoded. */
export type LoginStep = { readonly outcome: 'challenge'; readonly message: string } | LoginResult;

export interface LoginExchange {
  next(message: string): Promise<LoginStep>;
}

interface Login extends Credential {
  readonly address: string;
  readonly storageGroup: string;
}

export interface FoundLogin extends Login {
  readonly guid: string;
  /** Call once the user is authenticated. `mailbox`: see login-names.ts. */
  readonly enter: (mailbox: string | undefined) => Promise<LoginResult>;
}

export interface ScramLoginsOptions extends SharingOptions {
  /** Whether administrators have enabled SCRAM. */
  readonly isWanted: () => boolean;
  readonly finders: readonly CopyFinder[];
  readonly find: (user: string) => Promise<FoundLogin | undefined | 'unavailable'>;
  /** Returns the same text for every spelling of a user name. */
  readonly canonical: (user: string) => string;
  readonly guard: LoginGuard;
  /** Resolves after the delay for a failed login. */
  readonly refuse: (remoteAddress: string) => Promise<LoginResult>;
  /** The secret from which the dummy keys of unknown users are derived. */
  readonly secret: () => Buffer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class ScramLogins {
  readonly #options: ScramLoginsOptions;
  readonly #turns: HashScheduler;
  readonly #underWay = new Set<string>();
  #isComplete = false;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(options: ScramLoginsOptions) {
    this.#options = options;
    this.#turns = new HashScheduler(scramLimits, options.sharedState?.counts('SCRAM keys'));
  }

  /** Returns the last known result, and refreshes it in the background if it is old. */
  isOffered(): boolean {
    const { isWanted, clock, finders, logger } = this.#options;
    if (!isWanted()) return false;
    if (clock.monotonicMs() - this.#askedMs > scramLimits.askEveryMs) {
      this.#askedMs = clock.monotonicMs();
      askWhetherKeysAreComplete(finders).then(
        (isComplete) => {
          this.#isComplete = isComplete;
        },
        (error: unknown) => logger.error({ error: messageOf(error) }, 'login: internal error'),
      );
    }
    return this.#isComplete;
  }

  begin(remoteAddress: string): LoginExchange {
    return new ScramExchange(this.#options, remoteAddress);
  }

  /** Called after a correct password. The login does not wait for it. */
  noteLogin(login: Login, password: string): void {
    if ((login.keys !== undefined) === this.#options.isWanted() || this.#underWay.has(login.phc)) return;
    this.#underWay.add(login.phc);
    this.#turns
      .run('', () => this.#keep(login, password))
      .catch((error: unknown) => {
        if (!isProblem(error)) this.#options.logger.error({ error: messageOf(error) }, 'login: internal error');
      })
      .finally(() => this.#underWay.delete(login.phc));
  }

  async #keep({ address, phc, keys, storageGroup }: Login, password: string): Promise<void> {
    const made = keys === undefined ? await makeScramKeys(password, newSalt(this.#options.random)) : undefined;
    const copy = this.#options.finders.find((finder) => finder.storageGroup === storageGroup)?.active();
    const request = { address, phc, keys: made === undefined ? null : printScramKeys(made) };
    if (copy !== undefined) await call(copy.rpc, mailMethods.setLoginKeys, request);
  }
}

type Step = (message: string) => Promise<LoginStep>;

class ScramExchange implements LoginExchange {
  readonly #options: ScramLoginsOptions;
  readonly #remoteAddress: string;
  #next: Step = (message) => this.#onFirst(message);

  constructor(options: ScramLoginsOptions, remoteAddress: string) {
    this.#options = options;
    this.#remoteAddress = remoteAddress;
  }

  next(message: string): Promise<LoginStep> {
    return this.#next(message);
  }

  async #onFirst(message: string): Promise<LoginStep> {
    const { find, canonical, guard, refuse, random, secret } = this.#options;
    const first = readClientFirst(message);
    if (first === undefined) return refuse(this.#remoteAddress);
    const { user, mailbox } = splitNames(first);
    const login = await find(user);
    if (login === 'unavailable') return { outcome: 'unavailable' };
    const keys = parseScramKeys(login?.keys ?? '') ?? strangersKeys(canonical(user), secret());
    const serverFirst = printServerFirst(first, random.bytes(NONCE_BYTES).toString('base64'), keys);
    this.#next = async (final) => {
      const attempt = { account: accountKeyOf(login?.guid, canonical(user)), remoteAddress: this.#remoteAddress };
      const response = await guard.attempt(attempt, async () => answerClientFinal(final, { first, serverFirst, keys }));
      if (response === 'limited') return guard.refuseUnchecked(this.#remoteAddress);
      if (response === undefined || login === undefined) return refuse(this.#remoteAddress);
      const result = await login.enter(mailbox);
      if (result.outcome !== 'ok') return result.outcome === 'wrong' ? refuse(this.#remoteAddress) : result;
      // The client verifies the server's signature, and must respond with an empty message.
      this.#next = async (last) => (last === '' ? result : refuse(this.#remoteAddress));
      return { outcome: 'challenge', message: response };
    };
    return { outcome: 'challenge', message: serverFirst };
  }
}
