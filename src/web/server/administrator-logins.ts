/**
 * Logs administrators in by name. Passwords are checked like those of mailboxes, through a queue and with the same
 * limits on wrong ones. A registered security key is checked next. An unknown name takes as long as a wrong password
 * and gets the same response.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { keyOf } from '../../cluster/register/configuration/administrators.ts';
import type { AdministratorRecord, SecurityKey } from '../../cluster/register/document-records.ts';
import { FailureDelays } from '../../directory/login/failure-delays.ts';
import { GuessLimit } from '../../directory/login/guess-limit.ts';
import { TOO_MANY_GUESSES } from '../../directory/login/login-result.ts';
import { PasswordCheck } from '../../directory/login/password-check.ts';
import { MAX_PASSWORD_BYTES } from '../../directory/login/password-hash.ts';
import type { SecurityKeys } from './security-keys.ts';
import type { BrowserPlace, KeyChallenge, LoginService, NamedKey } from './session-routes.ts';
import { type Administrators, type ApiCaller, type NewSession, Sessions } from './sessions.ts';

const hashLimits = {
  /** The logins of mail programs share the same four libuv threads. */
  maxConcurrentHashes: 1,
  maxFirstHashes: 1,
  maxWaitingHashes: 32,
  maxWaitingPerAddress: 8,
};

export interface AdministratorLoginsOptions {
  readonly administrators: () => Administrators;
  readonly keys: SecurityKeys;
  /** Stores the key in the register. */
  readonly keepKey: (given: { name: string; credential: string; key: SecurityKey; address: string }) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class AdministratorLogins implements LoginService {
  readonly #options: AdministratorLoginsOptions;
  readonly #sessions: Sessions;
  readonly #delays: FailureDelays;
  readonly #guesses: GuessLimit;
  readonly #passwords: PasswordCheck;

  constructor(options: AdministratorLoginsOptions) {
    this.#options = options;
    this.#sessions = new Sessions(options);
    this.#delays = new FailureDelays(options.clock);
    this.#guesses = new GuessLimit(options);
    this.#passwords = new PasswordCheck(hashLimits, options.random);
  }

  callerOf(session: string): ApiCaller | undefined {
    return this.#sessions.callerOf(session);
  }

  logOut(session: string): void {
    this.#sessions.end(session);
  }

  keysOf(name: string): readonly NamedKey[] {
    const { keys = [] } = this.#find(name)?.record ?? {};
    return keys.map(({ title, site, addedMs }) => ({ title, site, addedMs }));
  }

  async logIn(given: { name: string; password: string }, place: BrowserPlace): Promise<NewSession | KeyChallenge> {
    const found = this.#find(given.name);
    if (!(await this.#isRight(given, found?.record, place)) || found === undefined)
      throw await this.#refusal(place, 'wrong name or password');
    const { name, record } = found;
    if (record.keys === undefined || record.keys.length === 0) return this.#begin(name, record, place);
    return this.#options.keys.ask({ name, credential: record.credential, keys: record.keys }, place);
  }

  async answerKey(given: { ticket: string; response: object }, place: BrowserPlace): Promise<NewSession> {
    const asked = this.#options.keys.take(given.ticket, 'ask');
    const found = this.#find(asked.name);
    // The password or the keys may have changed since the challenge.
    const record = found?.record.credential === asked.credential ? found.record : undefined;
    if (record === undefined) throw await this.#refusal(place, 'the account changed during the login');
    try {
      await this.#options.keys.check(asked, record.keys ?? [], given.response, place);
    } catch (error) {
      if (!isProblem(error, 'KeyRefused')) throw error;
      throw await this.#refusal(place, 'the key was not accepted');
    }
    return this.#begin(asked.name, record, place);
  }

  async newKey(name: string, place: BrowserPlace): Promise<KeyChallenge> {
    const { record } = this.#find(name) ?? {};
    if (record === undefined) throw new Problem('KeyRefused', 'Cannot register a key: this administrator was removed.');
    return this.#options.keys.offer({ name, credential: record.credential, keys: record.keys ?? [] }, place);
  }

  async addKey(given: { ticket: string; title: string; response: object }, place: BrowserPlace): Promise<void> {
    const { keys, clock, keepKey, logger } = this.#options;
    const asked = keys.take(given.ticket, 'offer');
    const made = await keys.register(asked, given.response, place);
    const key = { ...made, title: given.title, addedMs: Math.floor(clock.wallMs()) };
    await keepKey({ name: asked.name, credential: asked.credential, key, address: place.remoteAddress });
    logger.info({ administrator: asked.name, title: given.title }, 'an administrator has registered a key');
  }

  #find(wanted: string): { readonly name: string; readonly record: AdministratorRecord } | undefined {
    const found = Object.entries(this.#options.administrators()).find(([name]) => keyOf(name) === keyOf(wanted.trim()));
    return found && { name: found[0], record: found[1] };
  }

  #begin(name: string, record: AdministratorRecord, { remoteAddress }: BrowserPlace): NewSession {
    this.#options.logger.info({ administrator: name, remoteAddress }, 'an administrator has logged in');
    return this.#sessions.begin(name, record);
  }

  /** Problem('Busy' | 'LoginThrottled') */
  async #isRight(
    { name, password }: { name: string; password: string },
    record: AdministratorRecord | undefined,
    place: BrowserPlace,
  ): Promise<boolean> {
    if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES) return false;
    const { remoteAddress } = place;
    const verdict = await this.#guesses.attempt({ account: keyOf(name.trim()), password, remoteAddress }, () =>
      this.#passwords.verdict(password, record?.credential, remoteAddress),
    );
    if (verdict === 'limited') throw await this.#refusal(place, TOO_MANY_GUESSES, 'LoginThrottled');
    if (verdict !== 'unavailable') return verdict === 'right';
    throw temporaryProblem('Busy', 'Cannot log in: too many logins are in progress. Try again in a minute.');
  }

  async #refusal({ remoteAddress }: BrowserPlace, reason: string, code = 'LoginRefused'): Promise<Problem> {
    const delayMs = this.#delays.failed(remoteAddress);
    this.#options.logger.warn({ remoteAddress, delayMs, reason }, 'an administrator could not log in');
    await sleep(this.#options.clock, delayMs);
    return new Problem(code, `Cannot log in: ${reason}.`);
  }
}
