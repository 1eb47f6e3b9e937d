/**
 * Keeps each mailbox's record of its aliases in the user directory current
 * (store/recipients/accounts/directory-aliases.ts). Copies and commands cannot query the directory, and read that
 * record. Delivery and the right to send never depend on it: the hubs ask the directory itself (alias-owners.ts).
 */

import { tryActive } from '../../copy-api/client/try-active.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { canonicalAddress, canonicalDomain, parseAddress } from '../../mail/address.ts';
import type { KnownGroups } from '../known-groups.ts';
import { type FoundMailbox, listedMailbox } from '../locator.ts';
import type { DirectoryUser } from './user-directory.ts';

interface AliasParts extends Pick<KnownGroups, 'finders'> {
  readonly acceptedDomains: readonly string[];
}

/** The user's addresses in the accepted domains. */
export function addressesHere({ acceptedDomains }: AliasParts, { addresses }: DirectoryUser): readonly string[] {
  const ours = new Set(acceptedDomains.map(canonicalDomain));
  return addresses.filter((address) => ours.has(canonicalDomain(parseAddress(address)?.domain ?? '')));
}

/** Undefined if the record is unknown or needs no change. */
export function changedAliases(
  parts: AliasParts,
  person: DirectoryUser,
  recorded: readonly string[] | undefined,
): readonly string[] | undefined {
  if (recorded === undefined) return undefined;
  // An address that a mailbox has itself takes precedence.
  const free = addressesHere(parts, person).filter((address) => listedMailbox(parts.finders, address) === undefined);
  const aliases = free.map(canonicalAddress).sort();
  return aliases.join() === recorded.join() ? undefined : aliases;
}

/** All storage groups are told, since any may have an alias's previous owner. One that misses it is corrected later. */
export async function recordAliases(
  finders: readonly FoundMailbox['finder'][],
  { finder, address }: FoundMailbox,
  aliases: readonly string[],
): Promise<void> {
  const send = (to: typeof finder) =>
    tryActive(to, mailMethods.setDirectoryAliases, { address: to === finder ? address : null, aliases });
  // An unrelated storage group that hangs must not delay this user's mail.
  for (const other of aliases.length === 0 ? [] : finders) if (other !== finder) void send(other);
  await send(finder);
}
