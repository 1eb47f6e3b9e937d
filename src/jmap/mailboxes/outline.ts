/** The folders of an account as JMAP Mailboxes (RFC 8621 2), without their counts. */
import { sha256 } from '../../base/checksum.ts';
import { HIERARCHY_SEPARATOR, INBOX, parentNames } from '../../mail/mailbox-name.ts';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import type { OutlineEntry } from '../../store/emails/emails.ts';
import type { Folder } from '../../store/mail-store.ts';
import { hasAll } from '../../store/sharing/rights.ts';
import type { AccountContext } from '../core/method.ts';

/** An IMAP METADATA entry, so that it moves and is deleted with its folder. */
export const SORT_ORDER_ENTRY = '/private/vendor/holdfast/sortorder';
export const MAX_SORT_ORDER = 2 ** 31 - 1;

export interface MailboxEntry extends OutlineEntry {
  /** The full name in the owner's mailbox. */
  readonly path: string;
  /** Undefined for a parent that was deleted through IMAP, or that the user may not list. */
  readonly folder: Folder | undefined;
  readonly properties: {
    readonly name: string;
    readonly parentId: string | null;
    readonly role: string | null;
    readonly sortOrder: number;
    readonly isSubscribed: boolean;
    readonly myRights: ReturnType<typeof rightsOf>;
  };
}

/** Parents precede their children. */
export function mailboxOutline(context: AccountContext): MailboxEntry[] {
  const { account, store, role } = context;
  const folders = new Map(context.folders().map((folder) => [folder.name, folder]));
  const subscriptions = new Set(account.subscriptions().map((name) => name.normalize()));
  const isSubscribed = (folder: Folder): boolean => subscriptions.has(account.nameOf(folder).normalize());
  const subscribedPaths = folders.values().flatMap((folder) => (isSubscribed(folder) ? withParents(folder.name) : []));
  const aboveSubscribed = new Set(subscribedPaths);
  const entries = new Map<string, MailboxEntry>();
  for (const path of new Set(folders.keys().flatMap(withParents))) {
    const folder = folders.get(path);
    const end = path.lastIndexOf(HIERARCHY_SEPARATOR);
    const rights = folder ? account.rightsIn(folder) : role === 'grantee' ? '' : 'k';
    const properties = {
      name: path === INBOX ? 'Inbox' : path.slice(end + 1).normalize(),
      parentId: entries.get(path.slice(0, Math.max(0, end)))?.id ?? null,
      role: folder?.name === INBOX ? 'inbox' : (folder?.specialUse?.slice(1).toLowerCase() ?? null),
      sortOrder: folder ? sortOrderOf(context, folder) : 0,
      isSubscribed: folder ? isSubscribed(folder) : aboveSubscribed.has(path),
      myRights: rightsOf(rights, path === INBOX),
    };
    const id = folder ? folderObjectId(store, folder) : `N${sha256(Buffer.from(path)).toString('hex', 0, 16)}`;
    entries.set(path, { id, folderId: folder?.id, path, folder, properties });
  }
  return [...entries.values()];
}

function withParents(path: string): string[] {
  return [...parentNames(path), path];
}

/** An IMAP client can store any value in the entry. */
function sortOrderOf({ account }: AccountContext, folder: Folder): number {
  const entry = account.annotations(folder, 'private').find(({ name }) => name === SORT_ORDER_ENTRY);
  const value = Number(entry?.value.toString());
  return Number.isInteger(value) && value > 0 && value <= MAX_SORT_ORDER ? value : 0;
}

function rightsOf(letters: string, isInbox: boolean) {
  const has = (needed: string): boolean => hasAll(letters, needed);
  return {
    mayReadItems: has('r'),
    mayAddItems: has('i'),
    mayRemoveItems: has('te'),
    maySetSeen: has('s'),
    maySetKeywords: has('w'),
    mayCreateChild: has('k'),
    mayRename: has('x') && !isInbox,
    mayDelete: has('x') && !isInbox,
    maySubmit: has('p'),
  };
}
