/** A test fixture for logins at a front end that knows the two storage groups of people-world.ts. */

import assert from 'node:assert/strict';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { defaultAccountPolicy } from '../../settings/account-policy.ts';
import type { StorageGroup } from '../../store/storage-group.ts';
import { accountWatchLimits } from '../login/account-watch.ts';
import { Authenticator, type AuthenticatorOptions } from '../login/authentication.ts';
import { loginCredential } from '../login/login-credential.ts';
import type { LoginResult } from '../login/login-result.ts';
import { CachedUserDirectory } from '../user-directory/cached-user-directory.ts';
import type { DirectoryUser, UserDirectory } from '../user-directory/user-directory.ts';
import { advanceLogins } from './advance-logins.ts';
import { peopleWorld } from './people-world.ts';

export const PASSWORD = 'secret';
const credential = await loginCredential(PASSWORD, true, new SeededRandom(1));

/** Every user has the password PASSWORD, and `id` is the user name. */
class TestDirectory implements UserDirectory {
  readonly people: DirectoryUser[] = [];
  readonly disabled = new Set<string>();
  /** The passwords that it was asked to check. */
  readonly tried: string[] = [];
  isAway = false;

  async resolve(address: string) {
    const person = this.#find({ user: '', address });
    return person && ({ kind: 'person', person } as const);
  }

  async ownerOf(address: string) {
    const person = this.#find({ user: '', address });
    return person && { identity: person.identity, person };
  }

  async verify(names: { user: string; address: string }, password: string) {
    const person = this.#find(names);
    this.tried.push(password);
    return person && (password === PASSWORD && !this.disabled.has(person.id) ? person : ('wrong' as const));
  }

  async findEnabled(names: { user: string; address: string }) {
    const person = this.#find(names);
    return person && !this.disabled.has(person.id) ? person : undefined;
  }

  #find({ user, address }: { user: string; address: string }): DirectoryUser | undefined {
    if (this.isAway) throw new Problem('DirectoryAway', 'Cannot ask the directory: it is away.');
    return this.people.find(({ id, addresses }) => id === user || addresses.includes(address));
  }
}

export async function loginWorld(checkImported?: AuthenticatorOptions['checkImported']) {
  const directory = new TestDirectory();
  const { first, second, clock } = await peopleWorld(directory);
  const accountPolicy = { ...defaultAccountPolicy, pageGeneration: 0 };
  const authenticator = new Authenticator({
    finders: [first.finder, second.finder],
    mainDomain: 'example.test',
    people: { directory: new CachedUserDirectory(directory, clock), acceptedDomains: ['example.test'] },
    wantsScram: () => true,
    requiresSecondFactor: () => accountPolicy.requiresSecondFactor,
    checkImported,
    clock,
    random: new SeededRandom(2),
    logger: silentLogger,
  });
  const done = <T>(work: Promise<T>): Promise<T> => advanceLogins(clock, 10, work);
  const logIn = (user: string, password = PASSWORD, authorizationId = '') =>
    done(authenticator.verify({ user, password, authorizationId, remoteAddress: '192.0.2.1' }));
  return {
    first: first.world,
    second: second.world,
    /** Both storage groups, with their copies and finders. */
    groups: [first, second],
    accountPolicy,
    directory,
    clock,
    authenticator,
    done,
    logIn,
    /** Logs in, and returns the address of the opened mailbox or the reason for the refusal. */
    opens: async (...login: Parameters<typeof logIn>): Promise<string> => {
      const result = await logIn(...login);
      return result.outcome === 'ok' ? result.address : result.outcome;
    },
    /**
     * Watches a login. The returned function advances the clock by `afterMs`, and returns how often the session was
     * ended.
     */
    session: (login: LoginResult) => {
      assert.equal(login.outcome, 'ok');
      let ends = 0;
      authenticator.watch(login, () => ends++);
      return async (afterMs = 2 * accountWatchLimits.intervalMs): Promise<number> => {
        for (let passedMs = 0; passedMs < afterMs; passedMs += 1_000) await clock.advance(1_000);
        return ends;
      };
    },
  };
}

export function makeUser(store: StorageGroup, address: string) {
  return store.createMailbox({ address, displayName: '', credential });
}

/** Moves an empty mailbox, like Move-Mailbox. Returns its id in the target. */
export async function moveMailbox(guid: string, from: StorageGroup, to: StorageGroup): Promise<number> {
  const { mailbox, digest } = from.departing.describe(guid);
  await to.arriving.prepare(mailbox, 'First');
  assert.ok(await from.departing.leave(guid, digest, 'Second'));
  await to.arriving.arrive(from.departing.describe(guid).mailbox);
  return to.mailboxByAddress(mailbox.address)?.id ?? assert.fail();
}
