/** The bounds of scheduling in the active copy. Those of one meeting are in calendar/scheduling/limits.ts. */
import { DAY_MS, HOUR_MS, KIB, MIB, MINUTE_MS, SECOND_MS } from '../../base/units.ts';

export const schedulingLimits = {
  freeBusyRangeMs: 800 * DAY_MS,
  /** The events that one search for busy time may parse, and the periods that it may find. */
  parsedEvents: 20_000,
  busyPeriods: 100_000,
  /** The bookings that tell a room's time zone: the oldest of those that are recent or ahead, if they are small. */
  roomZone: { bookings: 50, pastMs: 90 * DAY_MS, bookingBytes: 32 * KIB },
  /** What a hub accepts for one message (transport/limits.ts). */
  recipientsPerMail: 100,
  /** All mails that one change causes. */
  mailBytes: 16 * MIB,
  /** The parties whose identity a meeting remembers. They must fit into the object's header. */
  knownParties: 1_000,
  /** The addresses whose hashes are cached. */
  cachedKeys: 10_000,
  /** The encoded size of an incoming calendar part. A larger one is not applied to the calendar. */
  encodedPartBytes: 3 * MIB,
  /** Future meetings from outsiders that the user has not touched. Further ones are not added to the calendar. */
  untouchedInvitations: 500,
  /** This many of a calendar's objects are reserved for its owner: invitations cannot use them. */
  reservedObjects: 5_000,
  /** The sizes of the scheduling inbox and of the list of deleted and declined meetings. The oldest are removed. */
  inboxMessages: 100,
  endedMeetings: 500,
  /** The notes of who has sent an outside invitation (offers.ts). The oldest are removed. */
  offers: 500,
  /** The senders who may update one meeting besides its organiser. The one that was accepted first is dropped. */
  followedSenders: 8,
  /**
   * The inbox and the outlines do not count against the quota, so their entries are limited in size. A larger message
   * is left out of the inbox, and a larger outline is shortened.
   */
  inboxCharacters: 64 * KIB,
  outlineCharacters: 4 * KIB,
  listedConflicts: 5,
  /** The mailboxes whose pending messages are applied at once. */
  parallelMailboxes: 4,
  pauseAfterErrorMs: 5 * SECOND_MS,
  /** After failing for this long, a mailbox's pending messages are logged as stuck, and again at this interval. */
  warnAfterMs: 10 * MINUTE_MS,
  /**
   * The age at which a stuck message is no longer retried, and remains an ordinary message. One cause is a mailbox with
   * too many waiting submissions to send a reply. Those expire before this limit.
   */
  giveUpAfterMs: 6 * HOUR_MS,
  /** How long a reply waits for the storage groups that know whether its sender is in an invited group. */
  membershipWaitMs: HOUR_MS,
  /** Meeting checks run in rounds, so that several changes of a meeting need only one. */
  checkRoundMs: SECOND_MS,
  checksPerBatch: 200,
  /** How long answers are collected before the other parties get them: five seconds for 100 parties. */
  collectMsPerParty: 50,
  maxCheckPauseMs: MINUTE_MS,
  giveUpCheckAfterMs: 30 * DAY_MS,
  /** How long a check waits for the mailbox's own mail, and for a removal that was announced. */
  mailWaitMs: 10 * SECOND_MS,
  removalWaitMs: 10 * MINUTE_MS,
  /** Levels of nested groups whose members' copies are checked. Groups may contain each other. */
  groupDepth: 10,
  /**
   * After a loss of data, all mailboxes are checked in batches of `sweptMailboxes`. The next batch waits while more
   * than `checksBesideSweep` checks are open.
   */
  sweptMailboxes: 20,
  checksBesideSweep: 2_000,
  /** A batch of an import waits up to `importWaitMs` while more than this many checks are open. */
  checksBesideImport: 20_000,
  importWaitMs: 20 * SECOND_MS,
  /** The meetings that one request cancels before a removal, and how long the next waits for their mail. */
  cancelledAtOnce: 25,
  cancellationWaitMs: 20 * SECOND_MS,
  cancellationPollMs: 100,
};
