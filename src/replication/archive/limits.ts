/** Every bound of the archive, in one place. */
import { DAY_MS, GIB, HOUR_MS, MIB, MINUTE_MS } from '../../base/units.ts';

const WEEK_MS = 7 * DAY_MS;

export const archiveLimits = {
  /** Between two looks at the end of the log. A point in time is as precise as two of them. */
  tickMs: 500,
  /** How long a committed record waits for the first sender. The second waits twice as long, the last three times. */
  turnMs: 2_000,
  /** Between two lists of a copy that has nothing unusual to look for, while the log grows. */
  listIntervalMs: MINUTE_MS,
  /** A revert that sets a running machine back by more than this is detected before its next batch. */
  unnoticedRevertMs: 4_000,
  /** Receipts of other copies that wait to be checked. */
  keptReceipts: 100,
  /** Between two attempts to send the log while the store fails. */
  retryMs: 2_000,
  /** How long the stop of an active copy waits for its last records to be sent. On shared storage a move waits too. */
  lastSendMs: 1_000,
  lastSendLookMs: 10,
  /** A batch of the log ends with the record that reaches this size. */
  batchBytes: 4 * MIB,
  /** Times of commits that are kept in memory while the store is away: twelve hours of steady traffic. */
  keptTimes: 86_400,
  /** The files of a base are cut into chunks that are small enough to restore one mailbox without the rest. */
  chunkBytes: MIB,
  objectsAtOnce: 8,
  /** The largest object before compression: a batch with the largest record, or the chunk list of a 10 TiB base. */
  objectBytes: 170 * MIB,
  /** A new base is due after this time, this many batches, or this much log if that is also half the base's size. */
  baseIntervalMs: WEEK_MS,
  batchesPerBase: 20_000,
  logBytesPerBase: GIB,
  /** Between two looks whether a base, a drill or the removal of old objects is due. */
  upkeepMs: HOUR_MS,
  /** After one of these has failed; doubled each time, up to `upkeepMs`. */
  upkeepRetryMs: 2_000,
  /** The longest of these pauses while the store is unreachable. */
  outageRetryMs: MINUTE_MS,
  /** From the first base to the first drill, between two drills, and after one that failed. */
  firstDrillMs: HOUR_MS,
  drillIntervalMs: WEEK_MS,
  drillRetryMs: DAY_MS,
  /** How long a drill waits until the archive has what it is compared with. */
  drillWaitMs: MINUTE_MS,
  /** Clocks that differ by less, and a clock that jumps by less, are not corrected. */
  clockToleranceMs: 2_000,
  /** Between two batches of a storage group that is served: it records its time in service every ten minutes. */
  longestIdleMs: 20 * MINUTE_MS,
  /** What the log of an abandoned branch leaves free on the active copy's disk. */
  spareBytes: 512 * MIB,
  /** After an attempt to fetch that log has failed. */
  mergeRetryMs: 30_000,
  /** While long work waits for the store, the pause between two attempts doubles within these bounds. */
  firstPauseMs: 500,
  longestPauseMs: 8_000,
  /** How long a restore or a drill waits for the store's first response, and for each later one. */
  firstContactMs: 16_000,
  restoreRetryLimitMs: HOUR_MS,
  /** How long the fetch before a forced activation repeats a request. Nobody is served meanwhile. */
  activationPatienceMs: 10_000,
  /** How long the active copy's work waits. A base holds a snapshot meanwhile. Its next attempt keeps the chunks. */
  upkeepPatienceMs: 10 * MINUTE_MS,
  /** For an object that fails its check with a different length each time, because the responses were cut short. */
  readAttempts: 5,
};

export type ArchiveLimits = typeof archiveLimits;
