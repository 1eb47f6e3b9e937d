/** What a storage group knows of the addresses outside itself. */
import { canonicalDomain } from '../address.ts';
import { areSeparated, type Customers } from '../customers.ts';
import { domainOf } from './outgoing/outgoing.ts';

export interface MailSite {
  /** The first is the main one. */
  readonly acceptedDomains: readonly string[];
  readonly tagSeparator?: string | undefined;
  /** Returns the current ones. Absent: there are none. */
  readonly customers?: (() => Customers) | undefined;
}

/** Whether mail from the mailbox `own` to `address` stays with us. */
export function isInSite(address: string, own: string, site: MailSite | undefined): boolean {
  const domain = domainOf(address);
  return domain === domainOf(own) || site?.acceptedDomains.some((each) => canonicalDomain(each) === domain) === true;
}

/** Whether that mail leaves the firm: for another site, or for another customer of this one. */
export function leavesFirm(address: string, own: string, site: MailSite | undefined): boolean {
  return !isInSite(address, own, site) || areSeparated(site?.customers?.() ?? {}, own, address);
}
