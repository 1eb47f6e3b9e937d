/**
 * A mailbox as JMAP sees it (RFC 8621): emails, threads, counts, states and changes, limited to the folders that one
 * user may read. Messages with one EMAILID are one email, and messages with \Deleted are left out. Email and thread
 * ids are those of IMAP ("M…", "T…"). Folder ids are the store's numbers.
 */
import type { MessageRow } from '../mail-types.ts';
import type { FolderCounts } from './email-rows.ts';

export interface EmailMessage extends MessageRow {
  readonly folderId: number;
}

export interface Email {
  readonly id: string;
  readonly threadId: string;
  /** The internal date of the message that was indexed first, rounded down to a second. */
  readonly receivedMs: number;
  readonly sizeBytes: number;
  readonly bodyId: number;
  readonly folderIds: readonly number[];
  /** The union over its messages, in lower case, with $seen, $flagged, $answered and $draft for the system flags. */
  readonly keywords: readonly string[];
  /** At least one. A folder may hold several. */
  readonly messages: readonly EmailMessage[];
}

export const NO_COUNTS: FolderCounts = { totalEmails: 0, unreadEmails: 0, totalThreads: 0, unreadThreads: 0 };

export type StateType = 'Email' | 'Thread' | 'EmailDelivery';

/** A JMAP Mailbox as one user sees it. */
export interface OutlineEntry {
  readonly id: string;
  /** Undefined for a parent that exists only as part of its children's names. */
  readonly folderId: number | undefined;
  /** Every property except the four counts, as a JSON value. */
  readonly properties: unknown;
}

export interface Changes {
  readonly newState: string;
  readonly hasMoreChanges: boolean;
  readonly created: readonly string[];
  readonly updated: readonly string[];
  readonly destroyed: readonly string[];
}

export interface MailboxChanges extends Changes {
  readonly hasOnlyCounts: boolean;
}

/**
 * How much must be indexed before a read: the whole mailbox, or only its newest messages and the changes to messages
 * that are already indexed.
 */
export type Extent = 'all' | 'recent';

/** A folder of which the index lacks messages. Its counts include them, as if none were a duplicate. */
export interface FolderGaps extends Pick<FolderCounts, 'totalEmails' | 'unreadEmails'> {
  readonly missingCount: number;
  /** The date of the newest missing message. The index has all later messages of the folder. */
  readonly newestMs: number;
}

/** By folder. Empty if the index is complete. */
export type Coverage = ReadonlyMap<number, FolderGaps>;

export interface Emails {
  /** Indexes the changes made so far. Call it after a write and after yielding. It is cheap if nothing has changed. */
  refresh(): Promise<void>;
  /** False if the last refresh has left out old mail. */
  isComplete(): boolean;
  /** Waits for the whole mailbox. */
  complete(): Promise<void>;
  /** Waits for the whole mailbox only if the email is not indexed yet. Accepts any text as the id. */
  find(id: string): Promise<Email | undefined>;
  /** Indexes all messages of these emails, which a change must not miss. */
  include(emails: readonly Pick<Email, 'id' | 'sizeBytes'>[]): Promise<void>;
  state(type: StateType): string;
  /** Unlike `find`, it does not wait, and returns undefined for an email that is not indexed yet. */
  email(id: string): Email | undefined;
  /** The ids of a thread's emails, oldest first. Empty if there is no such thread. */
  thread(id: string): Promise<readonly string[]>;
  /** The newest emails or threads. */
  ids(key: 'emailId' | 'threadId', limit: number): Promise<readonly string[]>;
  /** Zeros for a folder that the user may not read. */
  counts(folderId: number): Promise<FolderCounts>;
  /** Undefined if the changes cannot be calculated from that state. */
  changes(type: 'Email' | 'Thread', sinceState: string, maxChanges: number): Promise<Changes | undefined>;
  /** `outline` lists all Mailboxes that the user sees. An earlier state can stand for it while it is unchanged. */
  mailboxState(outline: readonly OutlineEntry[] | string): Promise<string>;
  mailboxChanges(
    outline: readonly OutlineEntry[],
    sinceState: string,
    maxChanges: number,
  ): Promise<MailboxChanges | undefined>;
}
