/** The limits of the LDAP client. */
import { HOUR_MS, MIB, MINUTE_MS } from '../../base/units.ts';
export const ldapLimits = {
  connectTimeoutMs: 3_000,
  /** For one request, from its first byte to the last byte of its response. */
  responseTimeoutMs: 5_000,
  /** A server that did not respond is skipped for this long, so that other requests do not wait for it too. */
  pauseMs: 10_000,
  /** A server that sends more in one response is malfunctioning. */
  maxResponseBytes: 8 * MIB,
  /** Concurrent requests for the members of a group. */
  maxAtOnce: 20,
  /** The memberUid values in one search. */
  uidsAtOnce: 100,
  /** Entries per page (RFC 2696), below the default limits of Active Directory and OpenLDAP. */
  pageEntries: 200,
  /** The users of one group, including those of nested groups. */
  maxGroupPeople: 10_000,
  /** The entries read for one group, including nested groups and entries without an address. */
  maxGroupEntries: 20_000,
  /** Errors of entries that a host keeps for Test-ReplicationHealth, and for how long after they last occurred. */
  maxEntryFaults: 20,
  entryFaultMs: HOUR_MS,
  /** The directory is probed this often, even without lookups. */
  lookMs: 10_000,
  /** Mailboxes that are not bound to a directory user are looked up there this often. */
  bindEveryMs: 10 * MINUTE_MS,
  /** The recorded aliases of all mailboxes are compared with the directory this often. */
  reviewAliasesEveryMs: HOUR_MS,
  /** The pause between two imports of all profiles. It grows with the number of mailboxes. */
  profilePause: { leastMs: 20_000, perMailboxMs: 1_000, mostMs: HOUR_MS },
};
export type LdapLimits = typeof ldapLimits;
