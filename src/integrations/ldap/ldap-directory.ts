/**
 * Looks up users, aliases and groups in an LDAP directory. Its servers are replicas, and one that does not respond is
 * skipped for a while. A login is checked by binding as the user, on a separate connection.
 */
import { AndFilter, type Entry, type Filter, FilterParser, PresenceFilter } from 'ldapts';
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import type { DirectorySettings } from '../../copy-api/mailflow/settings-methods.ts';
import type { ProfileEntry } from '../../directory/user-directory/profile-importer.ts';
import type {
  AddressOwner,
  DirectoryMatch,
  DirectoryUser,
  LoginNames,
  UserDirectory,
} from '../../directory/user-directory/user-directory.ts';
import { hasEnded, isEnabled, stateAttributes } from './account-state.ts';
import { type EntryReader, readGroup } from './group-members.ts';
import { LdapConnection, type LdapQuery } from './ldap-connection.ts';
import {
  addressFilter,
  entryAttributes,
  hasAddress,
  hasUserName,
  identityOf,
  isGroup,
  userFilter,
  userOf,
  x500AddressesOf,
  x500Attributes,
  x500Filter,
} from './ldap-entries.ts';
import { photoAttributes, photosIn, profileAttributes, profileIn } from './ldap-profile.ts';
import { type LdapLimits, ldapLimits } from './limits.ts';

const ANYTHING = new PresenceFilter({ attribute: 'objectClass' });
/** One more entry than may match, to detect an ambiguous name. */
const TWO = 2;

export class LdapDirectory implements UserDirectory {
  readonly #settings: DirectorySettings;
  readonly #clock: Clock;
  readonly #limits: LdapLimits;
  /** The lookup connection of each server. */
  readonly #open = new Map<string, Promise<LdapConnection>>();
  readonly #pausedUntilMs = new Map<string, number>();

  constructor(settings: DirectorySettings, clock: Clock, limits: LdapLimits = ldapLimits) {
    this.#limits = limits;
    this.#settings = settings;
    this.#clock = clock;
  }

  async resolve(address: string): Promise<DirectoryMatch | undefined> {
    const entry = await this.#findOne(address, addressFilter(address), hasAddress);
    if (entry === undefined) return undefined;
    if (isGroup(entry)) return readGroup(this.#reader(), entry.dn);
    const person = userOf(entry);
    return person && { kind: 'person', person };
  }

  /** An entry that fails the administrator's filter, perhaps temporarily, still owns its address. */
  async ownerOf(address: string): Promise<AddressOwner | undefined> {
    const entry = await this.#findOne(address, addressFilter(address), hasAddress);
    if (entry !== undefined) return { identity: identityOf(entry), person: isGroup(entry) ? undefined : userOf(entry) };
    if (this.#settings.filter === null) return undefined;
    const hidden = await this.#findOne(address, addressFilter(address), hasAddress, []);
    return hidden && { identity: identityOf(hidden), isHidden: true };
  }

  async findEnabled(names: LoginNames): Promise<DirectoryUser | undefined> {
    const entry = await this.#findLogin(names);
    if (entry === undefined || isGroup(entry)) return undefined;
    const state = await this.#stateOf(entry);
    const person = state !== undefined && isEnabled(state, this.#clock.wallMs()) ? userOf(entry) : undefined;
    return person?.login === 'never' ? undefined : person;
  }

  async isDisabled(identity: string, addresses: readonly string[]): Promise<boolean | undefined> {
    for (const address of addresses) {
      const entry = await this.#findOne(address, addressFilter(address), hasAddress);
      if (entry === undefined || isGroup(entry) || (identityOf(entry) ?? identity) !== identity) continue;
      const state = await this.#stateOf(entry);
      return state && hasEnded(state, this.#clock.wallMs());
    }
    // A directory that shows nothing at all has not removed this user.
    await this.check();
    return true;
  }

  async #stateOf({ dn }: Entry): Promise<Entry | undefined> {
    const request = { base: dn, scope: 'base', filter: ANYTHING, attributes: stateAttributes, maxEntries: 1 } as const;
    return (await this.#ask((connection) => connection.search(request)))[0];
  }

  async verify(names: LoginNames, password: string): Promise<DirectoryUser | 'wrong' | undefined> {
    const entry = await this.#findLogin(names);
    const person = entry && userOf(entry);
    if (entry === undefined || person === undefined || isGroup(entry)) return undefined;
    const isRight = await this.#ask(async (_connection, server) => {
      const own = new LdapConnection(this.#settings, server, this.#limits);
      try {
        return await own.isRight(entry.dn, password);
      } finally {
        own.close();
      }
    });
    return isRight ? person : 'wrong';
  }

  async profileOf(address: string): Promise<ProfileEntry | undefined> {
    const attributes = [...entryAttributes, ...profileAttributes];
    const entry = await this.#findOne(address, addressFilter(address), hasAddress, this.#only(), attributes);
    if (entry === undefined || isGroup(entry)) return undefined;
    return {
      ...profileIn(entry),
      readPhotos: async () => photosIn(await this.#reader().read(entry.dn, photoAttributes)),
    };
  }

  /** Old mail also names people who fail the administrator's filter, such as those who have left. */
  async x500Addresses(): Promise<(readonly [x500Name: string, address: string])[]> {
    const request = {
      base: this.#settings.baseDn,
      scope: 'sub',
      filter: x500Filter(),
      attributes: x500Attributes,
    } as const;
    return (await this.#ask((connection) => connection.search(request))).flatMap(x500AddressesOf);
  }

  /** Throws Problem('DirectoryAway') unless the directory responds and has the base DN. */
  async check(): Promise<void> {
    const { baseDn } = this.#settings;
    this.#only();
    const request = {
      base: baseDn,
      scope: 'base',
      filter: ANYTHING,
      attributes: ['objectClass'],
      maxEntries: 1,
    } as const;
    const found = await this.#ask((connection) => connection.search(request));
    if (found.length > 0) return;
    throw temporaryProblem(
      'DirectoryAway',
      `Cannot find users in the directory: it shows nothing at ${baseDn}. Correct -BaseDN or -User with Set-LdapDirectory.`,
    );
  }

  close(): void {
    for (const connection of this.#open.values())
      connection.then(
        (each) => each.close(),
        () => undefined,
      );
    this.#open.clear();
  }

  /** The administrator's filter, if any, which every entry must match. Problem('FilterInvalid') */
  #only(): readonly Filter[] {
    const { filter } = this.#settings;
    try {
      return filter === null ? [] : [FilterParser.parseString(filter)];
    } catch (error) {
      throw new Problem(
        'FilterInvalid',
        `Cannot use ${filter} as a filter: ${messageOf(error)}. Write it as in (department=Sales).`,
        { cause: error },
      );
    }
  }

  async #findLogin({ user, address }: LoginNames): Promise<Entry | undefined> {
    const entry = await this.#findOne(address, addressFilter(address), hasAddress);
    return entry ?? (await this.#findOne(user, userFilter(user), hasUserName));
  }

  async #findOne(
    name: string,
    filter: Filter,
    has: (entry: Entry, name: string) => boolean,
    only = this.#only(),
    attributes = entryAttributes,
  ): Promise<Entry | undefined> {
    const wanted = new AndFilter({ filters: [filter, ...only] });
    const request = {
      base: this.#settings.baseDn,
      scope: 'sub',
      filter: wanted,
      attributes,
    } as const;
    const entries = await this.#ask((connection) => connection.search({ ...request, maxEntries: TWO }));
    const [found, other] = entries.filter((entry) => has(entry, name));
    if (other === undefined) return found;
    throw temporaryProblem(
      'DirectoryAmbiguous',
      `Cannot determine who ${name} is: ${found?.dn} and ${other.dn} both have the name. Remove it from one of them.`,
    );
  }

  #reader(): EntryReader {
    const search = (request: LdapQuery) => this.#ask((connection) => connection.search(request), { isOfGroup: true });
    const only = this.#only();
    const matching = (filter: Filter): Filter => new AndFilter({ filters: [filter, ...only] });
    const base = this.#settings.baseDn;
    return {
      read: async (dn, attributes) =>
        (await search({ base: dn, scope: 'base', filter: matching(ANYTHING), attributes, maxEntries: 1 }))[0],
      findAll: (filter) => search({ base, scope: 'sub', filter: matching(filter), attributes: entryAttributes }),
      findByAddress: (address) => this.#findOne(address, addressFilter(address), hasAddress),
    };
  }

  /**
   * Uses the first server that responds. A request for a group may be too large or slow by itself, so its failure does
   * not pause the server. Problem('DirectoryAway')
   */
  async #ask<T>(
    request: (connection: LdapConnection, server: string) => Promise<T>,
    { isOfGroup = false } = {},
  ): Promise<T> {
    let failure: unknown;
    for (const server of this.#settings.servers) {
      if (this.#clock.monotonicMs() < (this.#pausedUntilMs.get(server) ?? 0)) continue;
      try {
        return await this.#askOne(server, request);
      } catch (error) {
        if (!isProblem(error, 'DirectoryAway')) throw error;
        failure = error;
        if (!isOfGroup) this.#pausedUntilMs.set(server, this.#clock.monotonicMs() + this.#limits.pauseMs);
      }
    }
    throw failure ?? away();
  }

  /** Retries once on a new connection, because the server may just have closed the idle one. */
  async #askOne<T>(server: string, question: (connection: LdapConnection, server: string) => Promise<T>): Promise<T> {
    const before = await this.#open.get(server)?.catch(() => undefined);
    if (before?.isOpen === true) {
      try {
        return await question(before, server);
      } catch (error) {
        if (!isProblem(error, 'DirectoryAway') || before.isOpen) throw error;
      }
    }
    if ((await this.#open.get(server)?.catch(() => undefined)) === before)
      this.#open.set(server, openConnection(this.#settings, server, this.#limits));
    const connection = await this.#open.get(server);
    assert(connection !== undefined, 'A connection was just begun');
    return question(connection, server);
  }
}

async function openConnection(
  settings: DirectorySettings,
  server: string,
  limits: LdapLimits,
): Promise<LdapConnection> {
  const connection = new LdapConnection(settings, server, limits);
  try {
    await connection.open();
    return connection;
  } catch (error) {
    connection.close();
    throw error;
  }
}

function away(): Problem {
  return temporaryProblem(
    'DirectoryAway',
    `Cannot query the directory: none of its servers has responded. They are retried after ${ldapLimits.pauseMs / 1_000} seconds.`,
  );
}
