/**
 * A front end's defence against guessing: the limit on attempts (guess-limit.ts), and the delay of each refusal. Front
 * ends tell each other of failures through an active copy, so another protocol or host gives a guesser nothing more.
 */
import { sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { decodeBody, encodeBody } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { copyNotices, type FailedLogin, failedLoginSchema } from '../../copy-api/copy-protocol.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { FailureDelays } from './failure-delays.ts';
import { GuessLimit, type GuessLimitOptions } from './guess-limit.ts';
import type { LoginResult } from './login-result.ts';

export interface LoginGuardOptions extends Omit<GuessLimitOptions, 'onFailure'> {
  readonly finders: readonly CopyFinder[];
  readonly logger: Logger;
  /** True if absent. */
  readonly limitsGuesses?: (() => boolean) | undefined;
}

export class LoginGuard {
  readonly attempt: GuessLimit['attempt'];
  readonly #options: LoginGuardOptions;
  readonly #limit: GuessLimit;
  readonly #delays: FailureDelays;

  constructor(options: LoginGuardOptions) {
    this.#options = options;
    this.#delays = new FailureDelays(options.clock, options.sharedState);
    this.#limit = new GuessLimit({ ...options, onFailure: (failure) => this.#announce(failure) });
    this.attempt = (attempt, check) =>
      options.limitsGuesses?.() === false ? check() : this.#limit.attempt(attempt, check);
    for (const finder of options.finders) this.listenTo(finder);
  }

  listenTo(finder: CopyFinder): void {
    finder.onLoginFailed((body) => this.#limit.note(decodeBody(failedLoginSchema, body)));
  }

  /**
   * `unavailable`: the user may be in a storage group that this front end does not know yet, and the client must not
   * discard its password. The attempt may also be a guess, so it is delayed like one.
   */
  async refuse(remoteAddress: string, outcome: 'wrong' | 'unavailable' = 'wrong'): Promise<LoginResult> {
    await this.#delay(remoteAddress, 'login: wrong user or password');
    return { outcome };
  }

  /** For an attempt that was `limited`. */
  async refuseUnchecked(remoteAddress: string): Promise<LoginResult> {
    await this.#delay(remoteAddress, 'login: too many wrong passwords');
    return { outcome: 'unavailable', isLimited: true };
  }

  #delay(remoteAddress: string, event: string): Promise<void> {
    const delayMs = this.#delays.failed(remoteAddress);
    this.#options.logger.warn({ remoteAddress, delayMs }, event);
    return sleep(this.#options.clock, delayMs);
  }

  #announce(failure: FailedLogin): void {
    const copy = this.#options.finders.find((finder) => finder.active() !== undefined)?.active();
    copy?.rpc.notify(copyNotices.loginFailed, encodeBody(failure));
  }
}

/** A name without a mailbox may be a directory's, which ignores case, spaces and invisible characters. */
export function accountKeyOf(guid: string | undefined, name: string): string {
  return guid ?? canonicalAddress(name.normalize('NFKC').replace(/[\s\p{C}]/gu, ''));
}
