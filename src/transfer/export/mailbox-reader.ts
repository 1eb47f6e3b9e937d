/** Reads a mailbox from its active copy, folder by folder, for an export. */
import { decode } from '../../base/binary.ts';
import { call } from '../../base/wire/method.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { isCollectionFolder } from '../../mail/collection-names.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { type ExportedMessage, exportedPage } from '../../mailbox/handlers/export-handlers.ts';
import type { ExportedFile } from '../../store/data/data-kind.ts';
import { plainUidl } from '../../store/imported/imported-rows.ts';
import { folderIdsOf, heldMessages, type MergePort, withRetries } from '../merge/merge-mailbox.ts';
import type { WrittenIds } from './maildir-writer.ts';

export interface ExportedFolder {
  readonly id: number;
  readonly name: string;
  readonly messages: number;
  /** Undefined for a folder that was created while the mailbox was being listed. */
  readonly ids: WrittenIds | undefined;
}

/** The folders that have messages. */
export async function foldersOf(port: MergePort, address: string): Promise<readonly ExportedFolder[]> {
  const known = await folderIdsOf(port, address);
  const held = await withRetries(port.rest, () => heldMessages(port, address, true));
  const mail = held.filter(({ folderName }) => !isCollectionFolder(folderName));
  const folders = new Map(known.map((folder) => [folder.id, folder]));
  return [...Map.groupBy(mail, ({ folderId }) => folderId)].map(([id, messages]) => {
    const [name, folder] = [messages[0]?.folderName ?? '', folders.get(id)];
    const uidls = new Map(messages.flatMap(({ uid, imported }) => (imported?.uidl ? [[uid, imported.uidl]] : [])));
    const uidlOf = (uid: number): string => uidls.get(uid) ?? plainUidl(uid, folder?.ownValidity ?? 0);
    const ids = folder && { ...folder, uidlOf: name === INBOX ? uidlOf : undefined };
    return { id, name, messages: messages.length, ids };
  });
}

/** The mailbox's data other than mail. */
export function filesOf(port: MergePort, address: string): Promise<readonly ExportedFile[]> {
  return withRetries(port.rest, () => call(port, messageMethods.exportFiles, { address }));
}

/** Yields a folder's messages in pages, including those that arrive during the export. */
export async function* messagesOf(port: MergePort, folderId: number): AsyncGenerator<readonly ExportedMessage[]> {
  for (let afterUid = 0; ;) {
    const request = { folderId, afterUid };
    const page = decode(
      exportedPage,
      await withRetries(port.rest, () => call(port, messageMethods.exportMessages, request)),
    );
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    afterUid = last.uid;
  }
}
