/** The bounds of an import, in one place. */
import { DAY_MS, HOUR_MS, KIB, MIB, MINUTE_MS } from '../../base/units.ts';
export const importLimits = {
  /** The nesting depth of directories. */
  depth: 50,
  /** A file's format is detected from this many bytes. */
  beginningBytes: 16 * KIB,
  /** An mbox file is read in pieces of this size. */
  pieceBytes: MIB,
  /** The line that begins a message in an mbox file. */
  separatorBytes: 512,
  /** A header field with labels. */
  labelsBytes: 64 * KIB,
  subscriptionsBytes: 4 * MIB,
  /** Sieve scripts that are read from one source. */
  scriptFiles: 100,
  /** Enough for two million messages. */
  uidListBytes: 256 * MIB,
  /** The time that an external program gets to decompress one message. */
  unpackMs: 60_000,
  /** Messages that one FETCH asks for. */
  fetchedAtOnce: 100,
  /** Consecutive lost connections without a message in between, after which a folder is given up. */
  lossesInARow: 1_000,
  /** Consecutive pauses and new logins that the old server may demand without progress before the import stops. */
  interruptionsInARow: 30,
  /** The total length of those pauses. Exchange Online usually asks for 5 minutes, and has asked for 50. */
  pausesInARowMs: 2 * HOUR_MS,
  /** The pause if a throttling server names no time. */
  assumedPauseMs: MINUTE_MS,
  /** Repetitions of a request that Exchange refuses as unavailable. Their pauses double, up to `assumedPauseMs`. */
  outageRetries: 6,
  firstOutagePauseMs: 1_000,
  /** Repetitions of a token request that has failed for a temporary reason. */
  tokenRetries: 6,
  /** The pause before the first retry, which then doubles. A Retry-After above the longest pause ends the import. */
  firstTokenPauseMs: 1_000,
  longestTokenPauseMs: 10 * MINUTE_MS,
  /** The downloads of an interrupted import are removed when no run has used them for this long. */
  downloadsKeptMs: 14 * DAY_MS,
  /** The interval between two checks of those downloads. */
  sweepEveryMs: 60_000,
  /** Downloads leave this much of the disk free. Below half of it, those of interrupted imports are removed. */
  reservedBytes: 512 * MIB,
  /** Lines of the report in the command's response. A longer report is also written to a file. */
  reportedLines: 10_000,
  /** The number of files between two progress lines. */
  progressFiles: 5_000,
};
