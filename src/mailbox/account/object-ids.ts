/** Folder, message and thread ids for all protocols (RFC 8474 1): a letter, then hex, as section 8.1 advises. */
import type { MessageIdentity } from '../../mail/message/identity.ts';
import type { Folder } from '../../store/mail-store.ts';
import type { MailQueries } from './account.ts';

/** Without `id`: a folder that was just created. */
export type NamedFolder = Pick<Folder, 'mailboxId' | 'uidValidity'> & Partial<Pick<Folder, 'id'>>;
export type ObjectKey = keyof MessageIdentity;

/** A folder keeps its own UIDVALIDITY when it is renamed and when its mailbox moves, and no other one there has it. */
export function folderObjectId(store: MailQueries, { id = 0, mailboxId, uidValidity }: NamedFolder): string {
  const own = store.imported.rows.ownValidity({ id, mailboxId, uidValidity });
  return `F${store.mailboxById(mailboxId)?.guid ?? ''}-${own.toString(16)}`;
}

/** Problem('BodyNotFound' | 'BodyDamaged') */
export function objectIdOf(store: MailQueries, bodyId: number, key: ObjectKey): string {
  return printObjectId(store.messageIdentities.of(bodyId), key);
}

export function printObjectId(identity: MessageIdentity, key: ObjectKey): string {
  return `${key === 'emailId' ? 'M' : 'T'}${Buffer.from(identity[key]).toString('hex')}`;
}
