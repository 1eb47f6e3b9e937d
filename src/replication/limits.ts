/** Every bound of replication, in one place. */

import { type ScaledClock, scaledMs } from '../base/async/timeout-scale.ts';
import { DAY_MS, GIB, MIB, MINUTE_MS } from '../base/units.ts';
import type { ShrinkPolicy } from '../cluster/decisions/shrink.ts';
export const replicationLimits = {
  /** Log bytes sent to a copy beyond what it has applied. */
  windowBytes: 16 * MIB,
  /** Committed frames kept in memory for copies that are caught up (block mode). */
  recentBytes: MIB,
  /** A batch that is read from the log files at once (file mode). */
  fileBatchBytes: MIB,
  /** How long a commit waits for a connected but silent copy before that copy leaves the in-sync set. */
  slowCopyMs: 4_000,
  /** How long a commit waits for a copy whose connection is gone, before it leaves the in-sync set. */
  absentCopyMs: 100,
  /** The same wait for a copy that has not connected since the activation. After a move it is about to connect. */
  firstConnectionMs: 2_000,
  /** How long a copy that is about to become active parks early followers, and how many. */
  earlyFollowerMs: 1_000,
  earlyFollowers: 16,
  membershipRetryMs: 200,
  /** The pause before a copy that the register refused, because it is suspended, is proposed for the set again. */
  refusedJoinMs: 3_000,
  /** How long a commit waits for the lease to be renewed before it is given up. */
  leaseWaitMs: 10_000,
  /** How often the time in service is logged, and expired deleted items are purged. */
  purgeIntervalMs: 10 * MINUTE_MS,
  databaseCommitIntervalMs: 1_000,
  /**
   * In async mode: how long a database commit blocks changes while it waits for the other copies to have its records.
   */
  databaseWaitMs: 200,
  /** The log files by which the database commit may lag for absent copies (lost log resilience). More than any dial. */
  lostLogResilienceDepth: 10,
  /** The disk reserve (disk-space-monitor.ts): as much as may be accepted between two database commits. */
  leastFreeBytes: 64 * MIB,
  /** The free space at which the copy resumes. The gap keeps one log truncation from making it flap. */
  enoughFreeBytes: 128 * MIB,
  /** The number of database commits between two checkpoints. */
  commitsPerCheckpoint: 10,
  /** A checkpoint comes sooner when the log has grown by this many files, which can only be recycled after it. */
  logFilesPerCheckpoint: 96,
  /** The pause between two attempts to reach the active copy. */
  reconnectMinMs: 50,
  reconnectMaxMs: 300,
  /** This many attempts use the shortest pause: after a move, clients wait until the old active copy follows. */
  quickReconnects: 10,
  connectTimeoutMs: 2_000,
  historyRequestMs: 5_000,
  /** The pause between two attempts to reach a peer that may be starting too. */
  comparisonRetryMs: 100,
  /** Epochs that one log may list. */
  epochsInLog: 100_000,
  /** Received records kept in memory until they are applied; beyond it they are read from the log again. */
  pendingBytes: 64 * MIB,
  /** Throttles progress frames and replay runs. No commit waits for them, and one per message would double traffic. */
  progressIntervalMs: 50,
  /** This much is replayed without the throttle, because the send window would otherwise fill up. */
  replayAtOnceBytes: MIB,
  /** The time that replay may run before it yields. The next records, and so every commit, wait for it. */
  replaySliceMs: 0.25,
  /** Bytes of a file that are fetched at once while seeding. */
  seedChunkBytes: MIB,
  /** Bytes of a file that are compared at once while seeding: a whole number of blocks. */
  seedSumsBytes: 4 * MIB,
  /** Chunks of a seed that are under way at the same time, so that both disks and the link work at once. */
  seedChunksAtOnce: 3,
  /** The seeds that one copy serves at the same time. Further ones wait. */
  seedsAtOnce: 2,
  /** An interrupted seed resumes automatically, until this many attempts have made no progress. */
  seedAttempts: 8,
  seedRetryMs: 1_000,
  /** Throttles an automatic reseed, because mail has priority on the active copy's disk and the network. */
  ownSeedBytesPerSecond: 50 * MIB,
  /** The pause before the next automatic reseed, if the copy still does not follow. It doubles each time. */
  ownSeedPauseMs: 3_000,
  ownSeedLongestPauseMs: 10 * MINUTE_MS,
  /** The pause between two searches for an active copy that could repair a damaged one. */
  repairRetryMs: 3_000,
  /** The pause between two attempts to open a copy whose disk was full or failed. */
  reopenMs: 6_000,
  /** After this many automatic repairs in the period there are no more, because the disk needs attention. */
  repairsInPeriod: 4,
  repairPeriodMs: DAY_MS,
  /** The pause between two attempts to return quarantined mail. */
  returnRetryMs: 5_000,
  /** That pause is also at least this multiple of the time that reading the tails took. */
  returnRestFactor: 20,
  /** How long to wait for returned mail to appear in this copy's database, and how often to check. */
  returnSeenMs: 5_000,
  returnLookMs: 100,
  /** The timeout for the active copy to accept one returned message. */
  returnAnswerMs: 15_000,
  /** The messages of a tail that are handled at once. A longer tail is read again for each window. */
  returnWindowMessages: 10_000,
  /** How long a backup of a passive copy waits for the replay of what its log has. */
  backupWaitMs: 2_000,
  /** How far the pieces of a large message are looked for on each side of a cut: over twice the largest message. */
  piecesSearchFiles: 128,
  /** Records of quarantined tails that are listed at once. */
  listedChanges: 10_000,
  /** The newest closed log files are kept even if no copy needs them, so that a returning copy can catch up. */
  keptLogFiles: 64,
  /** The newest closed log files, which a start checks in full although the database has all that is in them. */
  checkedLogFiles: 64,
  /** The log that is kept for absent copies. A copy that misses more is reseeded when it returns. */
  absentLogBytes: 10 * GIB,
  /** The log that is kept for other copies must leave this much free space, plus its own size. */
  marginBytes: 128 * MIB,
  /** With less free space, log files are deleted as early as possible, and none is kept for recycling. */
  roomyBytes: 512 * MIB,
  /** How long the log after a finished seed is kept for the seeded copy to start following. */
  seedReturnMs: 10 * MINUTE_MS,
};

/** How long a commit waits for another copy. A closed connection is no sign of slowness, so that wait is not scaled. */
export function shrinkPolicy(clock: ScaledClock): ShrinkPolicy {
  const { slowCopyMs, absentCopyMs, firstConnectionMs } = replicationLimits;
  return {
    slowCopyMs: scaledMs(clock, slowCopyMs),
    absentCopyMs,
    firstConnectionMs: scaledMs(clock, firstConnectionMs),
  };
}
