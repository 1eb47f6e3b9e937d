/**
 * Caches the user directory, so that mail and logins continue while it is down. A response is fresh for a minute, which
 * absorbs the reconnects after a failover. An older one is used only if the directory does not respond.
 *
 * Passwords are cached as keyed hashes whose key is in no file. Refused ones are cached too: otherwise a phone that
 * retries an old password every second would lock its owner out of the directory. Sibling processes share both.
 */

import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { SingleFlight } from '../../base/async/single-flight.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import type { Counts } from '../../base/shared/counts.ts';
import { type SharedMap, type SharedState, unshared } from '../../base/shared/shared-state.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { canonicalAddress } from '../../mail/address.ts';
import type { AddressOwner, DirectoryMatch, DirectoryUser, LoginNames, UserDirectory } from './user-directory.ts';

interface Remembered<T> {
  readonly answer: T;
  readonly atMs: number;
  /** The number of users in the entry, which counts towards the bound. */
  readonly weight: number;
}

interface CheckedPassword {
  readonly proof: Buffer;
  readonly result: DirectoryUser | 'wrong';
}

export class CachedUserDirectory implements UserDirectory {
  readonly #directory: UserDirectory;
  readonly #clock: Clock;
  readonly #key: Buffer;
  readonly #found: Memory<DirectoryMatch | undefined>;
  /** A large group takes seconds to read: concurrent lookups share one request. */
  readonly #lookups = new SingleFlight<string, DirectoryMatch | undefined>();
  /** Parallel HTTP requests with an old password must count as one failure towards the directory's lockout. */
  readonly #binds = new SingleFlight<string, DirectoryUser | 'wrong' | undefined>();
  readonly #binding: Counts;
  /** By user: the right password, and the wrong one that was tried last. */
  readonly #right: Memory<CheckedPassword>;
  readonly #wrong: Memory<CheckedPassword>;
  readonly #enabled: Memory<DirectoryUser>;

  /** `scope` names the directory's settings, because shared entries outlive them. */
  constructor(directory: UserDirectory, clock: Clock, sharedState = unshared, scope = '') {
    this.#directory = directory;
    this.#clock = clock;
    this.#found = new Memory(clock, unshared, 'addresses', scope);
    this.#right = new Memory(clock, sharedState, 'right passwords', scope);
    this.#wrong = new Memory(clock, sharedState, 'wrong passwords', scope);
    this.#enabled = new Memory(clock, sharedState, 'enabled users', scope);
    this.#key = sharedState.key ?? randomBytes(32);
    this.#binding = sharedState.counts('directory binds');
  }

  async resolve(address: string): Promise<DirectoryMatch | undefined> {
    const key = canonicalAddress(address);
    const known = this.#found.get(key);
    if (known !== undefined && this.#isFresh(known)) return known.answer;
    try {
      const response = await this.#lookups.run(key, () => this.#directory.resolve(address));
      this.#found.set(key, response, response?.kind === 'group' ? 1 + response.members.length : 1);
      return response;
    } catch (error) {
      // During an outage a cached match is used. A cached miss is not, because it would refuse the mail permanently.
      if (!isProblem(error, 'DirectoryAway') || known?.answer === undefined) throw error;
      return known.answer;
    }
  }

  /** Bypasses the cache, and drops a cached entry that names another owner. */
  async ownerOf(address: string): Promise<AddressOwner | undefined> {
    const owner = await this.#directory.ownerOf?.(address);
    const key = canonicalAddress(address);
    const known = this.#found.get(key)?.answer;
    if (known?.kind !== 'group' && known?.person.identity !== owner?.identity) this.#found.delete(key);
    return owner;
  }

  async verify(names: LoginNames, password: string): Promise<DirectoryUser | 'wrong' | undefined> {
    const key = canonicalAddress(names.user);
    const proof = createHmac('sha256', this.#key).update(password).digest();
    const known = this.#checked(key, proof);
    if (known !== undefined && this.#isFresh(known)) return known.answer.result;
    const bind = async () => {
      // A sibling process may have asked meanwhile.
      const last = this.#checked(key, proof);
      if (last !== undefined && this.#isFresh(last)) return last.answer.result;
      const result = await this.#directory.verify(names, password);
      if (result === undefined || (result === 'wrong' && typeof last?.answer.result === 'object'))
        this.#right.delete(key);
      if (result !== undefined) (result === 'wrong' ? this.#wrong : this.#right).set(key, { proof, result }, 1);
      return result;
    };
    const attempt = proof.toString('hex') + key;
    try {
      return await this.#binds.run(attempt, () => this.#binding.exclusively(attempt, bind));
    } catch (error) {
      if (!isProblem(error, 'DirectoryAway') || known === undefined) throw error;
      return known.answer.result;
    }
  }

  #checked(key: string, proof: Buffer): Remembered<CheckedPassword> | undefined {
    const tried = [this.#right.get(key), this.#wrong.get(key)];
    return tried.find((each) => each !== undefined && timingSafeEqual(each.answer.proof, proof));
  }

  async findEnabled(names: LoginNames): Promise<DirectoryUser | undefined> {
    const key = canonicalAddress(names.user);
    const known = this.#enabled.get(key);
    if (known !== undefined && this.#isFresh(known)) return known.answer;
    try {
      const person = await this.#directory.findEnabled?.(names);
      // Guessed names must not evict those of real users.
      if (person === undefined) this.#enabled.delete(key);
      else this.#enabled.set(key, person, 1);
      return person;
    } catch (error) {
      if (!isProblem(error, 'DirectoryAway') || known === undefined) throw error;
      return known.answer;
    }
  }

  #isFresh({ atMs }: Remembered<unknown>): boolean {
    return this.#clock.monotonicMs() - atMs < directoryLimits.userFreshMs;
  }
}

/** A cache that is bounded by the number of users and by age. The oldest response is evicted first. */
class Memory<T> {
  readonly #clock: Clock;
  readonly #entries: SharedMap<Remembered<T>>;
  readonly #scope: string;

  constructor(clock: Clock, sharedState: SharedState, name: string, scope: string) {
    this.#clock = clock;
    this.#entries = sharedState.map<Remembered<T>>(name, directoryLimits.maxCachedUsers, ({ weight }) => weight);
    this.#scope = scope;
  }

  get(key: string): Remembered<T> | undefined {
    const found = this.#entries.get(this.#scope + key);
    const isKept = found !== undefined && this.#clock.monotonicMs() - found.atMs < directoryLimits.userCacheMs;
    return isKept ? found : undefined;
  }

  set(key: string, answer: T, weight: number): void {
    this.#entries.set(this.#scope + key, { answer, weight, atMs: this.#clock.monotonicMs() });
  }

  delete(key: string): void {
    this.#entries.delete(this.#scope + key);
  }
}
