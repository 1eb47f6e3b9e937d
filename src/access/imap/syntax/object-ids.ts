/** Ids of folders, messages and threads (RFC 8474). In hex and behind a letter, as its section 8.1 advises. */
import type { MessageIdentity } from '../../../mail/message/identity.ts';
import type { Folder, MailStore } from '../../../store/mail-store.ts';

type Named = Pick<Folder, 'mailboxId' | 'uidValidity'>;

export type ObjectKey = keyof MessageIdentity;

/** A folder keeps its UIDVALIDITY when it is renamed and when its mailbox moves, and no other one there has it. */
export function printMailboxId(store: MailStore, { mailboxId, uidValidity }: Named): string {
  return `(F${store.mailboxById(mailboxId)?.guid ?? ''}-${uidValidity.toString(16)})`;
}

/** For the OK of CREATE and SELECT; undefined while OBJECTID is not announced. */
export function mailboxIdCode(store: MailStore, folder: Named): string | undefined {
  return store.messageIdentities.isOffered ? `MAILBOXID ${printMailboxId(store, folder)}` : undefined;
}

/** Problem('BodyNotFound' | 'BodyDamaged') */
export function objectIdOf(store: MailStore, bodyId: number, key: ObjectKey): string {
  return `${key === 'emailId' ? 'M' : 'T'}${Buffer.from(store.messageIdentities.of(bodyId)[key]).toString('hex')}`;
}
