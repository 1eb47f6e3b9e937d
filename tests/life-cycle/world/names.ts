/** The names in the world. There are few addresses, so that they soon change hands. */
import { GROUP } from '../../../src/admin/testing/fake-cluster.ts';

export const SECOND = 'Second';
export const STORAGE_GROUPS: readonly string[] = [GROUP, SECOND];

/** Each customer has one domain, and an administrator who is bound to it. */
export const CUSTOMERS: readonly string[] = ['a.test', 'b.test'];
export const ADMINISTRATORS = Object.fromEntries(CUSTOMERS.map((domain) => [domain, { domains: [domain] }]));
export const OPERATOR = 'operator';
/** A Recipient Administrator who is bound to no domain. */
export const HELP_DESK = 'help desk';

export const ADDRESSES: readonly string[] = [
  ...['anna', 'bo', 'cy', 'dora', 'info', 'team'].map((name) => `${name}@a.test`),
  ...['anna', 'eva', 'info'].map((name) => `${name}@b.test`),
];

/** An external address whose server accepts everything. */
export const FRIEND = 'friend@near.test';
/** An external address whose server defers everything, until a step lets it answer. */
export const PARTNER = 'partner@far.test';
/** The sender of incoming mail. */
export const STRANGER = 'stranger@outside.test';
/** The spam filter quarantines this sender's mail. */
export const SPAMMER = 'spammer@outside.test';
/** A sender for block lists. */
export const PEST = 'pest@outside.test';
/** The spam filter marks this sender's mail for Junk. It comes from an IP address that allow lists can name. */
export const [BULK, BULK_CLIENT] = ['news@bulk.test', '203.0.113.9'];
export const CUSTOMER_OF_DOMAIN = Object.fromEntries(CUSTOMERS.map((domain) => [domain, domain]));
