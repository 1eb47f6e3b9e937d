/**
 * Keys for logins in which no password is sent (access/scram.ts). They stand behind the password's hash, in the same
 * field: so they are the mailbox's like its password, and go with it wherever that goes.
 */
import * as v from 'valibot';
import { isProblem } from '../base/problem.ts';
import type { RpcHandler } from '../base/rpc.ts';
import type { MailStore } from '../store/mail-store.ts';
import { answeringFrom } from './committed-answers.ts';
import type { CopyFinder } from './copy-finder.ts';
import { copyMethods, decodeBody, encodeBody } from './copy-protocol.ts';
import { directoryLimits } from './limits.ts';

export interface Credential {
  /** The hash of the password. */
  readonly phc: string;
  /** Absent: he can log in by his password only. */
  readonly keys?: string | undefined;
}

export function splitCredential(text: string): Credential {
  const [phc = '', keys] = text.split(' ', 2);
  return { phc, keys };
}

export function joinCredential({ phc, keys }: Credential): string {
  return keys === undefined ? phc : `${phc} ${keys}`;
}

const credential = v.pipe(v.string(), v.maxLength(directoryLimits.maxCredentialCharacters));
const setKeysSchema = v.strictObject({ address: credential, phc: credential, keys: v.nullable(credential) });
const completeAnswerSchema = v.strictObject({ isComplete: v.boolean() });

type KeysStore = Pick<MailStore, 'settled' | 'mailboxes' | 'mailboxByAddress' | 'setCredential'>;

/** `activeStore` throws Problem('NotActive') while the copy serves nobody. */
export function loginKeysHandlers(activeStore: () => KeysStore): Readonly<Record<string, RpcHandler>> {
  const answer = answeringFrom(activeStore);
  return {
    [copyMethods.loginKeys]: answer((store) => ({
      isComplete: store.mailboxes().every(({ credential: text }) => text === null || text.includes(' ')),
    })),
    [copyMethods.setLoginKeys]: answer(async (store, body) => {
      const { address, phc, keys } = decodeBody(setKeysSchema, body);
      const mailbox = store.mailboxByAddress(address);
      // Another password since: these keys are of the one before.
      if (mailbox?.credential && splitCredential(mailbox.credential).phc === phc)
        await store.setCredential(mailbox.id, joinCredential({ phc, keys: keys ?? undefined }));
      return {};
    }),
  };
}

/** Whether everybody who has a password has them. False also while one copy cannot say it. */
export async function askWhetherKeysAreComplete(finders: readonly CopyFinder[]): Promise<boolean> {
  const answers = await Promise.all(
    finders.map(async (finder) => {
      const body = await finder.active()?.rpc.ask(copyMethods.loginKeys, encodeBody({}), directoryLimits.askTimeoutMs);
      return body !== undefined && decodeBody(completeAnswerSchema, body).isComplete;
    }),
  ).catch((error: unknown) => {
    if (isProblem(error)) return [false];
    throw error;
  });
  return answers.every(Boolean);
}
