/** The limits of the LDAP client. */
import { HOUR_MS, MIB, MINUTE_MS } from '../../base/units.ts';
export const ldapLimits = {
  connectTimeoutMs: 3_000,
  /** One question, from its first byte to the last one of its answer. */
  responseTimeoutMs: 5_000,
  /** A server that did not answer is left alone for so long: nobody else waits for it. */
  pauseMs: 10_000,
  /** A server that sends more in one response is malfunctioning. */
  maxResponseBytes: 8 * MIB,
  /** Questions on the way at the same time, for the members of a group. */
  maxAtOnce: 20,
  /** Names of memberUid in one question. */
  uidsAtOnce: 100,
  /** Entries of one page (RFC 2696): below what Active Directory and OpenLDAP allow unless they are told otherwise. */
  pageEntries: 200,
  /** People of one group, those of groups in it included. */
  maxGroupPeople: 10_000,
  /** What is read for them: groups in it too, and entries without an address. */
  maxGroupEntries: 20_000,
  /** Errors of entries that a host keeps for Test-ReplicationHealth, and for how long after they were last met. */
  maxEntryFaults: 20,
  entryFaultMs: HOUR_MS,
  /** Whether the directory answers is looked at this often, also when nobody asks. */
  lookMs: 10_000,
  /** Mailboxes that are bound to nobody in the directory are looked for there this often. */
  bindEveryMs: 10 * MINUTE_MS,
  /** The recorded aliases of all mailboxes are compared with the directory this often. */
  reviewAliasesEveryMs: HOUR_MS,
};
export type LdapLimits = typeof ldapLimits;
