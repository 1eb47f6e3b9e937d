/**
 * The domains whose recipients are local. They are stored in the register, and every host's holdfast.yaml follows it.
 * If there are too many for the register, only the files have them, and a change goes to all hosts or to none.
 */

import { randomBytes } from 'node:crypto';
import { Problem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { MAX_ACCEPTED_DOMAINS_BYTES } from '../../cluster/limits.ts';
import { customersOf } from '../../cluster/register/configuration/customers.ts';
import { domainsFit, setDomains } from '../../cluster/register/configuration/description.ts';
import { withNewOwner } from '../../cluster/register/configuration/domain-ids.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { customerOfDomain } from '../../mail/customers.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { notifyHosts, spreadDescription, syncDescription } from '../cluster-nodes.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { descriptionMethods } from '../host-methods.ts';
import { relayDomains } from '../mailflow/relay-domains.ts';

export type DomainChange = RequestOf<typeof descriptionMethods.changeDomains>;

/**
 * The accepted domains in the register or, if it has none yet, the union of all hosts' lists, since their files may
 * differ. Undefined if the domains stay in the files, because there are too many.
 */
export async function describedDomains(context: AdminContext): Promise<readonly string[] | undefined> {
  const document = await context.register();
  if (document.acceptedDomains !== undefined) return document.acceptedDomains;
  const listed = [...context.acceptedDomains];
  for (const { host, reachable } of await context.hostReports())
    if (reachable) listed.push(...(await syncDescription(context, host)).acceptedDomains);
  const domains = [...new Map(listed.map((domain) => [canonicalDomain(domain), domain])).values()];
  return domainsFit(domains) ? domains : undefined;
}

/** A conversion after an upgrade. Returns false while a host cannot report its domains. */
export async function moveDomainsToRegister(context: AdminContext): Promise<boolean> {
  if ((await context.register()).acceptedDomains !== undefined) return true;
  if ((await context.hostReports()).some(({ reachable }) => !reachable)) return false;
  const domains = await describedDomains(context);
  await context.changeRegister((document) => domains && setDomains(document, document.acceptedDomains ?? domains));
  return true;
}

/** `described` is the result of describedDomains. Problem('DomainRefused' | 'HostsSilent' | 'NoQuorum') */
export async function changeDomains(
  context: AdminContext,
  described: readonly string[] | undefined,
  change: DomainChange,
): Promise<void> {
  const hosts = context.configuration.hosts.map(({ name }) => name);
  if (described === undefined) return await notifyHosts(context, hosts, descriptionMethods.changeDomains, change);
  let fault: string | undefined;
  const domain = canonicalDomain(change.domain);
  const identity = change.what === 'add' ? { id: randomBytes(6).toString('hex'), addedMs: Date.now() } : undefined;
  const isChanged = await context.changeRegister((document) => {
    const before = document.acceptedDomains ?? described;
    const domains = domainsAfter(before, change);
    fault = faultOf(domains) ?? (change.what === 'remove' ? boundAdministrator(document, domain) : undefined);
    const changed = fault === undefined ? setDomains(document, domains) : undefined;
    return changed && domains.length !== before.length ? withNewOwner(changed, domain, identity) : changed;
  });
  if (!isChanged && fault !== undefined) throw domainRefused(change.domain, change.what, fault);
  await spreadDescription(context);
}

function domainsAfter(acceptedDomains: readonly string[], { what, domain }: DomainChange): readonly string[] {
  const known = knownDomain({ acceptedDomains }, domain);
  if (what === 'remove') return acceptedDomains.filter((each) => each !== known);
  return known === undefined ? [...acceptedDomains, domain] : acceptedDomains;
}

/** Why the domain cannot be removed: this administrator would regain it if it were later added for another customer. */
export function boundAdministrator(
  { domainAdministrators = {} }: RegisterDocument,
  domain: string,
): string | undefined {
  const name = Object.keys(domainAdministrators).find((each) => domainAdministrators[each]?.domains?.includes(domain));
  const next = 'Remove that account, or change it with Set-ExchangeAdministrator -Domains';
  return name && `the administrator ${name} is bound to it. ${next}`;
}

function faultOf(domains: readonly string[]): string | undefined {
  if (domains.length === 0) return 'it is the last one. Add another one first';
  if (domainsFit(domains)) return undefined;
  return `the names of all domains would be more than ${MAX_ACCEPTED_DOMAINS_BYTES} bytes. Remove one first`;
}

/** The domain as the list spells it, whichever form is given. */
export function knownDomain(
  { acceptedDomains }: Pick<AdminContext, 'acceptedDomains'>,
  domain: string,
): string | undefined {
  return acceptedDomains.find((each) => canonicalDomain(each) === canonicalDomain(domain));
}

export function isIn(domain: string, address: string): boolean {
  return domainOf(address) === canonicalDomain(domain);
}

export function domainRefused(domain: string, verb: string, state: string): Problem {
  return new Problem('DomainRefused', `Cannot ${verb} ${domain}: ${state}.`);
}

export const domainColumns: readonly Column[] = [
  { name: 'DomainName', type: 'text', description: 'The domain.' },
  {
    name: 'DomainType',
    type: 'text',
    description: 'Authoritative: mail to unknown addresses is rejected. InternalRelay: it is relayed.',
  },
  {
    name: 'Default',
    type: 'boolean',
    description: 'Whether it is the default for logins and addresses without a domain.',
  },
  { name: 'Customer', type: 'text', description: "The customer that it belongs to; empty: it is the operator's." },
];

export async function domainRows(context: AdminContext): Promise<readonly Row[]> {
  const relayed = await relayDomains(context);
  const customers = customersOf(await context.register());
  return context.acceptedDomains.map((domain, index) => ({
    DomainName: domain,
    DomainType: relayed.includes(canonicalDomain(domain)) ? 'InternalRelay' : 'Authoritative',
    Default: index === 0 && context.caller.domains === undefined,
    Customer: customerOfDomain(customers, canonicalDomain(domain)) ?? null,
  }));
}
