/** The bounds of identities and submissions. */
import { MIB, MINUTE_MS } from '../../base/units.ts';

export const submissionLimits = {
  /** As in an SMTP transaction. */
  recipients: 100,
  /** Submissions of one mailbox that are held or being sent. */
  open: 100,
  /** Finished submissions beyond this many are destroyed, the oldest first. */
  kept: 500,
  /** The same for their JSON, which every new submission reads, and a move sends while the mailbox is offline. */
  keptCharacters: MIB,
  /** A message that is held longer is not refused for the current sending rate. */
  rateCheckedMs: 10 * MINUTE_MS,
};

export const identityLimits = {
  custom: 50,
  nameCharacters: 256,
  /** In `replyTo`, and in `bcc`. */
  addresses: 20,
  signatureCharacters: 64_000,
  /** All identities of a user, as JSON. */
  totalCharacters: MIB,
};
