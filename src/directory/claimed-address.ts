/**
 * A front end gives an address to a person's mailbox only while it has claimed it (store/recipients/address-claims.ts).
 */
import { claimMethods } from '../copy-api/claim-methods.ts';
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { tryActive } from '../copy-api/try-active.ts';
import type { FoundMailbox } from './locator.ts';

/** `undecided`: a recipient of another storage group has or wants the address, or a copy does not answer. */
export async function whileClaimed<T>(
  finders: readonly CopyFinder[],
  { finder, address }: FoundMailbox,
  write: () => Promise<T>,
): Promise<T | 'undecided'> {
  if (finders.length === 1) return await write();
  const claim = { addresses: [address], storageGroup: finder.storageGroup };
  const responses = await Promise.all(
    finders.map((each) => tryActive(each, claimMethods.claim, claim, { ofEarlier: [] })),
  );
  try {
    const isFree = responses.every((uses, index) =>
      uses?.every(({ state }) => state === 'left' || (state === 'taken' && finders[index] === finder)),
    );
    return isFree ? await write() : 'undecided';
  } finally {
    const holders = finders.filter((_finder, index) => responses[index] !== undefined);
    await Promise.all(holders.map((each) => tryActive(each, claimMethods.release, claim)));
  }
}
