/** The bounds of sending JMAP submissions. */
import { DAY_MS, HOUR_MS, KIB, MINUTE_MS } from '../../base/units.ts';

export const senderLimits = {
  /** Submissions of one storage group that are at hubs at once. */
  maxRunning: 16,
  pieceBytes: 256 * KIB,
  /** How long a client's request waits for a hub: once for the checks, and once for the first attempt. */
  clientWaitMs: 5_000,
  /** The pause between attempts is a quarter of the time since the first, within these bounds. */
  minPauseMs: 500,
  maxPauseMs: 5 * MINUTE_MS,
  /** A message that no hub has accepted by then is reported as failed. */
  expiresAfterMs: 4 * HOUR_MS,
  /** A report that a full mailbox still refuses by then is dropped. */
  reportExpiresAfterMs: 7 * DAY_MS,
  /** While a message is held, the wall clock is read at least this often, because it can be set. */
  maxSleepMs: 10 * MINUTE_MS,
  /** A hold up to this length serves to undo a send. The user may meanwhile move the whole conversation to Trash. */
  longestUndoMs: MINUTE_MS,
  pauseAfterErrorMs: 5_000,
};
