/**
 * What a restore asks of the active copy: which messages a mailbox holds, and to take some of a backup in. They come in
 * as a client's APPEND would bring them, by ordinary records, so they reach every copy and count for the limits; those
 * that were delivered once bring along by whom and from where.
 */
import { ByteReader, ByteWriter } from '../base/bytes.ts';
import { Problem } from '../base/problem.ts';
import type { AnswerOf, QuestionOf } from '../base/wire/method.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { messageMethods } from '../copy-api/message-methods.ts';
import { MAX_KEYWORDS, MAX_UID } from '../mail/limits.ts';
import { parseMessage } from '../mail/message/mime.ts';
import { readDate, readOptionalString, writeDate, writeOptionalString } from '../store/database/fact-fields.ts';
import type { Folder, MessageSource, NewMessage } from '../store/mail-store.ts';
import { type CopyAnswer, type CopyStore, committed, mailboxAt } from './committed.ts';

/** Messages for one folder of a mailbox, which is made when it is not there. */
export interface MessageImport {
  readonly address: string;
  readonly folderName: string;
  readonly messages: readonly Omit<NewMessage, 'structure'>[];
}

export type MailboxContents = AnswerOf<typeof messageMethods.contents>;

export const mergeAnswers: readonly CopyAnswer[] = [
  committed(messageMethods.contents, contentsOf),
  committed(messageMethods.importMessages, async (store, body) => {
    const { address, folderName, messages } = decodeImport(body);
    const folder = await folderFor(store, mailboxAt(store, address).id, folderName);
    const parsed = messages.map((message) => ({ ...message, structure: parseMessage(message.bytes) }));
    await store.append(folder.id, parsed);
  }),
  committed(messageMethods.subscribe, async (store, { address, folderNames }) => {
    const { id } = mailboxAt(store, address);
    const subscribed = new Set(store.subscriptions(id));
    for (const name of folderNames) if (!subscribed.has(name)) await store.setSubscribed(id, name, true);
  }),
];

function contentsOf(
  store: CopyStore,
  { address, afterFolderId, afterUid }: QuestionOf<typeof messageMethods.contents>,
): MailboxContents {
  const folders = store.folders(mailboxAt(store, address).id).toSorted((one, other) => one.id - other.id);
  const messages: MailboxContents['messages'][number][] = [];
  for (const { id, name } of folders.filter((folder) => folder.id >= afterFolderId)) {
    const room = directoryLimits.maxContentsPerQuestion - messages.length;
    if (room === 0) break;
    const first = id === afterFolderId ? afterUid + 1 : 1;
    for (const { uid, bodyId, sizeBytes, internalDateMs } of store.messages(id, first, MAX_UID, room))
      messages.push({ folderId: id, folderName: name, uid, sizeBytes, crc32: store.checksum(bodyId), internalDateMs });
  }
  return { messages, isEnd: messages.length < directoryLimits.maxContentsPerQuestion };
}

/** A new one is subscribed, or its owner's client would not show what came back. */
export async function folderFor(store: CopyStore, mailbox: number, name: string): Promise<Folder> {
  const found = store.folderByName(mailbox, name);
  if (found !== undefined) return found;
  const made = await store.createFolder(mailbox, name);
  await store.setSubscribed(mailbox, made.name, true);
  return made;
}

export function encodeImport({ address, folderName, messages }: MessageImport): Buffer {
  const roomBytes = messages.reduce((sum, { bytes, source }) => sum + bytes.length + roomFor(source) + 256, 4_096);
  const writer = new ByteWriter(roomBytes).string(address).string(folderName).varint(messages.length);
  for (const { flags, keywords, internalDateMs, bytes, source } of messages) {
    writer.u32(flags).varint(keywords.length);
    for (const keyword of keywords) writer.string(keyword);
    writeDate(writer, internalDateMs).bytes(bytes);
    writeOptionalString(writer, source?.sender ?? null);
    writeOptionalString(writer, source?.trace ?? null);
  }
  return writer.finish();
}

function roomFor(source: MessageSource | undefined): number {
  return 4 * ((source?.sender?.length ?? 0) + (source?.trace?.length ?? 0));
}

/** Problem('Malformed') */
export function decodeImport(encoded: Uint8Array): MessageImport {
  const reader = new ByteReader(encoded);
  const address = reader.string();
  const folderName = reader.string();
  const messages = Array.from({ length: countWithin(reader, directoryLimits.maxImportedMessages) }, () => ({
    flags: reader.u32(),
    keywords: Array.from({ length: countWithin(reader, MAX_KEYWORDS) }, () => reader.string()),
    internalDateMs: readDate(reader),
    bytes: Buffer.from(reader.bytes()),
    source: { sender: readOptionalString(reader), trace: readOptionalString(reader) },
  }));
  reader.end();
  return { address, folderName, messages };
}

function countWithin(reader: ByteReader, limit: number): number {
  const count = reader.count();
  if (count > limit) throw new Problem('Malformed', `Cannot read a list: ${count} items exceed ${limit}`);
  return count;
}
