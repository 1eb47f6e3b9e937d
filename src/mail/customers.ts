/**
 * Decides which domains belong to different customers. An administrator who is bound to domains can log in as any of
 * their users by resetting a password, and can therefore read whatever those users can read in other domains.
 */
import { domainOf } from './transit/outgoing.ts';

/** By name: the administrators who are bound to domains, which are canonical. */
export type DomainAdministrators = Readonly<Record<string, { readonly domains: readonly string[] }>>;

/** Some administrator has the domain of one address, and not that of the other. */
export function areSeparated(administrators: DomainAdministrators, address: string, otherAddress: string): boolean {
  const [one, other] = [domainOf(address), domainOf(otherAddress)];
  if (one === other) return false;
  return Object.values(administrators).some(({ domains }) => domains.includes(one) !== domains.includes(other));
}

/** Whether an administrator is bound to the domain of this address. */
export function isCustomers(administrators: DomainAdministrators, address: string): boolean {
  const domain = domainOf(address);
  return Object.values(administrators).some(({ domains }) => domains.includes(domain));
}

/** For many domains at once: two domains get different keys exactly if their addresses are separated. */
export function customersByDomain(administrators: DomainAdministrators): (domain: string) => string {
  const keys = new Map<string, string>();
  for (const [index, { domains }] of Object.values(administrators).entries())
    for (const domain of new Set(domains)) keys.set(domain, `${keys.get(domain) ?? ''}${index},`);
  return (domain) => keys.get(domain) ?? '';
}
