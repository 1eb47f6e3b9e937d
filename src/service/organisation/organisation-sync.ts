/**
 * Keeps the organisation's settings (connectors, keys, directory, mail policy) equal in all storage groups. They hold
 * secrets and the register may be on a witness's share, so they are changed in the log of one storage group, the home,
 * and the register only names the current version. Every other storage group caches them in its own log: its copy
 * passes them to the hubs with the mail, its backups contain them, and it works while all others are offline.
 *
 * A storage group that is behind, even the home after a loss or a restore, gets the current version from any that has
 * it. Each node does this for its active storage groups, and a command does it for all.
 */
import { Reconciler } from '../../base/async/reconciler.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import type { Method, ResponseOf } from '../../base/wire/method.ts';
import { isOn } from '../../cluster/copy-name.ts';
import {
  organisationOf,
  publishVersion,
  type SettingsVersion,
  servedFromHome,
} from '../../cluster/register/configuration/organisation.ts';
import { epochsOf, isWanted, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { pendingConversions } from '../../cluster/register/upgrade.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import { policyDigest } from '../../mail/policy/policy-part.ts';
import { mergeSettings } from './merge-settings.ts';

/** The recheck is needed because a command may have died after changing the settings, before updating the register. */
const pauses = { afterChangeMs: 0, firstRetryMs: 500, longestRetryMs: 8_000, recheckMs: 60_000 };

export interface OrganisationSyncOptions {
  readonly host: string;
  /** Sends a request to the active copy. */
  readonly ask: <Q, A>(storageGroup: string, method: Method<Q, A>, request: NoInfer<Q>) => Promise<A>;
  readonly changeRegister: (change: (document: RegisterDocument) => RegisterDocument | undefined) => Promise<boolean>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface Settled {
  /** Messages for the administrator. */
  readonly notes: string[];
  /** Storage groups that are not known to have the current version. */
  readonly behind: string[];
}

type Versioned = ResponseOf<typeof settingsMethods.versioned>;
/** The versions of the storage groups that responded. */
type Versions = ReadonlyMap<string, SettingsVersion>;

export class OrganisationSync {
  readonly #options: OrganisationSyncOptions;
  readonly #reconciler: Reconciler<RegisterDocument>;

  constructor(options: OrganisationSyncOptions) {
    this.#options = options;
    const ownIn = (document: RegisterDocument): readonly string[] =>
      servedFromHome(document).filter((name) => isOn(document.storageGroups[name]?.active, options.host));
    this.#reconciler = new Reconciler(options, {
      name: 'organisation',
      pauses,
      stateOf: (document) => `${document.organisation?.stamp}\n${epochsOf(document, ownIn(document))}`,
      run: (document) => this.#check(document, ownIn(document)),
    });
  }

  /** Called for each read of the register. Never rejects. */
  seen(document: RegisterDocument): Promise<void> {
    return this.#reconciler.seen(document);
  }

  /** Returns true if all storage groups in `own` have the current version. */
  async #check(document: RegisterDocument, own: readonly string[]): Promise<boolean> {
    const versions = await this.#versions(own);
    const { stamp } = organisationOf(document);
    if ([...versions.values()].every((each) => each.stamp === stamp)) return versions.size === own.length;
    if (await this.#awaitsMerge(document)) return false;
    const { notes, behind } = await this.settle(document);
    for (const note of notes) this.#options.logger.warn({ note }, "the organisation's settings");
    return !own.some((name) => behind.includes(name));
  }

  /** After a lift the storage groups start one by one, and a late one would lose its own settings in the merge. */
  async #awaitsMerge(document: RegisterDocument): Promise<boolean> {
    if (!pendingConversions(document).includes('organisation') || organisationOf(document).version > 0) return false;
    const wanted = Object.keys(document.storageGroups).filter((name) => isWanted(document, name));
    return (await this.#versions(wanted)).size < wanted.length;
  }

  /**
   * Brings all storage groups up to date. Other hosts may do so concurrently. Problem('NoQuorum' | 'OutcomeUnknown')
   */
  async settle(document: RegisterDocument): Promise<Settled> {
    const names = Object.keys(document.storageGroups);
    const versions = await this.#versions(names.filter((name) => servedFromHome(document).includes(name)));
    const silent = names.filter((name) => !versions.has(name));
    const notes: string[] = [];
    const chosen = await this.#choose(organisationOf(document), versions, silent, notes);
    const { stamp } = chosen ?? organisationOf(document);
    const lacking = [...versions.keys()].filter((name) => versions.get(name)?.stamp !== stamp);
    const replaced = chosen === undefined ? [] : await this.#spread(chosen, lacking, versions, notes);
    const isAnywhere = lacking.length - replaced.length < versions.size;
    if (chosen !== undefined && isAnywhere && chosen.version > organisationOf(document).version)
      await this.#options.changeRegister((current) => publishVersion(current, chosen, policyDigest(chosen.settings)));
    return { notes, behind: [...silent, ...lacking.filter((name) => !replaced.includes(name))] };
  }

  /**
   * Sends `chosen` to the storage groups, and returns those that accepted it. A storage group that was changed
   * meanwhile, or has a later version, keeps its own settings.
   */
  async #spread(chosen: Versioned, names: readonly string[], versions: Versions, notes: string[]): Promise<string[]> {
    const replace = (name: string): Promise<void> =>
      this.#options.ask(name, settingsMethods.replace, { ...chosen, over: versions.get(name)?.stamp ?? '' });
    const versionOf = (name: string): number => versions.get(name)?.version ?? 0;
    const notNewer = names.filter((name) => versionOf(name) <= chosen.version);
    const replaced = [...(await this.#each(notNewer, replace)).keys()];
    for (const name of replaced.filter((each) => versionOf(each) === chosen.version))
      notes.push(
        `The last change that was made in ${name} did not take effect, and was undone. Run that command again.`,
      );
    return replaced;
  }

  /** The settings that all storage groups should have. Undefined if they already do, or if none can supply them now. */
  async #choose(
    counting: SettingsVersion,
    versions: Versions,
    silent: readonly string[],
    notes: string[],
  ): Promise<Versioned | undefined> {
    const ranked = [...versions].sort(([, one], [, other]) => other.version - one.version);
    const [newestName, newest] = ranked[0] ?? [];
    if (newestName === undefined || newest === undefined) return undefined;
    if (newest.version > counting.version) return await this.#fetch(newestName);
    if (counting.version === 0) return await this.#merge([...versions.keys()], silent, notes);
    const having = ranked.filter(([, { stamp }]) => stamp === counting.stamp).map(([name]) => name);
    if (having.length === versions.size) return undefined;
    if (having[0] !== undefined) return await this.#fetch(having[0]);
    if (silent.length > 0) return undefined;
    const left = await this.#fetch(newestName);
    notes.push(
      `Version ${counting.version} of connectors, keys, the directory and the mail policy is lost. Those of version ${newest.version} now apply; check them.`,
    );
    const version = counting.version + 1;
    return left && { ...left, version, stamp: `${newest.stamp.slice(-100)} as ${version}` };
  }

  async #merge(names: readonly string[], silent: readonly string[], notes: string[]): Promise<Versioned | undefined> {
    const all = await this.#each(names, (name) => this.#options.ask(name, settingsMethods.versioned, undefined));
    const { settings, differences } = mergeSettings(new Map([...all].map(([name, each]) => [name, each.settings])));
    if (settings.length === 0 || all.size < names.length || [...all.values()].some(({ version }) => version > 0))
      return undefined;
    notes.push(...differences);
    for (const name of silent)
      notes.push(`${name} does not answer. Its own connectors and keys will be replaced by those of the others.`);
    return { settings, version: 1, stamp: `${this.#options.clock.wallMs()}/merged` };
  }

  async #fetch(name: string): Promise<Versioned | undefined> {
    return (await this.#each([name], () => this.#options.ask(name, settingsMethods.versioned, undefined))).get(name);
  }

  #versions(names: readonly string[]): Promise<Versions> {
    return this.#each(names, (name) => this.#options.ask(name, settingsMethods.version, undefined));
  }

  /** The results of the storage groups that responded, in order. The status commands explain the others. */
  async #each<T>(names: readonly string[], ask: (name: string) => Promise<T>): Promise<ReadonlyMap<string, T>> {
    const answerOf = async (name: string): Promise<[string, T][]> => {
      try {
        return [[name, await ask(name)]];
      } catch (error) {
        if (!isProblem(error)) throw error;
        return [];
      }
    };
    return new Map((await Promise.all(names.map(answerOf))).flat());
  }
}
