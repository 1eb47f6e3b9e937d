/**
 * From an address to its storage group. The storage groups are the truth, and each front end keeps their lists current
 * by their changes (copy-api/mailbox-list.ts). So the map needs no home, and whoever is on it is asked for in his own
 * storage group alone: one that hangs or is away holds up only what may be its own.
 *
 * That a name is on no list is not enough to refuse it for good: a cut channel only falls silent. So the lists are
 * confirmed first, by one question that all who wait share.
 */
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

/** By the lists alone. Between the two steps of a move, it is the storage group that the mailbox has left. */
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

/** Those whose lists have one of the names. */
export function listing(finders: readonly CopyFinder[], names: readonly string[]): readonly CopyFinder[] {
  return finders.filter(({ addresses }) => names.some((name) => addresses.find(name) !== undefined));
}

/**
 * What `ask` says in the storage groups that may have one of the names, until it has found something: first in those
 * that list one, and first in those that somebody serves.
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
 * The first of `names` that a storage group knows now. `undecided`: none that answered knows one, and not all have
 * answered. `waitMs`: for a copy to become active; with 0 only those are asked that are.
 */
export async function askForMailbox(
  finders: readonly CopyFinder[],
  names: readonly string[],
  waitMs: number,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  // A copy of the first release looks for nothing but what it is asked for: it is asked for every form of a name.
  const addresses = names.flatMap(addressKeys).slice(0, directoryLimits.maxAddressesPerQuestion);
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
