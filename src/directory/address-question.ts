/** Asks the active copies which of several addresses has a mailbox. */
import { isProblem } from '../base/problem.ts';
import { addressKeys } from '../mail/address.ts';
import type { CopyFinder } from './copy-finder.ts';
import { copyMethods, decodeBody, encodeBody, resolveAnswerSchema } from './copy-protocol.ts';
import { directoryLimits } from './limits.ts';

export interface FoundMailbox {
  readonly finder: CopyFinder;
  /** By which its copy finds it. */
  readonly address: string;
}

/**
 * The first of `names` that any storage group knows. `undecided`: none that answered knows one, and not all have
 * answered. `waitMs`: for a copy to become active; with 0 only those are asked that are.
 */
export async function askForMailbox(
  changing: readonly CopyFinder[],
  names: readonly string[],
  waitMs: number,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  const finders = [...changing];
  // A copy of the first release looks for nothing but what it is asked for: it is asked for every form of a name.
  const addresses = names.flatMap(addressKeys).slice(0, directoryLimits.maxAddressesPerQuestion);
  const answers = await Promise.all(finders.map((finder) => askOne(finder, addresses, waitMs)));
  for (const [index, address] of addresses.entries()) {
    const finder = finders[answers.findIndex((known) => known?.[index] === true)];
    if (finder !== undefined) return { finder, address };
  }
  return answers.includes(undefined) ? 'undecided' : 'unknown';
}

async function askOne(
  finder: CopyFinder,
  addresses: readonly string[],
  waitMs: number,
): Promise<readonly boolean[] | undefined> {
  const copy = waitMs === 0 ? finder.active() : await finder.whenActive(waitMs);
  if (copy === undefined) return undefined;
  try {
    const body = await copy.rpc.ask(copyMethods.resolve, encodeBody({ addresses }), directoryLimits.askTimeoutMs);
    return decodeBody(resolveAnswerSchema, body).known;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
