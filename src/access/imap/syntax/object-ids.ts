/** Prints a folder's MAILBOXID (RFC 8474 4). */

import type { MailQueries } from '../../../mailbox/account/mail-queries.ts';
import { folderObjectId, type NamedFolder } from '../../../mailbox/account/object-ids.ts';

export function printMailboxId(store: MailQueries, folder: NamedFolder): string {
  return `(${folderObjectId(store, folder)})`;
}

/** For the OK of CREATE and SELECT. */
export function mailboxIdCode(store: MailQueries, folder: NamedFolder): string {
  return `MAILBOXID ${printMailboxId(store, folder)}`;
}
