/**
 * Messages of a mailbox with all that is known of them, page by page, for who writes them to files. Only hosts that
 * have copies get them: they hold all mail anyway.
 */
import { ByteReader, ByteWriter } from '../base/bytes.ts';
import { messageMethods } from '../copy-api/message-methods.ts';
import { MAX_UID } from '../mail/limits.ts';
import { readDate, readList, writeDate, writeList } from '../store/database/fact-fields.ts';
import { committed } from './committed.ts';

export interface ExportedMessage {
  readonly uid: number;
  readonly flags: number;
  readonly keywords: readonly string[];
  readonly internalDateMs: number;
  readonly bytes: Buffer;
}

/** A page ends behind the message with which it is this long. */
const PAGE_BYTES = 1024 * 1024;
const PAGE_MESSAGES = 200;

export const exportAnswer = committed(messageMethods.exportMessages, (store, { folderId, afterUid }) => {
  const page: ExportedMessage[] = [];
  let sizeBytes = 0;
  for (const row of store.messages(folderId, afterUid + 1, MAX_UID, PAGE_MESSAGES)) {
    if (sizeBytes >= PAGE_BYTES) break;
    page.push({ ...row, bytes: store.body(row.bodyId) });
    sizeBytes += row.sizeBytes;
  }
  return encodePage(page);
});

function encodePage(page: readonly ExportedMessage[]): Buffer {
  const writer = new ByteWriter(page.reduce((sum, { bytes }) => sum + bytes.length + 256, 256));
  writeList(writer, page, ({ uid, flags, keywords, internalDateMs, bytes }) => {
    writeList(writer.varint(uid).varint(flags), keywords, (keyword) => writer.string(keyword));
    writeDate(writer, internalDateMs).bytes(bytes);
  });
  return writer.finish();
}

/** None: the folder has no more. Problem('Malformed') */
export function decodePage(encoded: Uint8Array): readonly ExportedMessage[] {
  const reader = new ByteReader(encoded);
  const page = readList(reader, () => ({
    uid: reader.varint(),
    flags: reader.varint(),
    keywords: readList(reader, () => reader.string()),
    internalDateMs: readDate(reader),
    bytes: reader.bytes(),
  }));
  reader.end();
  return page;
}
