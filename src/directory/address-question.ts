/** Asks the active copies which of several addresses has a mailbox. */
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { mailMethods } from '../copy-api/mail-methods.ts';
import { tryActive } from '../copy-api/try-active.ts';
import { addressKeys } from '../mail/address.ts';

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
  const answers = await Promise.all(
    finders.map((finder) => tryActive(finder, mailMethods.resolve, { addresses }, { waitMs })),
  );
  for (const [index, address] of addresses.entries()) {
    const finder = finders[answers.findIndex((answer) => answer?.known[index] === true)];
    if (finder !== undefined) return { finder, address };
  }
  return answers.includes(undefined) ? 'undecided' : 'unknown';
}
