/**
 * Keys for logins in which no password is sent (directory/login/scram.ts). They stand behind the password's hash, in
 * the same field: so they are the mailbox's like its password, and go with it wherever that goes.
 */
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { mailMethods } from '../copy-api/mail-methods.ts';
import { tryActive } from '../copy-api/try-active.ts';

export interface Credential {
  /** The hash of the password. */
  readonly phc: string;
  /** Absent: he can log in by his password only. */
  readonly keys?: string | undefined;
}

/** Stands in a credential that has keys, and in no other. */
export const BEFORE_KEYS = ' ';

export function splitCredential(text: string): Credential {
  const [phc = '', keys] = text.split(BEFORE_KEYS, 2);
  return { phc, keys };
}

export function joinCredential({ phc, keys }: Credential): string {
  return keys === undefined ? phc : `${phc}${BEFORE_KEYS}${keys}`;
}

/** Whether everybody who has a password has them. False also while one copy cannot say it. */
export async function askWhetherKeysAreComplete(finders: readonly CopyFinder[]): Promise<boolean> {
  const responses = await Promise.all(finders.map((finder) => tryActive(finder, mailMethods.loginKeys, undefined)));
  return responses.every((response) => response?.isComplete);
}
