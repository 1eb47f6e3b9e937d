/** The questions to an active copy about how mailboxes are called, and about those that were removed. */

import { Problem } from '../../base/problem.ts';
import type { ChangeParts } from '../../copy-api/mailbox-change.ts';
import { peopleMethods } from '../../copy-api/people-methods.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { domainOf } from '../../mail/transit/outgoing.ts';
import type { AdminContext } from '../context.ts';
import { askEach } from '../each-storage-group.ts';
import { roomFor } from '../hosting/domain-use.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import type { AddressChange } from './email-addresses.ts';
import { addressesOf, type FoundMailbox, type ListedMailbox, mayLogIn } from './mailboxes.ts';
import { addressTaken, refuseCached } from './silent-addresses.ts';

export interface MailboxChange extends AddressChange {
  readonly displayName?: string;
}

/** Checks what the mailbox's own copy cannot, and changes nothing. Problem('AddressTaken' | 'DomainNotAccepted' | …) */
export async function namesPart(
  context: AdminContext,
  { group, mailbox }: FoundMailbox,
  change: MailboxChange,
): Promise<ChangeParts['names']> {
  const { address, others = [], added = [] } = change;
  const known = new Set(addressesOf(mailbox));
  const wanted = [...(address === undefined ? [] : [address]), ...others, ...added].filter((each) => !known.has(each));
  await checkAddresses(context, group, wanted);
  const within = address === undefined ? {} : await roomFor(context, group, address);
  return { address: mailbox.address, change, ...within };
}

/** What is left out stays; `to` null takes it back. */
export interface Forwarding {
  readonly to?: string | null;
  readonly keepsCopy?: boolean;
  /** `to`, when it is of another storage group. */
  readonly elsewhere?: readonly string[];
}

/** Problem('RecipientNotFound' | 'MailLoop' | 'NotForwarded') */
export async function forwardMail(
  context: AdminContext,
  { group, mailbox }: FoundMailbox,
  forwarding: Forwarding,
): Promise<void> {
  await context.askActiveCopy(group.name, peopleMethods.forwardMailbox, { address: mailbox.address, ...forwarding });
}

/**
 * Of new addresses of a mailbox in `group`, whose own copy looks itself.
 * Problem('AddressTaken' | 'AddressUnsure' | 'DomainNotAccepted')
 */
export async function checkAddresses(
  context: AdminContext,
  group: StorageGroup,
  addresses: readonly string[],
): Promise<void> {
  for (const address of addresses) refuseForeignDomain(address, context.acceptedDomains);
  const others = storageGroupsOf(await context.register()).filter(({ name }) => name !== group.name);
  const { answers, silent } = await askEach(others, async (other) => {
    for (const address of addresses)
      if ((await mayLogIn(context, other, address)) !== undefined) return addressTaken(address, other);
    return undefined;
  });
  const taken = answers.find((problem) => problem !== undefined);
  if (taken !== undefined) throw taken;
  for (const each of silent) await refuseCached(context, each, addresses);
}

/** Mail for it would never be routed here. */
function refuseForeignDomain(address: string, accepted: readonly string[]): void {
  const domain = domainOf(address);
  if (accepted.some((each) => canonicalDomain(each) === domain)) return;
  throw new Problem(
    'DomainNotAccepted',
    `Cannot use ${address}: ${domain} is not an accepted domain. Accepted: ${accepted.join(', ')}.`,
  );
}

export interface FoundRemoved {
  readonly group: StorageGroup;
  readonly mailbox: ListedMailbox & { readonly removedMs: number };
}

export async function removedMailboxesIn(
  context: AdminContext,
  groups: readonly StorageGroup[],
): Promise<readonly FoundRemoved[]> {
  const lists = await Promise.all(
    groups.map(async (group) => {
      const answer = await context.askActiveCopy(group.name, peopleMethods.removedMailboxes, undefined);
      return answer.map((mailbox) => ({ group, mailbox }));
    }),
  );
  return lists.flat();
}
