/**
 * How the directory of people is reached. It stands beside the send connectors in every storage group: a password in it
 * is as well kept as the mail, and a host needs nothing but an active copy to learn it.
 */
import * as v from 'valibot';
import { isProblem } from '../base/problem.ts';
import type { RpcHandler } from '../base/rpc.ts';
import type { MailStore } from '../store/mail-store.ts';
import { answeringFrom } from './committed-answers.ts';
import type { CopyFinder } from './copy-finder.ts';
import { copyMethods, decodeBody, encodeBody } from './copy-protocol.ts';
import { directoryLimits } from './limits.ts';

/** Of the setting in the outbox. */
export const PEOPLE_SETTING = 'people';

const word = v.pipe(v.string(), v.maxLength(directoryLimits.maxDirectoryWordCharacters));

const peopleSettingsSchema = v.strictObject({
  /** ldaps://name:port or ldap://name:port, in the order in which they are asked. */
  servers: v.pipe(v.array(word), v.minLength(1), v.maxLength(directoryLimits.maxDirectoryServers)),
  /** Below it everybody is looked for. */
  baseDn: word,
  /** Who looks; null: nobody in particular. */
  user: v.nullable(word),
  password: v.nullable(v.pipe(v.string(), v.maxLength(directoryLimits.maxCredentialCharacters))),
  /** What people and groups must match besides; null: nothing. */
  filter: v.nullable(word),
  requiresTls: v.boolean(),
  /** PEM; null: those that browsers know. */
  authority: v.nullable(v.pipe(v.string(), v.maxLength(directoryLimits.maxAuthorityCharacters))),
});
export type PeopleSettings = v.InferOutput<typeof peopleSettingsSchema>;

const peopleAnswerSchema = v.strictObject({ settings: v.nullable(peopleSettingsSchema) });

type SettingsStore = Pick<MailStore, 'settled' | 'outbox'>;

/** `activeStore` throws Problem('NotActive') while the copy serves nobody. */
export function peopleSettingsHandlers(activeStore: () => SettingsStore): Readonly<Record<string, RpcHandler>> {
  const answer = answeringFrom(activeStore);
  return {
    [copyMethods.peopleSettings]: answer(({ outbox }) => {
      const found = outbox.settings().find(({ name }) => name === PEOPLE_SETTING);
      return { settings: found === undefined ? null : JSON.parse(found.value.toString('utf8')) };
    }),
    [copyMethods.setPeopleSettings]: answer(async ({ outbox }, body) => {
      const { settings } = decodeBody(peopleAnswerSchema, body);
      await outbox.set(PEOPLE_SETTING, settings && Buffer.from(JSON.stringify(settings)));
      return {};
    }),
  };
}

/** Null: there is no such directory. Undefined: no copy can say it now. */
export async function askForPeopleSettings(finders: readonly CopyFinder[]): Promise<PeopleSettings | null | undefined> {
  const answers = await Promise.all(finders.map(askOne));
  // A storage group that was just made has not got them yet, and speaks for no other.
  return answers.find((answer) => answer) ?? (answers.includes(undefined) ? undefined : null);
}

async function askOne(finder: CopyFinder): Promise<PeopleSettings | null | undefined> {
  const copy = finder.active();
  if (copy === undefined) return undefined;
  try {
    const body = await copy.rpc.ask(copyMethods.peopleSettings, encodeBody({}), directoryLimits.askTimeoutMs);
    return decodeBody(peopleAnswerSchema, body).settings;
  } catch (error) {
    // An earlier version knows of no directory but its own.
    if (isProblem(error, 'UnknownMethod')) return null;
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
