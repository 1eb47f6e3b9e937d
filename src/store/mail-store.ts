/**
 * What a mounted storage group offers to those who speak protocols. Queries are synchronous: the database lies in the
 * same process and a step takes microseconds. Changes are asynchronous and resolve as soon as they are *applied and in
 * the log's queue*: nobody outside may learn of them yet.
 *
 * The commit rule is one call: before any byte that depends on what was read or changed leaves the process, await
 * `settled()`. It resolves when everything applied at the time of the call is committed by the rule of the mode and the
 * lease was still held right then; it rejects with Problem('NotActive') when this copy no longer serves, and then
 * nothing may be answered: the connection is closed without a word (the outcome is unknown to the client). Where what
 * leaves depends on one mailbox alone, `settled(mailboxId)` does not wait for the mail of others.
 */

import type { MessageStructure } from '../mail/message/mime.ts';
import type { Delivery, DeliveryResult } from '../mail/transit/delivery.ts';
import type { MailSite } from '../mail/transit/site.ts';
import type { UidSet } from '../mail/uid-set.ts';
import type { MailboxData } from './data/mailbox-data.ts';
import type { Destination } from './delivery/plan-delivery.ts';
import type { ImportedMail } from './imported/imported-mail.ts';
import type { FolderMatches, TextQuery } from './index/content-index.ts';
import type { DeletedItems, MailboxSettings } from './mailbox-state.ts';
import type { CommandResponse } from './messages/command-facts.ts';
import type { IdempotencyKey } from './messages/command-history.ts';
import type { FolderChanges } from './messages/folder-changes.ts';
import type { MessageIdentities } from './messages/message-identities.ts';
import type { RecentMarks } from './messages/recent-marks.ts';
import type { StoredMessages } from './messages/stored-messages.ts';
import type { ArrivingMailboxes } from './moves/arriving-mailboxes.ts';
import type { DepartingMailboxes } from './moves/departing-mailboxes.ts';
import type { ChangeSource } from './notices/notice-text.ts';
import type { Outbox } from './outbox/outbox.ts';
import type { Recipients } from './recipients/recipients.ts';
import type { Scripts } from './rules/scripts.ts';

export interface Mailbox {
  readonly id: number;
  /** 16 random bytes as hex: the same on every copy, for ever. */
  readonly guid: string;
  /** As the administrator wrote it; compared by canonicalAddress. */
  readonly address: string;
  readonly displayName: string;
  /** Password hash in PHC form; null = cannot log in. */
  readonly credential: string | null;
  readonly createdMs: number;
}

export type SpecialUse = '\\Drafts' | '\\Sent' | '\\Trash' | '\\Junk' | '\\Archive';

export interface Folder {
  readonly id: number;
  readonly mailboxId: number;
  /** Full name in the spelling that it was given, '/' between levels; the inbox is 'INBOX'. */
  readonly name: string;
  readonly uidValidity: number;
  readonly uidNext: number;
  readonly highestModseq: number;
  readonly messageCount: number;
  readonly unseenCount: number;
  readonly sizeBytes: number;
  readonly subscribed: boolean;
  readonly specialUse: SpecialUse | null;
}

export interface MessageRow {
  readonly uid: number;
  /** System flags as the bits of mail/flags.ts. */
  readonly flags: number;
  readonly keywords: readonly string[];
  readonly modseq: number;
  readonly internalDateMs: number;
  readonly sizeBytes: number;
  readonly bodyId: number;
}

export interface NewMessage extends Pick<Delivery, 'bytes' | 'coming'> {
  readonly structure: MessageStructure;
  readonly flags: number;
  readonly keywords: readonly string[];
  readonly internalDateMs: number;
  /** Of one that comes back from a backup. */
  readonly source?: MessageSource;
}

/** One that comes back from a copy's quarantine. */
export interface ReturnedMessage extends NewMessage {
  /** 16 bytes: the same whoever brings it back. */
  readonly returnId: Buffer;
}

/** Of a message that was delivered: the envelope's sender, and what a Received field would say. */
export interface MessageSource {
  readonly sender: string | null;
  readonly trace: string | null;
}

/** A message's structure as mail/message/structure-codec.ts writes it. */
export interface KeptStructure {
  readonly bytes: Uint8Array;
  /** The fields of the delivery, which make the message's header longer than the structure says. */
  readonly addedBytes: number;
}

/** Flags of some kinds: the bits of mail/flags.ts, and all keywords or none. */
export interface FlagMask {
  readonly flags: number;
  readonly keywords: boolean;
}

export interface FlagChange {
  readonly operation: 'add' | 'remove' | 'replace';
  readonly flags: number;
  readonly keywords: readonly string[];
  /** What may change; what is not in it stays as it is. */
  readonly only?: FlagMask;
  /** Messages that changed behind this MODSEQ stay as they are, and are not returned. */
  readonly unchangedSince?: number;
  /** For a change that depends on what is there. What the same command changed before counts as unchanged. */
  readonly once?: IdempotencyKey | undefined;
}

export type { Delivery, DeliveryResult };

/** What changed in a folder by one record; sent to listeners right after it was applied. */
export type FolderEvent =
  | { readonly type: 'added'; readonly folderId: number; readonly uids: readonly number[]; readonly lsn: number }
  | { readonly type: 'flags'; readonly folderId: number; readonly uids: readonly number[]; readonly lsn: number }
  | { readonly type: 'expunged'; readonly folderId: number; readonly uids: readonly number[]; readonly lsn: number }
  /** `invalidated`: it has a new UIDVALIDITY. */
  | { readonly type: 'deleted' | 'renamed' | 'invalidated'; readonly folderId: number; readonly lsn: number };

export interface MailStore {
  settled(mailboxId?: number): Promise<void>;
  /**
   * The LSN of the last change, to be kept for `IdempotencyKey.saidSinceLsn`. Undefined: commands are not noted,
   * because an earlier version of the software may have to lead.
   */
  readonly commandsRecordedAt: number | undefined;
  /** Of the cluster (base/format-levels.ts): what needs a higher one is not offered. */
  readonly formatLevel: number;
  /** What the command is answered when it was done before. Problem('CommandForgotten') */
  responseTo(once: IdempotencyKey): CommandResponse | undefined;
  readonly deletedItems: DeletedItems;
  readonly settings: MailboxSettings;
  readonly recipients: Recipients;
  /** Exports, restores and revokes a mailbox's data as it is declared. */
  readonly data: MailboxData;
  readonly scripts: Scripts;
  readonly recentMarks: Pick<RecentMarks, 'begin' | 'untoldFrom' | 'note'>;
  readonly messageIdentities: Pick<MessageIdentities, 'isOffered' | 'of'>;
  /** The UIDs and POP3 ids that mail has brought from another server. */
  readonly imported: ImportedMail;
  readonly outbox: Outbox;
  readonly changes: FolderChanges;
  /** For whoever answers about whole folders. */
  readonly stored: Pick<
    StoredMessages,
    'flags' | 'savedMs' | 'copyBody' | 'pieces' | 'checkBody' | 'uncheckedHeader' | 'columns'
  >;
  /** Mailboxes on their way from and to another storage group. */
  readonly departing: DepartingMailboxes;
  readonly arriving: ArrivingMailboxes;

  /** In one turn, however many they are: whoever serves uses `people.all`. */
  mailboxes(): readonly Mailbox[];
  mailboxById(id: number): Mailbox | undefined;
  /** By any of its addresses, compared by canonicalAddress. */
  mailboxByAddress(address: string): Mailbox | undefined;
  /** Problem('MailboxExists') · with INBOX, Drafts, Sent, Trash, Junk, Archive, in one record. */
  createMailbox(request: { address: string; displayName: string; credential: string | null }): Promise<Mailbox>;
  setCredential(mailboxId: number, credential: string | null, source?: ChangeSource): Promise<void>;

  folders(mailboxId: number): readonly Folder[];
  folderById(folderId: number): Folder | undefined;
  /** Composed and decomposed letters are the same. */
  folderByName(mailboxId: number, name: string): Folder | undefined;
  /** Subscribed names, including those whose folder is gone (RFC 3501 6.3.6). */
  subscriptions(mailboxId: number): readonly string[];
  /**
   * Missing parents are created too. They inherit the rights of the folder above them, unless `isPrivate`.
   * Problem('FolderExists' | 'FolderNameInvalid' | 'SpecialUseTaken')
   */
  createFolder(
    mailboxId: number,
    name: string,
    once?: IdempotencyKey,
    use?: SpecialUse,
    isPrivate?: boolean,
  ): Promise<Folder>;
  /** With everything below it. Renaming INBOX moves its messages to a new folder (RFC 3501 6.3.5).
   * Problem('FolderNotFound') | Problem('FolderExists') | Problem('FolderNameInvalid') */
  renameFolder(mailboxId: number, from: string, to: string, once?: IdempotencyKey): Promise<void>;
  /**
   * Its messages become deleted items, and folders below it stay. Problem('FolderNotFound') |
   * Problem('FolderNameInvalid') for INBOX | Problem('FolderNotEmpty') when there are folders below it
   * and an earlier version may have to lead
   */
  deleteFolder(mailboxId: number, name: string, once?: IdempotencyKey): Promise<void>;
  setSubscribed(mailboxId: number, name: string, subscribed: boolean): Promise<void>;

  /** All UIDs of the folder, ascending: index + 1 is the sequence number. */
  uids(folderId: number): Uint32Array;
  /** What an expunge of the whole folder would remove. */
  deletedSum(folderId: number): { readonly messages: number; readonly sizeBytes: number };
  /** Keywords that messages of the folder have, or had a while ago. */
  keywords(folderId: number): readonly string[];
  message(folderId: number, uid: number): MessageRow | undefined;
  /** Rows with first <= uid <= last, ascending, at most `limit`. */
  messages(folderId: number, first: number, last: number, limit: number): readonly MessageRow[];
  structure(bodyId: number): MessageStructure;
  /** The same, for whoever needs a part of it. */
  keptStructure(bodyId: number): KeptStructure;
  /** crc32 of the message's bytes. */
  checksum(bodyId: number): number;
  /** The message's bytes, or the given range of them. Problem('BodyDamaged') */
  body(bodyId: number, start?: number, end?: number): Buffer;
  /**
   * What the content index knows about texts in a folder's messages; undefined: nothing now, read them. Never rejects.
   */
  searchTexts(folderId: number, requests: readonly TextQuery[]): Promise<FolderMatches | undefined>;

  /**
   * One record for all of them (MULTIAPPEND is all or nothing). `replaced` is expunged in the same change.
   * Problem('FolderNotFound' | 'MailboxFull' | 'MessageNotFound')
   */
  append(
    folderId: number,
    messages: readonly NewMessage[],
    once?: IdempotencyKey,
    replaced?: MessagePlace,
  ): Promise<AppendResult>;
  /** Returns the rows as they are now, of all `uids` that exist; only those that differ are recorded. */
  changeFlags(folderId: number, uids: UidSet, change: FlagChange): Promise<readonly MessageRow[]>;
  /**
   * Many messages are copied, or moved, in several records: all of them, unless this copy stops serving in between.
   */
  copy(folderId: number, uids: UidSet, targetFolderId: number, how?: CopyOptions): Promise<CopyResult>;
  move(folderId: number, uids: UidSet, targetFolderId: number, how?: CopyOptions): Promise<CopyResult>;
  /** Makes deleted items of the messages with \Deleted, of `uids` only when given; returns what was removed. */
  expunge(folderId: number, uids?: UidSet): Promise<readonly number[]>;
  /** One record for all recipients (250 for one message = all accepted recipients are in the log). Scripts run. */
  deliver(delivery: Delivery, how?: DeliveryOptions): Promise<readonly DeliveryResult[]>;

  /** False when it came back already. Problem('FolderNotFound' | 'MailboxFull' | …) */
  returnMessage(folderId: number, message: ReturnedMessage): Promise<boolean>;

  /** Clients discard what they have cached of the folder. Problem('FolderNotFound') */
  renewUidValidity(folderId: number): Promise<void>;

  /** Returns the undo. Listeners are called synchronously, in log order, before the change is committed. */
  listen(folderId: number, listener: (event: FolderEvent) => void): () => void;
  /** The same for what may change which folders a mailbox sees, its subscriptions, or their metadata. */
  listenToOutline(mailboxId: number, listener: (lsn: number) => void): () => void;
}

export interface MessagePlace {
  readonly folder: Pick<Folder, 'id' | 'mailboxId'>;
  readonly uid: number;
}

export interface DeliveryOptions {
  /** Absent: of each mailbox only its own domain is known to be ours. */
  readonly site?: MailSite | undefined;
  /** Hears where the message goes, before that is committed. */
  readonly onPlanned?: (destinations: readonly Destination[]) => void;
}

export interface AppendResult {
  readonly uidValidity: number;
  /** None for a command that was said again, when another copy has brought its messages back first. */
  readonly uids: readonly number[];
}

export interface CopyOptions {
  /** Flags that go along; all of them unless it is given. */
  readonly keeps?: FlagMask;
  readonly once?: IdempotencyKey | undefined;
}

export interface CopyResult {
  readonly uidValidity: number;
  readonly sourceUids: readonly number[];
  /** targetUids[i] is the copy of sourceUids[i]. */
  readonly targetUids: readonly number[];
}
