/** What somebody is told before he says "Do it", and whether it still holds when he does. */
import type { Given } from './command-line.ts';
import { Refusal, type Server } from './server.ts';
import { changesBetween, type Settings, settingsIn, settingsSources } from './settings.ts';

export interface Preview {
  readonly whatIf: string;
  /** Of the thing that a Set- command changes. */
  readonly settings?: Settings;
  /** Why they cannot be read. That holds nobody up: the command may be the one that mends it. */
  readonly unread?: string;
}

export async function previewOf(server: Server, command: string, given: Given): Promise<Preview> {
  const { whatIf = '' } = await server.run(command, { ...given, WhatIf: true });
  const source = settingsSources[command];
  if (source === undefined) return { whatIf };
  const chosen = Object.entries(given).filter(([name]) => source.chosenBy?.includes(name));
  try {
    const { rows } = await server.run(source.command, Object.fromEntries(chosen));
    return { whatIf, settings: settingsIn(rows, source) };
  } catch (error) {
    if (!(error instanceof Refusal) || error.status === 401) throw error;
    return { whatIf, unread: error.message };
  }
}

/** Undefined when all is as it was told; otherwise the settings that have changed, if it is they. */
export function newsSince(told: Preview, now: Preview): readonly string[] | undefined {
  const changes = told.settings && now.settings ? changesBetween(told.settings, now.settings) : [];
  const isGone = told.settings !== undefined && now.settings === undefined;
  return changes.length > 0 || isGone || now.whatIf !== told.whatIf ? changes : undefined;
}
