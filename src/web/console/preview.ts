/** What the administrator is shown before a change, and whether it is still true at the moment of the change. */
import type { Row } from '../../admin/command.ts';
import { Refusal } from '../parts/request.ts';
import type { Given } from './command-line.ts';
import { textOf } from './labels.ts';
import type { Server } from './server.ts';
import { changesBetween, type Settings, type SettingsSource, settingsIn, settingsSources } from './settings.ts';
import type { Task } from './task.ts';

export interface Preview {
  readonly whatIf: string;
  /** The current settings of the object that a Set- command changes. */
  readonly settings?: Settings;
  /** Why the settings cannot be read. This does not block the command, which may be the one that repairs them. */
  readonly unread?: string;
}

export async function previewOf(server: Server, command: string, given: Given): Promise<Preview> {
  const { whatIf = '' } = await server.run(command, { ...given, WhatIf: true });
  const source = settingsSources[command];
  if (source === undefined) return { whatIf };
  try {
    const { rows } = await server.run(source.command, chosenIn(given, source));
    return { whatIf, settings: settingsIn(rows, source) };
  } catch (error) {
    if (!(error instanceof Refusal) || error.status === 401) throw error;
    return { whatIf, unread: error.message };
  }
}

/**
 * Undefined if the preview still holds. Otherwise the changed settings, which may be none if something else has
 * changed.
 */
export function changesSincePreview(told: Preview, now: Preview): readonly string[] | undefined {
  const changes = told.settings && now.settings ? changesBetween(told.settings, now.settings) : [];
  const isGone = told.settings !== undefined && now.settings === undefined;
  return changes.length > 0 || isGone || now.whatIf !== told.whatIf ? changes : undefined;
}

interface Cautions {
  readonly lines: readonly string[];
  /** The object as it is now, if someone else has changed an edited setting. */
  readonly changed?: Row;
}

/**
 * What the administrator must see before a task runs: the consequence of a command that takes -Force, and each edited
 * setting that someone else has changed since the page was loaded.
 */
export async function cautionsAbout(server: Server, task: Task, given: Given, hasForce: boolean): Promise<Cautions> {
  const { command, current, fields = [] } = task;
  const consequence = hasForce ? [`${(await server.run(command, { ...given, WhatIf: true })).whatIf}.`] : [];
  const source = settingsSources[command];
  if (current === undefined || source === undefined) return { lines: consequence };
  const { rows } = await server.run(source.command, chosenIn(given, source));
  const now = rows.find((row) => source.key === undefined || row[source.key] === current[source.key]) ?? {};
  const edited = fields.filter(({ name }) => Object.hasOwn(given, name));
  const changes = edited.flatMap(({ name, column = name }) => {
    const one = { command, columns: [column] };
    const isList = [current[column], now[column]].some(Array.isArray);
    const next = isList
      ? 'The field now has both changes. Check it, and confirm.'
      : 'Confirm to overwrite that change.';
    return changesBetween(settingsIn([current], one), settingsIn([now], one)).map((change) => `${change} ${next}`);
  });
  return { lines: [...consequence, ...changes], ...(changes.length > 0 && { changed: now }) };
}

/**
 * A page can stay open for days, and its address may be another recipient's by then. The command itself names the
 * address and not the GUID, so that its line in the dialog and in the audit log can be read.
 */
export async function whyStale(server: Server, { recipient }: Pick<Task, 'recipient'>): Promise<string | undefined> {
  if (recipient === undefined) return undefined;
  const { Identity: address, Guid: guid } = recipient.row;
  const { rows } = await server.run(recipient.command, { Identity: address });
  if (rows[0]?.['Guid'] === guid) return undefined;
  return `Nothing was changed: ${textOf(address)} has a new owner since this page was loaded. Reload the page.`;
}

function chosenIn(given: Given, { chosenBy }: SettingsSource): Given {
  return Object.fromEntries(Object.entries(given).filter(([name]) => chosenBy?.includes(name)));
}
