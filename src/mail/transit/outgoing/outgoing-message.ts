/** The state of an outgoing message and of each of its recipients. outgoing.ts has the decisions that change it. */

/** Both times count from the acceptance of the message. */
export interface SendingTimes {
  /** After this time, the sender is notified of the delay. */
  readonly delayedAfterMs: number;
  /** After this time, the message bounces. */
  readonly expiresAfterMs: number;
}

export interface OutgoingRecipient {
  /** A reference (recipient-reference.ts). */
  readonly address: string;
  readonly state: 'waiting' | 'delivered' | 'failed';
  readonly attempts: number;
  /** For a waiting recipient, by the wall clock. AT_ONCE before the first attempt, regardless of any clock. */
  readonly nextAttemptMs: number;
  /** The other server's last reply, or why it could not be reached. '' before the first attempt. */
  readonly lastReply: string;
  /** The last report that the sender got about this recipient. */
  readonly told: 'nothing' | 'delayed' | 'failed';
  /** The recipient has failed because no mailbox or group has its address any more (fallbacks.ts). */
  readonly isGone?: true;
  /** The recipient has failed because of the mail policy. */
  readonly isStopped?: true;
  /** The GUID of the mailbox whose script has queued the redirect or reply. */
  readonly ruleOwner?: string;
  /** It was waiting when its account's access was revoked, and is held until an administrator releases it. */
  readonly isRevoked?: true;
  /** A redirect that no user's script has sent to another domain. Sending limits do not stop it. */
  readonly isUncounted?: true;
  /**
   * The address of the mailbox or group that added this recipient, or `@DOMAIN` for a copy by that domain's rule. A hub
   * checks such a recipient against the mail policy.
   */
  readonly passedBy?: string;
}

export interface OutgoingMessage {
  /** The delivery id in hex, as it appears in every log. */
  readonly id: string;
  /** The envelope sender; '' for the null sender, which gets no reports. */
  readonly sender: string;
  readonly acceptedMs: number;
  readonly sizeBytes: number;
  readonly recipients: readonly OutgoingRecipient[];
  /** The times that were configured when the message was accepted. If absent, the defaults apply. */
  readonly times?: SendingTimes | undefined;
  /**
   * For a message to other storage groups: its delivery id there, in hex. It equals the id under which the message
   * arrived here, so a recipient who was also addressed directly gets it only once.
   */
  readonly originalId?: string;
  /** The submitter's GUID, for held mail whose trace has none (mailbox/outbox/held-mail.ts). */
  readonly submitter?: string;
  /** For mail that groups, forwardings and redirects pass on. */
  readonly fallbacks?: readonly Fallback[];
}

/** Applies when all of its recipients are gone. */
export interface Fallback<Recipient = number> {
  /** In a stored message: indexes into its recipients. */
  readonly recipients: readonly Recipient[];
  /** The mailbox that gets the message instead (keeperReference). Absent: the sender gets a bounce. */
  readonly keeper?: string | undefined;
}
