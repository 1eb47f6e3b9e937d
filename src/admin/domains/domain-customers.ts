/** Sets and reports the customer of a domain (cluster/register/configuration/customers.ts). */

import { abbreviatedList } from '../../base/problem.ts';
import { customersOf, setCustomer } from '../../cluster/register/configuration/customers.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { customerOfDomain } from '../../mail/customers.ts';
import type { AdminContext } from '../context.ts';
import { refuseQuarantineDomain } from '../hosting/quarantine-mailboxes.ts';
import { boundAdministrator, domainRefused, knownDomain } from './accepted-domains.ts';
import { checkCustomers } from './journal-domains.ts';

const NAMED_DOMAINS = 5;

/** `given` is a customer's name, or `none`. Problem('DomainRefused' | 'QuarantineInUse' | 'JournalInUse' | …) */
export async function changeCustomer(context: AdminContext, written: string, given: string): Promise<void> {
  const [domain, name] = [canonicalDomain(written), given.toLowerCase() === 'none' ? undefined : given];
  const before = await context.register();
  if (name !== undefined) await refuseQuarantineDomain(context, [domain]);
  await checkCustomers(context, customersOf(setCustomer(before, domain, name) ?? before));
  let fault: string | undefined;
  await context.changeRegister((document) => {
    const { acceptedDomains = context.acceptedDomains } = document;
    fault = name === undefined ? boundAdministrator(document, domain) : undefined;
    if (knownDomain({ acceptedDomains }, domain) === undefined) fault = 'it has just been removed';
    return fault === undefined ? setCustomer(document, domain, name) : undefined;
  });
  if (fault !== undefined) throw domainRefused(written, 'change the customer of', fault);
  const customers = customersOf(await context.register());
  const others = context.acceptedDomains.filter(
    (each) =>
      each !== written && customerOfDomain(customers, canonicalDomain(each)) === customerOfDomain(customers, domain),
  );
  if (others.length > 0)
    context.reportProgress(
      `${written} now shares its address list, rooms and shared folders with ${abbreviatedList(others, NAMED_DOMAINS)}`,
    );
}

/** Called after an administrator was bound to `domains`, which are canonical. */
export function reportSeveralCustomers(context: AdminContext, document: RegisterDocument, domains: readonly string[]) {
  const customers = customersOf(document);
  const names = [...new Set(domains.flatMap((domain) => customerOfDomain(customers, domain) ?? []))];
  if (names.length < 2 || document.domainCustomers === undefined) return;
  context.reportProgress(
    `These domains belong to several customers, which stay apart: ${abbreviatedList(names, NAMED_DOMAINS)}. Set-AcceptedDomain -Customer joins them`,
  );
}
