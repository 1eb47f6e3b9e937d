/**
 * A read as a client's is done, to see whether it can be: through this front end's channel to the active copy, in its
 * database, and behind its commit point and its lease. It asks for a mailbox that is not there, which every version of
 * a copy answers, and which leaves nothing in any log.
 */
import { isProblem } from '../base/problem.ts';
import { call } from '../base/wire/method.ts';
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { mailMethods } from '../copy-api/mail-methods.ts';

/** RFC 2606 keeps the domain free. */
const QUESTION = { address: 'probe@holdfast.invalid' };

/** Why it cannot be read within `limitMs`; null: it was. */
export async function probeRead(finder: CopyFinder | undefined, limitMs: number): Promise<string | null> {
  if (finder === undefined) return 'it does not know the storage group yet';
  const active = await finder.whenActive(limitMs / 2);
  if (active === undefined) return 'it does not find the active copy';
  try {
    await call(active.rpc, mailMethods.credential, QUESTION, limitMs);
    return null;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return `the copy on ${active.host} does not answer its read`;
  }
}
