/** One mailbox of a restored copy, as a source to merge from. */
import { Problem } from '../../base/problem.ts';
import { MAX_UID } from '../../mail/limits.ts';
import type { Packs } from '../../store/bodies/packs.ts';
import type { MessageRow } from '../../store/mail-store.ts';
import type { Queries } from '../../store/queries.ts';
import type { MailSource, SourceMessage } from '../merge/merge-mailbox.ts';

const ROWS_AT_ONCE = 1_000;

interface BackedUp extends SourceMessage {
  readonly bodyId: number;
}

/** `address`: as the backup has it. Problem('MailboxNotFound') */
export function backupMail(
  { queries, packs }: { readonly queries: Queries; readonly packs: Packs },
  address: string,
): MailSource<BackedUp> {
  const mailbox = queries.mailboxByAddress(address);
  if (mailbox === undefined)
    throw new Problem('MailboxNotFound', `Cannot restore ${address}: the backup has no such mailbox.`);
  return {
    messages: queries.folders(mailbox.id).flatMap(({ id, name }) => messagesOf(queries, id, name)),
    subscriptions: queries.subscriptions(mailbox.id),
    read: ({ bodyId }) => {
      const contents = queries.contents(bodyId);
      if (contents === undefined)
        throw new Problem('BodyDamaged', `Cannot restore body ${bodyId}: the backup lacks it.`);
      return { bytes: contents.read(packs), source: contents.source };
    },
  };
}

/** Of all messages of the mailbox; none if there is no such mailbox. */
export function bodyIdsOf(queries: Queries, address: string): number[] {
  const mailbox = queries.mailboxByAddress(address);
  const folders = mailbox === undefined ? [] : queries.folders(mailbox.id);
  return folders.flatMap(({ id }) => rowsOf(queries, id).map(({ bodyId }) => bodyId));
}

function messagesOf(queries: Queries, folderId: number, folderName: string): readonly BackedUp[] {
  return rowsOf(queries, folderId).map(({ bodyId, flags, keywords, sizeBytes, internalDateMs }) => {
    const crc32 = queries.contents(bodyId)?.checksum ?? 0;
    return { folderName, bodyId, flags, keywords, sizeBytes, internalDateMs, crc32 };
  });
}

function rowsOf(queries: Queries, folderId: number): MessageRow[] {
  const found: MessageRow[] = [];
  for (let first = 1; ; ) {
    const rows = queries.messages(folderId, first, MAX_UID, ROWS_AT_ONCE);
    found.push(...rows);
    const last = rows.at(-1);
    if (last === undefined) return found;
    first = last.uid + 1;
  }
}
