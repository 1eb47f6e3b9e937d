/** The bounds of the email index. */
import { KIB, MIB, MINUTE_MS, SECOND_MS } from '../../base/units.ts';

export const emailLimits = {
  /** One step compares this many rows with the index, and records at most `messagesPerRecord` differences. */
  comparedRows: 1_024,
  messagesPerRecord: 32,
  /** A difference costs a lookup in each folder of its thread, so a mailbox with many folders gets smaller records. */
  folderLookupsPerRecord: 8_192,
  /** How many of the newest missing messages a request indexes if it cannot wait for the whole mailbox. */
  recentEmails: 256,
  /**
   * Multiples of `recentEmails`. A request fully indexes recent changes that span up to `promptFactor` times as many
   * UIDs. If it needs more than `extensionFactor` times as many older messages, it indexes the whole mailbox.
   */
  promptFactor: 4,
  extensionFactor: 16,
  /** The further passes that a request makes over changes that arrived while it was indexing. */
  extraPasses: 2,
  /** Between two attempts to index a damaged message. */
  damageRetryMs: MINUTE_MS,
  /** Rows that a reader fetches between two chances to yield. */
  pageRows: 128,
  /** Further duplicates stay out of the index until there is room, because each change of an email reads them all. */
  messagesPerEmail: 256,
  /** Entries in one mailbox's change log. Replay uses it, so another value needs a new kind of record. */
  changes: 20_000,
  /** Earlier lists of Mailboxes that are stored for one mailbox: as many as fit into `bytes`, within these counts. */
  outlines: { min: 4, max: 200, bytes: MIB },
  /** The Mailboxes that are hashed between two chances to yield. */
  outlineEntriesPerStep: 128,
  /** The longest list that a state carries itself, before compression: about 900 folders. */
  inlineOutlineBytes: 64 * KIB,
  /** Pending UID ranges of one mailbox. More are merged into one range per folder. */
  pendingRanges: 256,
  /** Folders whose changes are tracked in memory. Each mailbox counts as `mailboxWeight` additional folders. */
  trackedFolders: 2_000_000,
  mailboxWeight: 100,
  /**
   * Unread counts for each user (reader-counts.ts) are cached for mailboxes with this many emails in all, each counted
   * with `leastWeight` more. A bucket holds up to `emailsPerBucket` on average.
   */
  counted: { emails: 2_000_000, leastWeight: 2_000, emailsPerBucket: 512 },
  /** A background build starts this long after the last imported message. */
  quietMs: 3 * SECOND_MS,
};

export const threadLimits = {
  messagesPerRecord: 64,
  removedPerRecord: 512,
  /** The links of one mailbox. A move carries them in one message. Further replies start their own threads. */
  links: 20_000,
  /** The hints that are followed from one key. */
  hints: 1_000,
  /** A mailbox may keep the rows of this many deleted messages more than it has messages. */
  spareMessages: 5_000,
};
