/** Reads a mailbox from its active copy, folder by folder, for who writes it to files. */
import { decode } from '../../base/binary.ts';
import { isProblem } from '../../base/problem.ts';
import { call } from '../../base/wire/method.ts';
import { messageMethods } from '../../copy-api/message-methods.ts';
import { type ExportedMessage, exportedPage } from '../../mailbox/message-export.ts';
import type { ExportedFile } from '../../store/data/data-kind.ts';
import { heldMessages, type MergePort, patiently } from '../merge/merge-mailbox.ts';

export interface ExportedFolder {
  readonly id: number;
  readonly name: string;
  readonly messages: number;
}

/** Those with messages. */
export async function foldersOf(port: MergePort, address: string): Promise<readonly ExportedFolder[]> {
  const held = await patiently(port.rest, () => heldMessages(port, address));
  const byFolder = Map.groupBy(held, ({ folderId }) => folderId);
  return [...byFolder].map(([id, messages]) => ({
    id,
    name: messages[0]?.folderName ?? '',
    messages: messages.length,
  }));
}

/** What it has beside its mail. A copy of the previous release gives none of it. */
export async function filesOf(port: MergePort, address: string): Promise<readonly ExportedFile[]> {
  try {
    return await patiently(port.rest, () => call(port, messageMethods.exportFiles, { address }));
  } catch (error) {
    if (isProblem(error, 'UnknownMethod')) return [];
    throw error;
  }
}

/** Page by page. What comes while it reads comes too. */
export async function* messagesOf(port: MergePort, folderId: number): AsyncGenerator<readonly ExportedMessage[]> {
  for (let afterUid = 0; ; ) {
    const question = { folderId, afterUid };
    const page = decode(
      exportedPage,
      await patiently(port.rest, () => call(port, messageMethods.exportMessages, question)),
    );
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    afterUid = last.uid;
  }
}
