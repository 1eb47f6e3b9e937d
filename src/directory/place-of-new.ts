/** Where the mailbox of a person of the directory is made. All front ends must come to the same storage group. */
import { sha256 } from '../base/checksum.ts';
import { isProblem } from '../base/problem.ts';
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { canonicalAddress } from '../mail/address.ts';
import type { KnownGroups } from './known-groups.ts';
import { askForMailbox, type FoundMailbox } from './locator.ts';

/** `isMade`: somebody else has made it meanwhile. The host logs why it cannot choose. */
export async function placeOfNew(
  { finders, place }: KnownGroups,
  address: string,
): Promise<{ readonly mailbox: FoundMailbox; readonly isMade: boolean } | 'undecided'> {
  let chosen: string | null;
  try {
    chosen = (await place?.(address)) ?? null;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return 'undecided';
  }
  const finder = chosen === null ? byAddress(finders, address) : finders.find((each) => each.storageGroup === chosen);
  // The choice may have taken as long as a failover, in which an earlier claim for the address was forgotten.
  const found = chosen === null ? 'unknown' : await askForMailbox(finders, [address], 0);
  if (typeof found === 'object') return { mailbox: found, isMade: true };
  return finder === undefined || found === 'undecided' ? 'undecided' : { mailbox: { finder, address }, isMade: false };
}

function byAddress(finders: readonly CopyFinder[], address: string): CopyFinder | undefined {
  const sorted = finders.toSorted((left, right) => (left.storageGroup < right.storageGroup ? -1 : 1));
  return sorted[sha256(Buffer.from(canonicalAddress(address))).readUInt32BE() % Math.max(1, sorted.length)];
}
