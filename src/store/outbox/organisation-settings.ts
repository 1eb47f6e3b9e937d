/**
 * One storage group's copy of the organisation's settings: connectors, keys, the directory and held queues. Passwords
 * in it have the same protection as the mail. From format level 7 it has a version, by which all storage groups are
 * synchronised (service/organisation/organisation-sync.ts).
 */
import { neededLevel } from '../../base/format-levels.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import type { ChangePort } from '../database/change-port.ts';
import type { FactOf } from '../facts.ts';
import { MAX_SENDING_SETTINGS } from '../limits.ts';
import { ALL_MAILBOXES, type Annotation, SHARED, WHOLE_MAILBOX } from '../mailbox-state.ts';
import type { PlanContext } from '../messages/plan-folders.ts';

export interface SettingsVersion {
  readonly version: number;
  readonly stamp: string;
}

export interface OrganisationSettings {
  all(): readonly Annotation[];
  version(): SettingsVersion;
  /** Null takes it away. Problem('FormatLevelTooLow' | 'TooManySettings') */
  set(name: string, value: Buffer | null): Promise<void>;
  /** All of them, unless they have another stamp than `over` by now. Problem('SettingsChanged') */
  replace(settings: readonly Annotation[], version: SettingsVersion, over: string): Promise<void>;
}

/** It stands among them, in JSON. */
export const VERSION_SETTING = 'version';
/** The prefix of the settings that are send connectors; the rest of the name is the connector's, in lower case. */
export const CONNECTOR_SETTING = 'connector/';

export class StoredOrganisationSettings implements OrganisationSettings {
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  all(): readonly Annotation[] {
    return settingsOf(this.#port.state()).filter(({ name }) => name !== VERSION_SETTING);
  }

  version(): SettingsVersion {
    return versionAmong(settingsOf(this.#port.state()));
  }

  set(name: string, value: Buffer | null): Promise<void> {
    return this.#port.change((state) => {
      const facts = planSetting(state, name, value);
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  /** Here the version goes last: a part of the settings must not pass for all of them. */
  replace(settings: readonly Annotation[], version: SettingsVersion, over: string): Promise<void> {
    return this.#port.change(() => {
      const { stamp } = this.version();
      if (stamp === version.stamp) return;
      if (stamp !== over) throw changedMeanwhile();
      const known = new Map(this.all().map(({ name, value }) => [name, value]));
      const wanted = new Set(settings.map(({ name }) => name));
      const gone = [...known.keys()].filter((name) => !wanted.has(name)).map((name) => ({ name, value: null }));
      const changed = settings.filter(({ name, value }) => known.get(name)?.equals(value) !== true);
      const facts = [...gone, ...changed].map(
        ({ name, value }): FactOf<'SendingSet'> => ({ type: 'SendingSet', name, value }),
      );
      this.#port.record([...facts, versionSet(version)]);
    });
  }
}

export function settingsOf({ mailboxState }: PlanContext): readonly Annotation[] {
  return mailboxState.annotations({ mailboxId: ALL_MAILBOXES, folderId: WHOLE_MAILBOX, owner: SHARED });
}

/**
 * Nothing where it is so already. A log may end between two records. A new version without its change does no harm, so
 * it goes first. Problem('TooManySettings')
 */
export function planSetting(state: PlanContext, name: string, value: Buffer | null): readonly FactOf<'SendingSet'>[] {
  const { formatLevel, wallMs, tally } = state;
  const all = settingsOf(state);
  const known = all.filter((each) => each.name !== VERSION_SETTING);
  const before = known.find((each) => each.name === name);
  if (value === null ? before === undefined : before?.value.equals(value)) return [];
  if (before === undefined && known.length >= MAX_SENDING_SETTINGS) throw tooManySettings();
  const next = { version: versionAmong(all).version + 1, stamp: `${wallMs}/${tally.appliedLsn}` };
  const versions = formatLevel < neededLevel.organisation ? [] : [versionSet(next)];
  return [...versions, { type: 'SendingSet', name, value }];
}

function versionAmong(settings: readonly Annotation[]): SettingsVersion {
  const noted = settings.find(({ name }) => name === VERSION_SETTING);
  return noted === undefined ? { version: 0, stamp: '' } : (JSON.parse(noted.value.toString()) as SettingsVersion);
}

function versionSet({ version, stamp }: SettingsVersion): FactOf<'SendingSet'> {
  return { type: 'SendingSet', name: VERSION_SETTING, value: Buffer.from(JSON.stringify({ version, stamp })) };
}

function tooManySettings(): Problem {
  return new Problem(
    'TooManySettings',
    `Cannot store the setting: ${MAX_SENDING_SETTINGS} connectors, keys, certificates and held queues exist. Remove some first.`,
  );
}

function changedMeanwhile(): Problem {
  const message = "Cannot replace the organisation's settings: they have changed since they were read. Try again.";
  return temporaryProblem('SettingsChanged', message);
}
