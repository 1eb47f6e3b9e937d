/** Folder, message and thread ids for all protocols (RFC 8474 1): a letter, then hex, as section 8.1 advises. */
import { present } from '../../base/assert.ts';
import { printFolderId } from '../../mail/mailbox-name.ts';
import type { MessageIdentity } from '../../mail/message/identity.ts';
import type { Folder, Mailbox } from '../../store/mail-types.ts';
import type { MailQueries } from './mail-queries.ts';

/** `id` is absent for a folder that was just created. */
export type NamedFolder = Pick<Folder, 'mailboxId' | 'uidValidity'> & Partial<Pick<Folder, 'id'>>;
export type ObjectKey = keyof MessageIdentity;

/** The id derives from the folder's own UIDVALIDITY, which is unique in its mailbox and survives renames and moves. */
export function folderObjectId(
  store: Pick<MailQueries, 'imported' | 'mailboxById'>,
  { id = 0, mailboxId, uidValidity }: NamedFolder,
): string {
  const own = store.imported.rows.ownValidity({ id, mailboxId, uidValidity });
  return printFolderId(store.mailboxById(mailboxId)?.guid ?? '', own);
}

/** By folder id, for many folders of one mailbox. */
export function folderObjectIds(
  store: Pick<MailQueries, 'imported'>,
  mailbox: Mailbox,
  folders: readonly Folder[],
): Map<number, string> {
  const withOwn = store.imported.rows.withOwnValidity(folders);
  return new Map(withOwn.map(({ id, uidValidity }) => [id, printFolderId(mailbox.guid, uidValidity)]));
}

export function foldersByObjectId(
  store: Pick<MailQueries, 'imported'>,
  mailbox: Mailbox,
  folders: readonly Folder[],
): Map<string, Folder> {
  const ids = folderObjectIds(store, mailbox, folders);
  return new Map(folders.map((folder) => [present(ids.get(folder.id), 'Each folder has an id'), folder]));
}

/** Problem('BodyNotFound' | 'BodyDamaged') */
export function emailIdOf(store: MailQueries, bodyId: number): string {
  return printObjectId(store.messageIdentities.of(bodyId), 'emailId');
}

/** A thread id is final only after `EmailIndex.decideThreads` or `catchUp`. Problem('BodyNotFound' | 'BodyDamaged') */
export function objectIdOf(store: MailQueries, mailboxId: number, bodyId: number, key: ObjectKey): string {
  return key === 'emailId'
    ? emailIdOf(store, bodyId)
    : threadIdOf(store, mailboxId, store.messageIdentities.of(bodyId));
}

export function threadIdOf({ emailIndex }: MailQueries, mailboxId: number, identity: MessageIdentity): string {
  return printObjectId({ ...identity, threadId: emailIndex.threads.of(mailboxId, identity.threadId) }, 'threadId');
}

export function printObjectId(identity: MessageIdentity, key: ObjectKey): string {
  return `${key === 'emailId' ? 'M' : 'T'}${Buffer.from(identity[key]).toString('hex')}`;
}
