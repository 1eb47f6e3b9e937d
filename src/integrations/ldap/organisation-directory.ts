/**
 * The LDAP directory as configured by Set-LdapDirectory, following changes of the settings while the process runs. If
 * none is configured, lookups find no users, and only the active copy is queried.
 */

import { sha256 } from '../../base/checksum.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf, type Problem, temporaryProblem } from '../../base/problem.ts';
import type { SharingOptions } from '../../base/shared/shared-state.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { DirectorySettings } from '../../copy-api/mailflow/settings-methods.ts';
import { type BindingParts, bindMailboxes } from '../../directory/user-directory/bind-mailboxes.ts';
import { CachedUserDirectory } from '../../directory/user-directory/cached-user-directory.ts';
import { fetchDirectorySettings } from '../../directory/user-directory/directory-settings.ts';
import { ProfileImporter } from '../../directory/user-directory/profile-importer.ts';
import { reviewAliases } from '../../directory/user-directory/review-aliases.ts';
import type {
  AddressOwner,
  DirectoryMatch,
  DirectoryUser,
  LoginNames,
  UserDirectory,
} from '../../directory/user-directory/user-directory.ts';
import { EntryErrors, faultOf } from './entry-errors.ts';
import type { LdapDirectory } from './ldap-directory.ts';
import { ldapLimits } from './limits.ts';

export interface OrganisationDirectoryOptions extends SharingOptions {
  readonly finders: readonly CopyFinder[];
  /** The accepted domains. Given only to a process that binds existing mailboxes to their directory users. */
  readonly bindsIn?: readonly string[] | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Current {
  readonly settings: DirectorySettings;
  readonly ldap: LdapDirectory;
  readonly people: CachedUserDirectory;
  readonly faults: EntryErrors;
}

export class OrganisationDirectory implements UserDirectory {
  readonly #options: OrganisationDirectoryOptions;
  #current: Current | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;
  #version = 0;
  #asking: Promise<void> | undefined;
  #fault: string | null = null;
  /**
   * Periodic scans of all mailboxes. A running one is never due. Aliases are reviewed even after the directory is
   * removed.
   */
  readonly #passes = [
    { run: bindMailboxes, everyMs: () => ldapLimits.bindEveryMs, needsDirectory: true, dueMs: 0 },
    { run: reviewAliases, everyMs: () => ldapLimits.reviewAliasesEveryMs, needsDirectory: false, dueMs: 0 },
    { run: () => this.#importProfiles(), everyMs: () => this.#profilePauseMs(), needsDirectory: true, dueMs: 0 },
  ];
  readonly #profiles: ProfileImporter;
  #cancelLook: Cancel | undefined;

  constructor(options: OrganisationDirectoryOptions) {
    this.#options = options;
    this.#profiles = new ProfileImporter(options.logger);
  }

  /** Why the directory is unreachable. Null if it is reachable, and undefined if none is configured. */
  get fault(): string | null | undefined {
    return this.#current && this.#fault;
  }

  /** The recent errors of single entries. Null if there are none, and undefined if no directory is configured. */
  get entryFault(): string | null | undefined {
    return this.#current?.faults.summary;
  }

  /** Whether it is known that no directory is configured. */
  get isNone(): boolean {
    return this.#current === undefined && this.#askedMs >= 0;
  }

  /** Starts probing the directory periodically, so that an outage is reported before users notice it. */
  start(): void {
    this.#cancelLook = this.#options.clock.after(directoryLimits.userDirectorySettingsMs, () => this.#look());
  }

  close(): void {
    this.#cancelLook?.();
    this.#current?.ldap.close();
  }

  async resolve(address: string): Promise<DirectoryMatch | undefined> {
    return (await this.#people())?.resolve(address);
  }

  async verify(names: LoginNames, password: string): Promise<DirectoryUser | 'wrong' | undefined> {
    return (await this.#people())?.verify(names, password);
  }

  async findEnabled(names: LoginNames): Promise<DirectoryUser | undefined> {
    return (await this.#people())?.findEnabled?.(names);
  }

  /** Mail to every mailbox asks this, so it waits neither for settings nor for a directory that is known to be away. */
  async ownerOf(address: string): Promise<AddressOwner | undefined> {
    return this.#fault === null ? this.#current?.people.ownerOf(address) : undefined;
  }

  async isDisabled(identity: string, addresses: readonly string[]): Promise<boolean | undefined> {
    if (this.#fault !== null || this.#current === undefined) return undefined;
    try {
      return await this.#noting(this.#current.ldap.isDisabled(identity, addresses), addresses[0]);
    } catch (error) {
      if (!isProblem(error)) throw error;
      return undefined;
    }
  }

  tell(address: string, fault: string): void {
    this.#current?.faults.note(address, fault);
  }

  #look(): void {
    void this.#check().finally(() => {
      this.#cancelLook = this.#options.clock.after(ldapLimits.lookMs, () => this.#look());
    });
  }

  async #check(): Promise<void> {
    try {
      await this.#people();
      const current = this.#current;
      if (current !== undefined) await this.#noting(current.ldap.check());
      if (current !== undefined || this.isNone) void this.#runPasses(current);
    } catch (error) {
      if (!isProblem(error)) this.#options.logger.error({ error: messageOf(error) }, 'directory: internal error');
    }
  }

  async #runPasses(current: Current | undefined): Promise<void> {
    const { finders, bindsIn: acceptedDomains, clock, logger } = this.#options;
    if (acceptedDomains === undefined) return;
    const people: BindingParts['people'] = {
      ownerOf: async (address) => {
        if (this.#current === current) return await current?.people.ownerOf(address);
        throw settingsChanged();
      },
      resolve: this.resolve.bind(this),
      verify: this.verify.bind(this),
      tell: this.tell.bind(this),
    };
    for (const pass of this.#passes) {
      if (clock.monotonicMs() < pass.dueMs || (pass.needsDirectory && current === undefined)) continue;
      pass.dueMs = Number.POSITIVE_INFINITY;
      const isWhole = await pass.run({ finders, acceptedDomains, people }).catch((error: unknown) => {
        if (!isProblem(error)) logger.error({ error: messageOf(error) }, 'directory: internal error');
        return false;
      });
      pass.dueMs = isWhole ? clock.monotonicMs() + pass.everyMs() : 0;
    }
  }

  /** It has connections of its own, so that a huge photo cannot break one on which logins wait. */
  async #importProfiles(): Promise<boolean> {
    const current = this.#current;
    if (current === undefined) return false;
    const ldap = new (await import('./ldap-directory.ts')).LdapDirectory(current.settings, this.#options.clock);
    const source = (address: string) =>
      this.#current === current ? ldap.profileOf(address) : Promise.reject(settingsChanged());
    await this.#profiles.run(this.#options.finders, source).finally(() => ldap.close());
    return true;
  }

  #profilePauseMs(): number {
    const { leastMs, perMailboxMs, mostMs } = ldapLimits.profilePause;
    return Math.min(Math.max(leastMs, this.#profiles.mailboxes * perMailboxMs), mostMs);
  }

  /** Records the outcome of a query that went to the directory itself, not to the cache. */
  async #noting<T>(response: Promise<T>, name?: string): Promise<T> {
    try {
      const result = await response;
      this.#fault = null;
      return result;
    } catch (error) {
      if (!isProblem(error)) throw error;
      if (name !== undefined && error.code !== 'DirectoryAway') this.tell(name, error.message);
      else if (error.message !== this.#fault) this.#options.logger.warn({ problem: error.message }, 'LDAP directory');
      if (error.code === 'DirectoryAway') this.#fault = error.message;
      throw error;
    }
  }

  async #people(): Promise<UserDirectory | undefined> {
    if (this.#options.clock.monotonicMs() - this.#askedMs > directoryLimits.userDirectorySettingsMs) {
      this.#asking ??= this.#learn().finally(() => {
        this.#asking = undefined;
      });
      await this.#asking;
    }
    return this.#current?.people;
  }

  /** Refreshes the settings. While no copy responds, the last known ones stay in effect. */
  async #learn(): Promise<void> {
    const heard = await fetchDirectorySettings(this.#options.finders, this.#version);
    if (heard === undefined) return;
    const { settings, version = 0 } = heard;
    // Loaded before anything changes, so that no login meanwhile concludes that there is no directory.
    const client = settings && (await import('./ldap-directory.ts'));
    this.#version = version;
    this.#askedMs = this.#options.clock.monotonicMs();
    if (JSON.stringify(settings) === JSON.stringify(this.#current?.settings ?? null)) return;
    this.#current?.ldap.close();
    this.#fault = null;
    // Other front ends may use a removed directory for a moment longer, and record its aliases.
    const dueMs = settings ? 0 : this.#askedMs + directoryLimits.userDirectorySettingsMs;
    for (const pass of this.#passes) if (Number.isFinite(pass.dueMs)) pass.dueMs = dueMs;
    this.#current =
      settings && client ? this.#follow(settings, new client.LdapDirectory(settings, this.#options.clock)) : undefined;
  }

  #follow(settings: DirectorySettings, ldap: LdapDirectory): Current {
    const { clock, logger, sharedState } = this.#options;
    const faults = new EntryErrors(clock, logger);
    const asked: UserDirectory = {
      resolve: async (address) => {
        const found = await this.#noting(ldap.resolve(address), address);
        faults.note(address, found?.kind === 'group' ? faultOf(found) : undefined);
        return found;
      },
      ownerOf: (address) => this.#noting(ldap.ownerOf(address), address),
      verify: (names, password) => this.#noting(ldap.verify(names, password), names.address),
      findEnabled: (names) => this.#noting(ldap.findEnabled(names), names.address),
    };
    const scope = sha256(Buffer.from(JSON.stringify([this.#version, settings]))).toString('hex', 0, 8);
    const people = new CachedUserDirectory(asked, clock, sharedState, scope);
    return { settings, ldap, faults, people };
  }
}

function settingsChanged(): Problem {
  return temporaryProblem('DirectoryAway', 'Cannot query the directory: its settings have changed.');
}
