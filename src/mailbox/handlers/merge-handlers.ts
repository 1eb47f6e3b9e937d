/**
 * Handles a restore's requests to list and add messages. They are added like an APPEND, so they are replicated and
 * count towards the quota. Messages that were once delivered keep their trace.
 */

import * as b from '../../base/binary.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { RequestOf, ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { MAX_KEYWORDS, MAX_UID } from '../../mail/limits.ts';
import { privateFolderName } from '../../mail/mailbox-name.ts';
import { parseMessageInTurns } from '../../mail/message/mime.ts';
import { date, sourceFields, uid } from '../../store/database/fact-fields.ts';
import { UIDL, uidKind } from '../../store/imported/imported-facts.ts';
import type { WantedIds } from '../../store/imported/imported-mail.ts';
import type { Folder, MessageSource, NewMessage } from '../../store/mail-types.ts';
import { type CopyHandler, type CopyStore, committed, mailboxAt } from '../committed.ts';

/** Messages for one folder of a mailbox, which is created if it is missing. */
export interface MessageImport {
  readonly address: string;
  readonly folderName: string;
  readonly messages: readonly (Omit<NewMessage, 'structure'> & { readonly ids?: WantedIds | undefined })[];
}

const importedMessage = b.struct({
  flags: b.u32,
  // One more may hold read marks.
  keywords: b.list(b.string, MAX_KEYWORDS + 1),
  internalDateMs: date,
  bytes: b.mapped(
    b.bytes,
    (bytes: Buffer) => bytes,
    (view): Buffer => Buffer.from(view),
  ),
  source: b.struct(sourceFields),
});
const importFields = {
  address: b.string,
  folderName: b.string,
  messages: b.list(importedMessage, directoryLimits.maxImportedMessages),
};
export const messageImport = b.struct(importFields);
const uidl = b.checked('a POP3 id', b.string, (text) => !UIDL.test(text) && 'it is not visible ASCII');
const wantedIds = b.struct({ uid, uidKind, uidl: b.optional(uidl, null) });
/** `ids`: one for each message. Absent if no message has any. */
const importWithIds = b.struct({ ...importFields, ids: b.added(b.list(b.optional(wantedIds, undefined)), []) });

export type MailboxContents = ResponseOf<typeof messageMethods.contents>;

export const mergeHandlers: readonly CopyHandler[] = [
  committed(messageMethods.contents, contentsOf),
  committed(messageMethods.importMessages, async (store, body, { yieldTurn }) => {
    const { address, folderName, messages, ids } = b.decode(importWithIds, body);
    const parsed = [];
    for (const [index, each] of messages.entries())
      parsed.push({ ...each, structure: await parseMessageInTurns(each.bytes, yieldTurn), ids: ids[index] });
    const folder = await folderFor(store, mailboxAt(store, address).id, folderName);
    await (ids.length === 0 ? store.append(folder.id, parsed) : store.imported.append(folder.id, parsed));
    store.emailIndex.builds.noteFilled(folder.mailboxId);
  }),
  committed(messageMethods.importFolders, async (store, { address, folders }) => {
    const { id } = mailboxAt(store, address);
    const refused: { name: string; why: string }[] = [];
    for (const folder of folders) {
      try {
        await importFolder(store, id, folder);
      } catch (error) {
        if (!isProblem(error, 'TooManyFolders') && !isProblem(error, 'FolderNameInvalid')) throw error;
        refused.push({ name: folder.name, why: messageOf(error) });
      }
    }
    return refused;
  }),
  committed(messageMethods.restoreData, (store, { address, saved }) =>
    store.data.restore(mailboxAt(store, address).id, saved),
  ),
  committed(messageMethods.restoreObjects, (store, { address, ...merge }) =>
    store.collections.merge(mailboxAt(store, address).id, merge),
  ),
  committed(messageMethods.exportFiles, (store, { address }) => store.data.files(mailboxAt(store, address).id)),
  committed(messageMethods.subscribe, async (store, { address, folderNames }) => {
    const { id } = mailboxAt(store, address);
    const subscribed = new Set(store.subscriptions(id));
    for (const name of folderNames) if (!subscribed.has(name)) await store.setSubscribed(id, name, true);
  }),
];

function contentsOf(
  store: CopyStore,
  { address, afterFolderId, afterUid, withIds }: RequestOf<typeof messageMethods.contents>,
): MailboxContents {
  const folders = store.folders(mailboxAt(store, address).id).toSorted((one, other) => one.id - other.id);
  const messages: MailboxContents['messages'][number][] = [];
  for (const { id, name } of folders.filter((folder) => folder.id >= afterFolderId)) {
    const room = directoryLimits.maxContentsPerRequest - messages.length;
    if (room === 0) break;
    const first = id === afterFolderId ? afterUid + 1 : 1;
    for (const { uid, bodyId, sizeBytes, internalDateMs } of store.messages(id, first, MAX_UID, room)) {
      const content = { sizeBytes, crc32: store.checksum(bodyId), internalDateMs };
      const imported = withIds && store.imported.rows.message(id, uid);
      messages.push({ folderId: id, folderName: name, uid, ...content, ...(imported && { imported }) });
    }
  }
  return { messages, isEnd: messages.length < directoryLimits.maxContentsPerRequest };
}

/**
 * A new folder is subscribed, or its owner's client would not show the restored messages. It does not inherit its
 * parent's rights: the folder that it replaces may have been private.
 */
export async function folderFor(store: CopyStore, mailbox: number, name: string): Promise<Folder> {
  const found = store.folderByName(mailbox, name) ?? store.folderByName(mailbox, privateFolderName(name));
  if (found !== undefined) return found;
  const made = await store.createFolder(mailbox, privateFolderName(name), undefined, undefined, true);
  await store.setSubscribed(mailbox, made.name, true);
  return made;
}

/** A first import leaves the subscription of a folder that has held mail alone, since its user may have chosen it. */
async function importFolder(
  store: CopyStore,
  mailbox: number,
  { name, isSubscribed, isRepeated }: RequestOf<typeof messageMethods.importFolders>['folders'][number],
): Promise<void> {
  // On a repeated import, a missing folder means that the user has deleted or renamed it.
  if (isRepeated && store.folderByName(mailbox, name) === undefined) return;
  const folder = await folderFor(store, mailbox, name);
  if (isSubscribed !== null && (isRepeated || folder.uidNext === 1))
    await store.setSubscribed(mailbox, folder.name, isSubscribed);
}

export function encodeImport({ address, folderName, messages }: MessageImport): Buffer {
  const roomBytes = messages.reduce((sum, { bytes, source }) => sum + bytes.length + roomFor(source) + 256, 4_096);
  const sourced = messages.map((message) => ({ ...message, source: message.source ?? { sender: null, trace: null } }));
  const ids = messages.map((message) => message.ids);
  if (ids.some((each) => each !== undefined))
    return b.encode(importWithIds, { address, folderName, messages: sourced, ids }, roomBytes);
  return b.encode(messageImport, { address, folderName, messages: sourced }, roomBytes);
}

function roomFor(source: MessageSource | undefined): number {
  return 4 * ((source?.sender?.length ?? 0) + (source?.trace?.length ?? 0));
}
