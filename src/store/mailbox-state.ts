/**
 * The state of a mailbox other than its folders and messages: deleted items, limits, rights, annotations and settings.
 * The commit rule of MailStore applies: changes resolve when they are applied, and `settled` precedes any response.
 */

import type { ListEdit } from '../mail/policy/sender-lists.ts';
import { EVERYONE_GUID } from '../mail/share-levels.ts';
import type { InternalChange, InternalSettings, mailboxSettings } from '../settings/mailbox-settings.ts';
import type { ProtocolSettings } from '../settings/protocol-settings.ts';
import type { ChangeOf, ValuesOf } from '../settings/setting.ts';
import type { Folder } from './mail-types.ts';

/** Null selects the storage group's default, or for mailbox 0 the built-in one. UNLIMITED means no limit. */
export interface MailboxLimits {
  /** How long deleted items can be restored. With 0, an expunge is final. */
  readonly retentionMs: number | null;
  /** Above this size, clients and administrators are warned. */
  readonly warningBytes: number | null;
  /** Deliveries, APPEND and COPY that would exceed it are refused. */
  readonly storageBytes: number | null;
  readonly messages: number | null;
}

/** The effective limits of a mailbox, and its usage. Deleted items are not counted. */
export interface MailboxQuota {
  readonly retentionMs: number;
  readonly warningBytes: number;
  readonly storageBytes: number;
  readonly messages: number;
  readonly usedBytes: number;
  readonly usedMessages: number;
}

/** Mailbox 0 in limits: the storage group's defaults. */
export const ALL_MAILBOXES = 0;

/** A bit in the flags of a deleted item, above those of a message: only administrators see the item. */
export const HIDDEN_ITEM = 0x100;

export interface DeletedItem {
  readonly folderId: number;
  readonly uid: number;
  /** The folder's name at the time of the removal. */
  readonly folderName: string;
  readonly bodyId: number;
  readonly internalDateMs: number;
  readonly sizeBytes: number;
  readonly removedMs: number;
  /** The item was purged, or only a hold keeps it. The mailbox's user can neither see nor restore it. */
  readonly isHidden: boolean;
}

/** `collection`: a whole calendar or address book. `internal`: a message that only the server needed. */
export type ItemKind = 'mail' | 'object' | 'collection' | 'internal';

/** A place in the list of deleted items, which begins with the newest removal. */
export type ItemPosition = Pick<DeletedItem, 'removedMs' | 'folderId' | 'uid'>;

/**
 * The events and contacts that stay deleted items (collections/old-objects.ts), the hidden mail that returns, and the
 * messages that their folder has already.
 */
export type RestoreCounts = Record<'exists' | 'collides' | 'hidden' | 'duplicates', number>;

export interface RestoreOptions {
  /** The mailbox's user asks, so hidden items count as missing. */
  readonly isOwner?: boolean;
  readonly counts?: RestoreCounts;
}

/** Addresses the annotations of a folder or, with folder 0, of the whole mailbox. */
export interface AnnotationPlace {
  readonly mailboxId: number;
  readonly folderId: number;
  /** SHARED, or the mailbox whose private annotations they are. */
  readonly owner: number;
}

export const SHARED = 0;
export const WHOLE_MAILBOX = 0;

export interface Annotation {
  readonly name: string;
  readonly value: Buffer;
}

/** Each place may occur once in a call. */
export interface AnnotationChange {
  readonly place: AnnotationPlace;
  readonly values: readonly { readonly name: string; readonly value: Buffer | null }[];
}

/** A user or a group in any storage group. */
export interface Grantee {
  readonly guid: string;
  /** In a stored grant, the last address that this storage group knows. It may be another recipient's by now. */
  readonly address: string;
}

/** Rights of RFC 4314 in one folder: the letters of ALL_RIGHTS, in their order. */
export interface FolderGrant extends Grantee {
  readonly rights: string;
}

/** A user who asks for another mailbox's folders. */
export interface RightsHolder {
  readonly guid: string;
  /** The GUIDs of groups that contain the user. Memberships within this storage group count without being listed. */
  readonly groups: readonly string[];
}

/** Everybody of the owner's customer. */
export const EVERYONE: Grantee = { guid: EVERYONE_GUID, address: '' };
/** EVERYONE as a mailbox id, in records and for listeners. */
export const ANYONE = 0;
export const ALL_RIGHTS = 'lrswipkxtea';
/** The rights that full access gives. They exclude `a`: rights granted by a delegate would outlast the access. */
export const DELEGATE_RIGHTS = 'lrswipkxte';
/** The rights that read-only access to a mailbox gives. */
export const READER_RIGHTS = 'lr';

export interface MailboxSettings {
  /** The settings of settings/mailbox-settings.ts that have been set. */
  of(mailboxId: number): Partial<ValuesOf<typeof mailboxSettings> & ProtocolSettings & InternalSettings>;
  /** Problem('MailboxNotFound') */
  set(mailboxId: number, change: ChangeOf<typeof mailboxSettings> & InternalChange): Promise<void>;
  /** Problem('MailboxNotFound' | 'TooManyEntries') */
  editSenderLists(mailboxId: number, edits: readonly ListEdit[]): Promise<void>;
  /** The limits as they were set. Mailbox 0 has the storage group's defaults. */
  limits(mailboxId: number): MailboxLimits;
  /** Changes only the given limits. Problem('MailboxNotFound' | 'LimitInvalid') */
  setLimits(mailboxId: number, change: Partial<MailboxLimits>): Promise<void>;
  /** Problem('MailboxNotFound') */
  quota(mailboxId: number): MailboxQuota;
  /** As in `quota`, but also of a removed mailbox. */
  usedBytes(mailboxId: number): number;
  /** The granted rights, those of EVERYONE first. The owner has all rights and is not listed. */
  grants(folderId: number): readonly FolderGrant[];
  /** The GUIDs of the users and groups that have rights on any of the mailbox's mail folders. */
  granteesIn(mailboxId: number): readonly string[];
  /** What this user or group was granted on mail folders of this storage group. */
  rightsHeldBy(guid: string): readonly { readonly folder: Folder; readonly rights: string }[];
  /** What a user may do in a folder. Rights of EVERYONE and of groups count only for a colleague of the owner. */
  rightsOf(folderId: number, holder: RightsHolder, isColleague: boolean): string;
  /** An empty string removes all rights. Problem('FolderNotFound' | 'RightsInvalid' | 'TooManyRights') */
  setRights(folderId: number, grant: FolderGrant): Promise<void>;
  /** The mail folders of others in which the user has the right l, provided that the owner is a colleague. */
  sharedFolders(holder: RightsHolder): readonly Folder[];
  /** What an administrator has granted the user on the whole mailbox: DELEGATE_RIGHTS, READER_RIGHTS or none. */
  mailboxRightsOf(mailboxId: number, holder: RightsHolder, isColleague: boolean): string;
  /** Sorted by name. */
  annotations(place: AnnotationPlace): readonly Annotation[];
  /** The folders that have any annotation of this owner. */
  annotatedFolderIds(mailboxId: number, owner: number): ReadonlySet<number>;
  /** Null removes an annotation. The change is atomic. Problem('TooManyAnnotations' | 'FolderNotFound') */
  setAnnotations(changes: readonly AnnotationChange[]): Promise<void>;
}
