/** Every bound of replication, in one place. */
import { DAY_MS, GIB, MIB, MINUTE_MS } from '../base/units.ts';
export const replicationLimits = {
  /** Log bytes sent to a copy beyond what it has applied. */
  windowBytes: 16 * MIB,
  /** Committed frames kept in memory for copies that are caught up (block mode). */
  recentBytes: MIB,
  /** A batch that is read from the log files at once (file mode). */
  fileBatchBytes: MIB,
  /**
   * How long a commit waits for a copy that is connected but does not acknowledge, before it leaves the in-sync set.
   */
  slowCopyMs: 4_000,
  /** How long a commit waits for a copy whose connection is gone, before it leaves the in-sync set. */
  absentCopyMs: 100,
  /** The same for a copy that has not connected yet since this one became active: after a move it is on its way. */
  firstConnectionMs: 2_000,
  /** How long a copy that is about to lead keeps those who ask for its log, and how many. */
  earlyFollowerMs: 1_000,
  earlyFollowers: 16,
  /** Between two attempts to change the in-sync set. */
  membershipRetryMs: 200,
  /**
   * Until a copy is proposed for the in-sync set again that the register would not take: an administrator suspended it.
   */
  refusedJoinMs: 3_000,
  /** How long a commit waits for the lease to be renewed before it is given up. */
  leaseWaitMs: 10_000,
  /** Between two looks for deleted items that were kept long enough; while there are some, at every commit. */
  purgeIntervalMs: 10 * MINUTE_MS,
  /** Between two commits of the database. */
  databaseCommitIntervalMs: 1_000,
  /** How long changes wait at a commit of the database for the other copies to have what is in it (async mode). */
  databaseWaitMs: 200,
  /** Log files that the database may lag behind for copies that are away: lost log resilience, deeper than any dial. */
  lostLogResilienceDepth: 10,
  /**
   * With less room than this a copy that is alone takes no changes, and a passive one no records: as much as may be
   * accepted between two commits.
   */
  leastFreeBytes: 64 * MIB,
  /** And with so much it goes on: what is cut from the log at once must not make it come and go. */
  enoughFreeBytes: 128 * MIB,
  /** Every how many commits the write-ahead file is carried over into the database file. */
  commitsPerCheckpoint: 10,
  /** And sooner when the log has grown by so many files: they can be written again only after that. */
  logFilesPerCheckpoint: 96,
  /** Between two attempts to reach the active copy. */
  reconnectMinMs: 50,
  reconnectMaxMs: 300,
  /** So often in a row the pause is the shortest: after a move, people wait until the copy that led follows. */
  quickReconnects: 10,
  connectTimeoutMs: 2_000,
  /** For one response of the history service. */
  historyRequestMs: 5_000,
  /** Between two attempts to reach a peer that may be starting too. */
  comparisonRetryMs: 100,
  /** Epochs that one log may list. */
  epochsInLog: 100_000,
  /** Received records kept in memory until they are applied; beyond it they are read from the log again. */
  pendingBytes: 64 * MIB,
  /**
   * Between two words on how far the log is committed, and two runs of replay. Nobody waits for either, and one of each
   * for every message would double what both copies say to each other.
   */
  progressPaceMs: 50,
  /** So much is replayed without that pause: the window would be full before its end. */
  replayAtOnceBytes: MIB,
  /** A step of replay before other work gets its turn. The next records wait for it, and with them every commit. */
  replaySliceMs: 0.25,
  /** Bytes of a file that are fetched at once while seeding. */
  seedChunkBytes: MIB,
  /** Bytes of a file that are compared at once while seeding: a whole number of blocks. */
  seedSumsBytes: 4 * MIB,
  /** Chunks of a seed that are under way at the same time, so that both disks and the link work at once. */
  seedChunksAtOnce: 3,
  /** Seeds that one copy gives at the same time; further ones wait. */
  seedsAtOnce: 2,
  /** A seed that is interrupted goes on by itself, but not after so many attempts in which nothing came. */
  seedAttempts: 8,
  seedRetryMs: 1_000,
  /** Throttles an automatic reseed, because mail has priority on the active copy's disk and the network. */
  ownSeedBytesPerSecond: 50 * MIB,
  /** From one such seed to the next when the copy does not follow after it; doubled each time. */
  ownSeedPauseMs: 3_000,
  ownSeedLongestPauseMs: 10 * MINUTE_MS,
  /** Between two looks for an active copy that could help a damaged one. */
  repairRetryMs: 3_000,
  /** Between two attempts to open a copy whose disk was full or failed. */
  reopenMs: 6_000,
  /** A copy is mended by itself so many times in the period, and then no more: its disk needs a look. */
  repairsInPeriod: 4,
  repairPeriodMs: DAY_MS,
  /** Between two attempts to bring back mail that is in quarantine. */
  returnRetryMs: 5_000,
  /** And so many times as long as the tails took to be read. */
  returnRestFactor: 20,
  /**
   * How long this copy's database may take to have what the active one has taken
   * back, and how often that is looked for.
   */
  returnSeenMs: 5_000,
  returnLookMs: 100,
  /** For the active copy's answer on one message. */
  returnAnswerMs: 15_000,
  /** Messages of a tail that are looked after at once; a longer one is read again for each such part. */
  returnWindowMessages: 10_000,
  /** How long a backup of a passive copy waits for the replay of what its log has. */
  backupWaitMs: 2_000,
  /** How far the pieces of a large message are looked for on each side of a cut: over twice the largest message. */
  piecesSearchFiles: 128,
  /** Records of quarantined tails that are listed at once. */
  listedChanges: 10_000,
  /** Closed log files kept behind the newest although no copy needs them, so that a copy that was away finds them. */
  keptLogFiles: 64,
  /** The newest closed log files, which a start checks in full although the database has all that is in them. */
  checkedLogFiles: 64,
  /** Log files kept for copies that are away; one that misses more is reseeded when it is back. */
  absentLogBytes: 10 * GIB,
  /** Log files kept for other copies leave so much of the disk free, and as much again as they take. */
  marginBytes: 128 * MIB,
  /** With less room than this log files go as soon as they can: none stands ready to be written again. */
  roomyBytes: 512 * MIB,
  /** After a seed the log behind it is kept for so long until the copy follows. */
  seedReturnMs: 10 * MINUTE_MS,
};
