/**
 * How the directory of people is reached. It stands beside the send connectors in every storage group: a password in it
 * is as well kept as the mail, and a host needs nothing but an active copy to learn it.
 */
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { type PeopleSettings, settingsMethods } from '../copy-api/settings-methods.ts';
import { tryActive } from '../copy-api/try-active.ts';

/** Null: there is no such directory. Undefined: no copy can say it now. */
export async function askForPeopleSettings(finders: readonly CopyFinder[]): Promise<PeopleSettings | null | undefined> {
  const answers = await Promise.all(finders.map(askOne));
  // A storage group that was just made has not got them yet, and speaks for no other.
  return answers.find((answer) => answer) ?? (answers.includes(undefined) ? undefined : null);
}

async function askOne(finder: CopyFinder): Promise<PeopleSettings | null | undefined> {
  // An earlier version knows of no directory but its own.
  const ofEarlier = { settings: null };
  return (await tryActive(finder, settingsMethods.peopleSettings, undefined, { ofEarlier }))?.settings;
}
