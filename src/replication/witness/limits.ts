/** Every bound of witness logs. Timeouts between hosts follow the takeover time (cluster/decisions/witness-log.ts). */
import { GIB, KIB, MIB, MINUTE_MS } from '../../base/units.ts';

export const keeperLimits = {
  /** All logs of one keeper together. They also take at most half of the space that the disk has without them. */
  totalBytes: 10 * GIB,
  /** The space that the logs leave free, because the host's vote is on the same disk. */
  marginBytes: 256 * MIB,
  /** How long a reading of the free space is used. */
  freeSpaceAgeMs: 1_000,
  /** A log is deleted when the register has not named it, and no copy has used it, for this long. */
  unnamedMs: MINUTE_MS,
  /** The size of a log's files. */
  fileBytes: MIB,
  /** The logs that share one writing thread. */
  logsPerThread: 8,
  /** The requests for one log that may wait while the disk hangs. */
  waitingRequests: 16,
  /** A response to a read has entries up to this size, and at least one. */
  readBytes: 2 * MIB,
};

export type KeeperLimits = typeof keeperLimits;

export const witnessLimits = {
  /** The records of one entry, unless a single record is larger. Three such entries fill a file of the keeper. */
  batchBytes: 320 * KIB,
  /** An active copy writes to a log again only if the keeper has this much room. */
  leastRoomBytes: 4 * MIB,
  /** How many request timeouts a commit or an activation waits for a new log to be filled. */
  fillTimeouts: 2,
  /** How many request timeouts a commit waits for a keeper that makes progress, as with a large message. */
  commitTimeouts: 5,
  /** A request with a large entry gets further time, as for a link of this speed. */
  leastBytesPerSecond: MIB,
  /** How often a successor fetches further entries because its claim was too late. */
  claimAttempts: 20,
  /** The pause after a fault, in request timeouts. It doubles with each further one of the same cause. */
  firstPauseTimeouts: 0.1,
  /** `slow`: the log has delayed commits or renewals. `failed`: any other fault, such as a full keeper. */
  longestPauseTimeouts: { failed: 1, slow: 15 },
  /** The pauses are halved for each such period in which the log counts. */
  pauseHalfLifeMs: 10_000,
  /** The delay from which the active copy's machine counts as stalled, as a share of the age of a late renewal. */
  stallShare: 0.25,
};
