/**
 * The directory of people as administrators have set it (Set-LdapDirectory), followed while this process runs. Where
 * none is set, nobody is known there, and nothing is asked but the active copy.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { CopyFinder } from '../../directory/copy-finder.ts';
import { directoryLimits } from '../../directory/limits.ts';
import type { FoundPeople, LoginNames, PeopleDirectory, Person } from '../../directory/people-directory.ts';
import { askForPeopleSettings, type PeopleSettings } from '../../directory/people-settings.ts';
import { RememberedPeople } from '../../directory/remembered-people.ts';
import { LdapPeople } from './ldap-people.ts';
import { ldapLimits } from './limits.ts';

export interface OrganisationPeopleOptions {
  readonly finders: readonly CopyFinder[];
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Current {
  readonly settings: PeopleSettings;
  readonly ldap: LdapPeople;
  readonly people: PeopleDirectory;
}

export class OrganisationPeople implements PeopleDirectory {
  readonly #options: OrganisationPeopleOptions;
  #current: Current | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;
  #asking: Promise<void> | undefined;
  #fault: string | null = null;
  #cancelLook: Cancel | undefined;

  constructor(options: OrganisationPeopleOptions) {
    this.#options = options;
  }

  /** Why it cannot be asked; null: it can. Undefined: there is none. */
  get fault(): string | null | undefined {
    return this.#current && this.#fault;
  }

  /** Whether it is known that there is none. */
  get isNone(): boolean {
    return this.#current === undefined && this.#askedMs >= 0;
  }

  /** Looks now and then whether it answers, so that somebody is told before people notice. */
  start(): void {
    this.#cancelLook = this.#options.clock.after(directoryLimits.peopleSettingsMs, () => this.#look());
  }

  close(): void {
    this.#cancelLook?.();
    this.#current?.ldap.close();
  }

  async resolve(address: string): Promise<FoundPeople | undefined> {
    return (await this.#people())?.resolve(address);
  }

  async verify(names: LoginNames, password: string): Promise<Person | 'wrong' | undefined> {
    return (await this.#people())?.verify(names, password);
  }

  #look(): void {
    void this.#check().finally(() => {
      this.#cancelLook = this.#options.clock.after(ldapLimits.lookMs, () => this.#look());
    });
  }

  async #check(): Promise<void> {
    try {
      await this.#people();
      if (this.#current !== undefined) await this.#noting(this.#current.ldap.check());
    } catch (error) {
      if (!isProblem(error)) this.#options.logger.error({ error: messageOf(error) }, 'directory: internal error');
    }
  }

  /** Of what the directory itself says, and not of what is remembered. */
  async #noting<T>(answer: Promise<T>): Promise<T> {
    try {
      const result = await answer;
      this.#fault = null;
      return result;
    } catch (error) {
      if (!isProblem(error)) throw error;
      if (error.message !== this.#fault) this.#options.logger.warn({ problem: error.message }, 'directory of people');
      if (error.code === 'DirectoryAway') this.#fault = error.message;
      throw error;
    }
  }

  async #people(): Promise<PeopleDirectory | undefined> {
    if (this.#options.clock.monotonicMs() - this.#askedMs > directoryLimits.peopleSettingsMs) {
      this.#asking ??= this.#learn().finally(() => {
        this.#asking = undefined;
      });
      await this.#asking;
    }
    return this.#current?.people;
  }

  /** While no copy can say it, what was known holds. */
  async #learn(): Promise<void> {
    const settings = await askForPeopleSettings(this.#options.finders);
    if (settings === undefined) return;
    this.#askedMs = this.#options.clock.monotonicMs();
    if (JSON.stringify(settings) === JSON.stringify(this.#current?.settings ?? null)) return;
    this.#current?.ldap.close();
    this.#fault = null;
    this.#current = settings === null ? undefined : this.#follow(settings);
  }

  #follow(settings: PeopleSettings): Current {
    const { clock } = this.#options;
    const ldap = new LdapPeople(settings, clock);
    const asked: PeopleDirectory = {
      resolve: (address) => this.#noting(ldap.resolve(address)),
      verify: (names, password) => this.#noting(ldap.verify(names, password)),
    };
    return { settings, ldap, people: new RememberedPeople(asked, clock) };
  }
}
