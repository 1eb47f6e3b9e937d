/** Whether an address is somebody's business, who may be bound to some domains. */
import { domainOf } from './transit/outgoing.ts';

/** `domains`: canonical; undefined: all. The null sender is in none, and a subdomain is not in its parent. */
export function isInDomains(domains: readonly string[] | undefined, address: string): boolean {
  return domains === undefined || (address.includes('@') && domains.includes(domainOf(address)));
}
