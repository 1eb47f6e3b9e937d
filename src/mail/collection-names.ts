/**
 * The names of the folders that hold calendars and address books. They start with the hierarchy separator, which no
 * mail folder's name can (mailbox-name.ts), so neither IMAP, JMAP nor a Sieve script can name one.
 */
import { MAX_COLLECTION_NAME_BYTES } from './limits.ts';
import { hasControl } from './mailbox-name.ts';

const PREFIXES = { calendar: '/Calendars/', addressBook: '/Contacts/', scheduling: '/Scheduling/' } as const;

export type CollectionKind = keyof typeof PREFIXES;
export const COLLECTION_KINDS = Object.keys(PREFIXES) as readonly CollectionKind[];

export interface CollectionName {
  readonly kind: CollectionKind;
  /** The last segment of the collection's URL. It never changes; users see a display name. */
  readonly name: string;
}

export const DEFAULT_CALENDAR = { kind: 'calendar', name: 'default' } as const;
export const DEFAULT_ADDRESS_BOOK = { kind: 'addressBook', name: 'default' } as const;
/** RFC 6638 2.2 */
export const SCHEDULING_INBOX = { kind: 'scheduling', name: 'inbox' } as const;
/** The outlines of meetings that were deleted, or that a room has declined. No client sees it. */
export const ENDED_MEETINGS = { kind: 'scheduling', name: 'ended' } as const;
/** Who has sent which version of an outside meeting (dav/scheduling/offers.ts). No client sees it. */
export const OFFERED_MEETINGS = { kind: 'scheduling', name: 'offered' } as const;
/** The user's own properties of homes and of shared collections. No client sees it. */
export const PERSONAL_PROPERTIES = { kind: 'scheduling', name: 'personal' } as const;
/** Delivered invitations and replies that have not been applied to a calendar yet. It holds mail, not objects. */
export const PENDING_FOLDER = `${PREFIXES.scheduling}pending`;
/**
 * Mail passes through this folder to become a deleted item that only administrators see, as if it came from the inbox.
 */
export const HIDDEN_FOLDER = '/Hidden';

/**
 * Other people fill these folders and the user cannot empty them, so they have their own limits instead of her quota.
 */
export const UNCOUNTED_FOLDERS = [
  PENDING_FOLDER,
  ...[SCHEDULING_INBOX, ENDED_MEETINGS, OFFERED_MEETINGS].map(folderNameOf),
];

export function isCollectionFolder(folderName: string): boolean {
  return folderName.startsWith('/');
}

export function isMailFolder({ name }: { readonly name: string }): boolean {
  return !isCollectionFolder(name);
}

export function folderNameOf({ kind, name }: CollectionName): string {
  return PREFIXES[kind] + name.normalize('NFC');
}

/** Undefined for a mail folder, and for a name that no collection may have. */
export function collectionOf(folderName: string): CollectionName | undefined {
  const kind = COLLECTION_KINDS.find((each) => folderName.startsWith(PREFIXES[each]));
  const name = kind && folderName.slice(PREFIXES[kind].length);
  return kind && name && isUrlName(name, MAX_COLLECTION_NAME_BYTES) ? { kind, name } : undefined;
}

/** The prefix of the collections that Restore-Mailbox -TargetFolder creates. A hash follows. */
export const RESTORED_PREFIX = 'restored-';

/**
 * Such a collection holds old versions of objects that may exist elsewhere, so scheduling and later restores ignore it.
 */
export function isRestoredCopy({ name }: CollectionName): boolean {
  return name.startsWith(RESTORED_PREFIX) && /^[0-9a-f]{24}$/.test(name.slice(RESTORED_PREFIX.length));
}

export function isScheduled(collection: CollectionName): boolean {
  return collection.kind === 'calendar' && !isRestoredCopy(collection);
}

const DEFAULT_NAMES = { calendar: 'Calendar', addressBook: 'Contacts', scheduling: 'Inbox' };

export function displayNameOf({ kind, name }: CollectionName, displayName: string | undefined): string {
  return displayName ?? (name === 'default' || kind === 'scheduling' ? DEFAULT_NAMES[kind] : name);
}

/** How commands name a collection, as Exchange does: `\Calendar`, `\Calendar\Projects`, `\Contacts`. */
export function collectionPath({ kind, name }: CollectionName, displayName?: string): string {
  if (kind === 'scheduling') return '\\Scheduling';
  return `\\${DEFAULT_NAMES[kind]}${name === 'default' ? '' : `\\${displayName ?? name}`}`;
}

/** Commands compare paths in this form, so that either separator and any case may be typed. */
export function foldedPath(path: string): string {
  return path.replaceAll('/', '\\').normalize('NFC').toLowerCase();
}

/** Whether the name can be a segment of a URL path, once it is percent-encoded. */
export function isUrlName(name: string, maxBytes: number): boolean {
  if (name === '' || name === '.' || name === '..' || Buffer.byteLength(name) > maxBytes) return false;
  return name.isWellFormed() && !name.includes('/') && !hasControl(name);
}
