/** How commands keep a domain's earlier data from its next owner (cluster/register/configuration/domain-ids.ts). */

import { Problem } from '../../base/problem.ts';
import { customersOf } from '../../cluster/register/configuration/customers.ts';
import { identityOfDomain } from '../../cluster/register/configuration/domain-ids.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { areSeparated } from '../../mail/customers.ts';
import type { AddedTimes } from '../../mail/domains.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import type { AdminContext } from '../context.ts';

/** For the request that removes a mailbox. Empty while all domains are original. */
export async function currentDomainIds(
  context: AdminContext,
): Promise<{ readonly domainIds?: Record<string, string> }> {
  const ids = Object.entries((await context.register()).domainIds ?? {}).map(([domain, { id }]) => [domain, id]);
  return ids.length === 0 ? {} : { domainIds: Object.fromEntries(ids) };
}

interface Removed {
  readonly address: string;
  readonly domainIds?: Readonly<Record<string, string>> | undefined;
}

/** Whether the domain of one of a removed mailbox's addresses has had the same owner since the removal. */
export function isOfPresentOwner(document: RegisterDocument, removed: Removed, address = removed.address): boolean {
  const domain = domainOf(address);
  return identityOfDomain(document, domain).id === (member(removed.domainIds ?? {}, domain) ?? '');
}

/** Only an explicit address may give a mailbox to a domain's next owner. Problem('DomainChangedOwner') */
export function mustBeOfPresentOwner(document: RegisterDocument, removed: Removed): void {
  if (isOfPresentOwner(document, removed)) return;
  throw new Problem(
    'DomainChangedOwner',
    `Cannot restore ${removed.address}: its domain has been removed since, and may be another customer's now. Give -User with its new address.`,
  );
}

/** The domains as audit entries name them: each with its id, unless that is the original one. */
export function domainsWithIds(document: RegisterDocument, domains: readonly string[]): readonly string[] {
  return domains.map((domain) => [domain, identityOfDomain(document, domain).id].filter(Boolean).join('#'));
}

/** For a request about queued or tracked mail, which has a time and no domain id. Empty if all are original. */
export function addedTimes(document: RegisterDocument, domains: readonly string[]): { readonly addedMs?: AddedTimes } {
  const times = domains.map((domain) => [domain, identityOfDomain(document, domain).addedMs] as const);
  return times.some(([, ms]) => ms > 0) ? { addedMs: Object.fromEntries(times) } : {};
}

/** Called after a rename. What the former customer has set up for the mailbox is hidden from the new one. */
export async function warnOfNewCustomer(context: AdminContext, before: string, after: string): Promise<void> {
  if (!areSeparated(customersOf(await context.register()), before, after)) return;
  context.reportProgress(
    `Warning: ${after} now belongs to another customer, but keeps its aliases, passwords, permissions, forwarding and groups. Its new administrator cannot see those in other domains: check them with Get-MailboxAccess and Get-DistributionGroup -Member`,
  );
}
