/** One mailbox of a restored copy, as a source to merge from. */

import { Problem } from '../../base/problem.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { MAX_UID } from '../../mail/limits.ts';
import type { Packs } from '../../store/bodies/packs.ts';
import type { Mailbox, MessageRow } from '../../store/mail-types.ts';
import type { Queries } from '../../store/queries.ts';
import type { MailSource, SourceMessage } from '../merge/merge-mailbox.ts';

const ROWS_AT_ONCE = 1_000;

interface BackedUp extends SourceMessage {
  readonly bodyId: number;
}

/**
 * Finds a mailbox by its address in the backup, or by its GUID. The GUID also finds one that was removed at that time,
 * but not the outdated source or the incomplete target of a move.
 */
export function mailboxInBackup(queries: Queries, name: string): Mailbox | undefined {
  if (name.includes('@')) return queries.mailboxByAddress(name);
  const found = queries.mailboxByGuid(name.toLowerCase());
  const isElsewhere = found?.isRemoved && queries.recipients.moveOf(found.mailbox.id).storageGroup !== undefined;
  return isElsewhere ? undefined : found?.mailbox;
}

/** `name` is an address or a GUID, as in mailboxInBackup. Problem('MailboxNotFound') */
export function backupMail(
  { queries, packs }: { readonly queries: Queries; readonly packs: Packs },
  name: string,
): MailSource<BackedUp> & { readonly mailbox: Mailbox } {
  const mailbox = mailboxInBackup(queries, name);
  if (mailbox === undefined)
    throw new Problem('MailboxNotFound', `Cannot restore ${name}: the backup has no such mailbox.`);
  return {
    mailbox,
    messages: queries
      .folders(mailbox.id)
      .filter(isMailFolder)
      .flatMap((folder) => messagesOf(queries, folder.id, folder.name)),
    subscriptions: queries.subscriptions(mailbox.id),
    read: ({ bodyId }) => {
      const contents = queries.contents(bodyId);
      if (contents === undefined)
        throw new Problem('BodyDamaged', `Cannot restore body ${bodyId}: the backup lacks it.`);
      return { bytes: contents.read(packs), source: contents.source };
    },
  };
}

/** Empty if there is no such mailbox. */
export function bodyIdsOf(queries: Queries, name: string): number[] {
  const mailbox = mailboxInBackup(queries, name);
  const folders = mailbox === undefined ? [] : queries.folders(mailbox.id);
  return folders.flatMap(({ id }) => rowsOf(queries, id).map(({ bodyId }) => bodyId));
}

function messagesOf(queries: Queries, folderId: number, folderName: string): readonly BackedUp[] {
  return rowsOf(queries, folderId).map(({ uid, bodyId, flags, keywords, sizeBytes, internalDateMs }) => {
    const crc32 = queries.contents(bodyId)?.checksum ?? 0;
    // The message gets the next UID, and keeps the POP3 id that it had on another server.
    const uidl = queries.imported.message(folderId, uid)?.uidl ?? null;
    const ids = uidl === null ? undefined : { uid: 1, uidKind: 'own' as const, uidl };
    return { folderName, bodyId, flags, keywords, sizeBytes, internalDateMs, crc32, ids };
  });
}

function rowsOf(queries: Queries, folderId: number): MessageRow[] {
  const found: MessageRow[] = [];
  for (let first = 1; ;) {
    const rows = queries.messages(folderId, first, MAX_UID, ROWS_AT_ONCE);
    found.push(...rows);
    const last = rows.at(-1);
    if (last === undefined) return found;
    first = last.uid + 1;
  }
}
