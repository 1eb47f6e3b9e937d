/** The folders of an account as JMAP Mailboxes (RFC 8621 2), without their counts. */
import type { Steps } from '../../base/async/turns.ts';
import { sha256 } from '../../base/checksum.ts';
import { HIERARCHY_SEPARATOR, INBOX, parentNames } from '../../mail/mailbox-name.ts';
import { folderObjectId, folderObjectIds } from '../../mailbox/account/object-ids.ts';
import type { OutlineEntry } from '../../store/emails/emails.ts';
import type { Folder } from '../../store/mail-types.ts';
import { hasAll } from '../../store/sharing/rights.ts';
import type { AccountContext } from '../core/method.ts';

/** An IMAP METADATA entry, so that it moves and is deleted with its folder. */
export const SORT_ORDER_ENTRY = '/private/vendor/holdfast/sortorder';
/** The METADATA entry for the roles that are not an IMAP special use. The server gives them no meaning. */
export const ROLE_ENTRY = '/private/vendor/holdfast/role';
export const FURTHER_ROLES = ['important', 'memos', 'outbox', 'scheduled', 'snoozed', 'templates'];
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

/** Parents precede their children. All folders are read in the first step, so no rename is seen in part. */
export function mailboxOutline(context: AccountContext): Promise<MailboxEntry[]> {
  return context.account.slice.through(outlineInSteps(context));
}

function* outlineInSteps(context: AccountContext): Steps<MailboxEntry[]> {
  const { account, store, mailbox } = context;
  const listed = context.folders();
  const subscriptions = new Set(account.subscriptions().map((name) => name.normalize()));
  // A visitor's subscriptions are in another storage group, and clients hide the folders that lack one.
  const isSubscribed = (folder: Folder) => account.isVisitor || subscriptions.has(account.nameOf(folder).normalize());
  const subscribed = new Set(listed.filter(isSubscribed));
  const ids = folderObjectIds(store, mailbox, listed);
  const annotatedIds = store.settings.annotatedFolderIds(mailbox.id, account.mailboxId);
  const folders = new Map<string, Folder | undefined>();
  const aboveSubscribed = new Set<string>();
  for (const folder of listed) {
    for (const path of parentNames(folder.name)) {
      if (!folders.has(path)) folders.set(path, undefined);
      if (subscribed.has(folder)) aboveSubscribed.add(path);
    }
    folders.set(folder.name, folder);
    if (account.slice.isOver()) yield;
  }
  const entries = new Map<string, MailboxEntry>();
  const roles = new Set<string>();
  for (const [path, folder] of folders) {
    const parentId = entries.get(path.slice(0, Math.max(0, path.lastIndexOf(HIERARCHY_SEPARATOR))))?.id ?? null;
    // The right to read the annotations may have been revoked since the first step.
    const isAnnotated = folder !== undefined && annotatedIds.has(folder.id) && hasAll(account.rightsIn(folder), 'l');
    const entry = folder
      ? folderEntry(
          context,
          folder,
          { parentId, isSubscribed: subscribed.has(folder) },
          { id: ids.get(folder.id), isAnnotated },
        )
      : placeholderEntry(context, path, { parentId, isSubscribed: aboveSubscribed.has(path) });
    // An IMAP client can store the same role for several folders.
    const { role } = entry.properties;
    const isRepeated = role !== null && roles.size === roles.add(role).size;
    entries.set(path, isRepeated ? { ...entry, properties: { ...entry.properties, role: null } } : entry);
    if (account.slice.isOver()) yield;
  }
  return [...entries.values()];
}

type Place = Pick<MailboxEntry['properties'], 'parentId' | 'isSubscribed'>;

/** `known` saves the lookups that a caller has made for all folders at once. */
export function folderEntry(
  context: AccountContext,
  folder: Folder,
  { parentId, isSubscribed }: Place,
  known?: { readonly id: string | undefined; readonly isAnnotated: boolean },
): MailboxEntry {
  const { account, store } = context;
  const path = folder.name;
  const annotations = known?.isAnnotated === false ? [] : account.annotations(folder, 'private');
  const stored = (entry: string): string => annotations.find(({ name }) => name === entry)?.value.toString() ?? '';
  // An IMAP client can store any value in these entries.
  const order = Number(stored(SORT_ORDER_ENTRY));
  const furtherRole = FURTHER_ROLES.find((role) => role === stored(ROLE_ENTRY));
  const properties = {
    name: nameOf(path),
    parentId,
    role: path === INBOX ? 'inbox' : (folder.specialUse?.slice(1).toLowerCase() ?? furtherRole ?? null),
    sortOrder: Number.isInteger(order) && order > 0 && order <= MAX_SORT_ORDER ? order : 0,
    isSubscribed,
    myRights: rightsOf(account.rightsIn(folder), path === INBOX),
  };
  return { id: known?.id ?? folderObjectId(store, folder), folderId: folder.id, path, folder, properties };
}

function placeholderEntry({ role }: AccountContext, path: string, { parentId, isSubscribed }: Place): MailboxEntry {
  const name = nameOf(path);
  const myRights = rightsOf(role === 'grantee' ? '' : 'k', path === INBOX);
  const properties = { name, parentId, role: null, sortOrder: 0, isSubscribed, myRights };
  return { id: placeholderId(path), folderId: undefined, path, folder: undefined, properties };
}

export function placeholderId(path: string): string {
  return `N${sha256(Buffer.from(path)).toString('hex', 0, 16)}`;
}

/** The name of the Mailbox with this path. */
function nameOf(path: string): string {
  return path === INBOX ? 'Inbox' : path.slice(path.lastIndexOf(HIERARCHY_SEPARATOR) + 1).normalize();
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
