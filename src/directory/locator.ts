/**
 * Finds the storage group of an address. Each front end follows the groups' address lists
 * (copy-api/client/mailbox-list.ts). A listed address is looked up only in its own group, so a group that hangs delays
 * no other's mail.
 *
 * A partitioned channel just falls silent, so the lists are confirmed by a shared request before a permanent refusal.
 */
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { tryActive } from '../copy-api/client/try-active.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { mailMethods } from '../copy-api/mailflow/mail-methods.ts';
import { addressKeys } from '../mail/address.ts';

export interface FoundMailbox {
  readonly finder: CopyFinder;
  /** The form of the address under which the copy finds the mailbox. */
  readonly address: string;
}

/** Uses the lists alone. Between the two steps of a move, it returns the storage group that the mailbox has left. */
export function listedMailbox(finders: readonly CopyFinder[], name: string): FoundMailbox | undefined {
  for (const finder of finders) {
    const address = finder.addresses.find(name);
    if (address !== undefined) return { finder, address };
  }
  for (const finder of finders) {
    const address = finder.addresses.findDeparted(name);
    if (address !== undefined) return { finder, address };
  }
  return undefined;
}

/** The storage groups whose lists have one of the names. */
export function listing(finders: readonly CopyFinder[], names: readonly string[]): readonly CopyFinder[] {
  return finders.filter(({ addresses }) => names.some((name) => addresses.find(name) !== undefined));
}

/**
 * Calls `ask` for the storage groups that may have one of the names, in rounds, until a response `isFound`. Groups that
 * list a name come first, and within each kind those with an active copy.
 */
export async function queryCandidates<T>(
  finders: readonly CopyFinder[],
  names: readonly string[],
  ask: (finder: CopyFinder) => Promise<T>,
  isFound: (response: T) => boolean,
): Promise<readonly T[]> {
  const listed = listing(finders, names);
  const rankOf = (finder: CopyFinder): number => (listed.includes(finder) ? 0 : 2) + (finder.active() ? 0 : 1);
  const askUnlessLacking = async (finder: CopyFinder): Promise<T[]> =>
    !listed.includes(finder) && (await finder.addresses.lacks(names)) ? [] : [await ask(finder)];
  const responses: T[] = [];
  for (const [, some] of [...Map.groupBy(finders, rankOf)].sort(([one], [other]) => one - other)) {
    responses.push(...(await Promise.all(some.map(askUnlessLacking))).flat());
    if (responses.some(isFound)) break;
  }
  return responses;
}

/**
 * Finds the first of `names` that a storage group has now. `undecided`: none was found, and some group did not respond.
 * `waitMs` is how long to wait for an active copy; with 0, groups without one count as not responding.
 */
export async function askForMailbox(
  finders: readonly CopyFinder[],
  names: readonly string[],
  waitMs: number,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  // The request has every form of each name, so that the response shows the form under which the copy finds it.
  const addresses = names.flatMap(addressKeys).slice(0, directoryLimits.maxAddressesPerRequest);
  const ask = async (finder: CopyFinder) => {
    return { finder, known: (await tryActive(finder, mailMethods.resolve, { addresses }, { waitMs }))?.known };
  };
  const responses = await queryCandidates(finders, names, ask, ({ known }) => known?.[0] === true);
  for (const [index, address] of addresses.entries()) {
    const finder = responses.find(({ known }) => known?.[index] === true)?.finder;
    if (finder !== undefined) return { finder, address };
  }
  return responses.some(({ known }) => known === undefined) ? 'undecided' : 'unknown';
}
