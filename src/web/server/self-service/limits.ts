/** The bounds of the self-service page, in one place. */
import { KIB, MINUTE_MS } from '../../../base/units.ts';
export const selfServiceLimits = {
  /**
   * To the port, which also serves JMAP and DAV. After a failover every webmail tab reconnects at once, and none can
   * be authenticated before its storage group is active again. A whole office may share one address.
   */
  connections: { total: 60_000, unauthenticated: 20_000, unauthenticatedPerAddress: 10_000 },
  /** Per mailbox and front end. */
  requestsAtOnce: 8,
  /** Applies after the login. All rules of a user are saved in one request. */
  requestBytes: 512 * KIB,
  /** Senders that a user adds to a list at once. */
  pastedCharacters: 50_000,
  /** The newest deleted messages that are listed. */
  deletedItems: 1_000,
  /** For a user without a password, a login this recent replaces the password confirmation. */
  recentLoginMs: 10 * MINUTE_MS,
  /**
   * `max_age` for the provider. The usual one keeps single sign-on, and still obliges it to send `auth_time`. The fresh
   * one is not 0, which some providers treat as absent.
   */
  providerLoginAgeSeconds: { usual: 365 * 86_400, fresh: 60 },
  /** An HTTP client sends its password with each request. That counts as one login in this time. */
  httpLoginMs: MINUTE_MS,
  /** The HTTP clients whose last counted login is remembered. */
  httpClients: 40_000,
  /** Requests to the OpenID provider, how long its metadata is cached, and the logins that wait for it. */
  providerRequest: { timeoutMs: 8_000, maxResponseBytes: 512 * KIB },
  providerMetadataMs: 10 * MINUTE_MS,
  providerLogins: { maxConcurrentHashes: 8, maxFirstHashes: 8, maxWaitingHashes: 64, maxWaitingPerAddress: 16 },
  /** New passwords are hashed one after the other. */
  hashes: { maxConcurrentHashes: 1, maxFirstHashes: 1, maxWaitingHashes: 32, maxWaitingPerAddress: 1 },
};
