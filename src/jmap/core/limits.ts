/** The bounds of JMAP. */
import { KIB, MIB, MINUTE_MS, SECOND_MS } from '../../base/units.ts';

/** Announced in the session resource under these names (RFC 8620 2). Sizes are in bytes. */
export const coreLimits = {
  maxSizeUpload: 50_000_000,
  maxConcurrentUpload: 4,
  maxSizeRequest: 10_000_000,
  maxConcurrentRequests: 8,
  maxCallsInRequest: 32,
  maxObjectsInGet: 500,
  maxObjectsInSet: 500,
} as const;

export const jmapLimits = {
  /** Ids in the response to /changes, and by default to a /query that a later call refers to. They fit one /get. */
  pageIds: coreLimits.maxObjectsInGet,
  /** Ids in the response to any other /query, about 9 MB. Some clients never ask for a second page. */
  queryIds: 250_000,
  /** The messages that one Mailbox/markRead or Mailbox/markUnread changes. */
  markedMessages: 4_096,
  /** The invalid properties that one error names. */
  invalidProperties: 100,
  /** The JSON of all responses to one request. */
  responseBytes: 32 * MIB,
  /** The nesting and number of values in a request. They bound the time to parse it and the stack to serialise it. */
  jsonDepth: 300,
  jsonValues: 200_000,
  /** The values that the result references of one call may visit. */
  referenceSteps: 100_000,
  /** The accounts that one session resource lists. */
  accounts: 200,
  /** How long a front end reuses a user's list of accounts for `sessionState`. Rights are never cached. */
  accountListMs: 30 * SECOND_MS,
  /** The same for a user who has only event streams open. Each renewal asks every storage group. */
  idleAccountListMs: 5 * MINUTE_MS,
  /** The same while no storage group reports a change of sharing, and how long one such report is reused. */
  unchangedAccountListMs: 60 * MINUTE_MS,
  sharingVersionMs: 5 * SECOND_MS,
  cachedAccounts: 50_000,
  /** Uploads and downloads travel between a front end and a copy in chunks of this size. */
  chunkBytes: 512 * KIB,
  /** The memory of the blobs that a copy keeps open between two chunks, the least for each, and for how long. */
  openBlobBytes: 256 * MIB,
  openBlobOverheadBytes: 128 * KIB,
  openBlobMs: 30 * SECOND_MS,
  callTimeoutMs: 2 * MINUTE_MS,
  /** How long to wait for another storage group's list of accounts, which must not delay the user's own account. */
  listTimeoutMs: 3 * SECOND_MS,
  /** A copy answers a wait for new states within this time, which must be below `callTimeoutMs`. */
  stateWaitMs: 110 * SECOND_MS,
  /** It computes them after this time even without a change. */
  stateRenewalMs: 30 * MINUTE_MS,
  /** How long it keeps the states for a stream's next wait. */
  unusedWatchMs: 30 * SECOND_MS,
  /** The least time between two requests for one account's states for one event stream. */
  pushPauseMs: 100,
} as const;
