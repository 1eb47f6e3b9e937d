/**
 * The mail of a forked copy whose log no longer reaches back to the fork. Only its database has that mail, and a seed
 * is about to replace the database. So the messages are first written to the tail's folder, from where they are merged
 * back like those of log files.
 */

import * as b from '../../base/binary.ts';
import { crc32, sha256 } from '../../base/checksum.ts';
import { type Disk, joinName, readFile } from '../../log/disk.ts';
import { asCollection, propertiesOf } from '../../store/collections/collections.ts';
import { appendedFields, guid, id } from '../../store/database/fact-fields.ts';
import type { TailRecord } from '../../store/delivery/divergent-tail.ts';
import type { Folder, Mailbox, MessageRow } from '../../store/mail-types.ts';
import { MailboxStateQueries } from '../../store/mailbox-state-queries.ts';
import { StoredMessages } from '../../store/messages/stored-messages.ts';
import { Queries } from '../../store/queries.ts';
import type { Store } from '../copy-storage.ts';
import { replicationLimits } from '../limits.ts';

/** The layout of one export file, which holds messages of one folder and is followed by its CRC-32. */
const fileFields = {
  exportedMs: b.varint,
  address: b.string,
  folderName: b.string,
  folderId: id,
  messages: b.list(b.struct(appendedFields)),
  /** If a file lacks these two fields, the address identifies the mailbox. */
  guid: b.added(guid, '0'.repeat(32)),
  createdMs: b.added(b.varint, 0),
};
const exportFile = b.struct(fileFields);
/** `properties`: as JSON. */
const collectionFile = b.struct({ ...fileFields, properties: b.added(b.string, '') });
const CRC_BYTES = 4;
const FILE_NAME = /^mail-\d{8}\.bin$/;
const ROWS_PER_TURN = 1_000;

export interface ExportOptions {
  readonly store: Store;
  readonly disk: Disk;
  readonly folder: string;
  /** The last record of both histories; 0 if it is not known, and then all mail is exported. */
  readonly commonLsn: number;
  readonly wallMs: number;
  readonly yieldTurn: () => Promise<void>;
}

/** Every folder that has changed since the fork gets a file, with or without messages. Throws the disk's Problems. */
export async function exportBranch(options: ExportOptions): Promise<void> {
  const { store, disk, folder, commonLsn, wallMs } = options;
  const queries = new Queries(store.database);
  const mailboxState = new MailboxStateQueries(store.database);
  const stored = new StoredMessages(queries, store.packs);
  const lastSharedBodyId = await findLastSharedBody(queries, options);
  await disk.makeFolder(folder);
  let number = 0;
  for (const { mailbox, folder: mailFolder } of foldersOf(queries)) {
    if (mailFolder.highestModseq <= commonLsn) continue;
    const isNew = ({ bodyId }: MessageRow): boolean => bodyId > lastSharedBodyId;
    for await (const rows of batchesOf(rowsOf(queries, mailFolder, options), isNew)) {
      const messages = rows.map((row) => ({ ...row, structure: Buffer.alloc(0), bytes: stored.body(row.bodyId) }));
      const place = { ...mailbox, folderName: mailFolder.name, folderId: mailFolder.id };
      const file = { exportedMs: Math.max(0, Math.floor(wallMs)), ...place, messages };
      const bytes =
        asCollection(mailFolder) === undefined
          ? b.encode(exportFile, file)
          : b.encode(collectionFile, { ...file, properties: JSON.stringify(propertiesOf(mailboxState, mailFolder)) });
      const name = `mail-${String(++number).padStart(8, '0')}.bin`;
      await disk.writeAtomically(joinName(folder, name), Buffer.concat([bytes, b.encode(b.u32, crc32(bytes))]));
    }
  }
}

/**
 * Reads an export as records that add its messages. They are numbered from 1, so their LSNs are of epoch 0, which no
 * log has.
 */
export async function* readExport(disk: Disk, folder: string): AsyncGenerator<TailRecord> {
  const names = (await disk.list(folder)).filter((name) => FILE_NAME.test(name)).sort();
  for (const [index, name] of names.entries()) {
    const file = await readFile(disk, joinName(folder, name));
    const bytes = file.subarray(0, -CRC_BYTES);
    // A returned message is recognised by its LSN and this value, so it has to differ from export to export.
    const record = { lsn: index + 1, signature: sha256(bytes) };
    if (!file.subarray(-CRC_BYTES).equals(b.encode(b.u32, crc32(bytes)))) {
      yield { ...record, fact: undefined, fileCreatedMs: 0 };
      continue;
    }
    const { exportedMs: fileCreatedMs, folderId, messages, ...place } = b.decode(collectionFile, bytes);
    const fact = { type: 'MessagesAppended', folderId, messages } as const;
    yield { ...record, fact, fileCreatedMs, place };
  }
}

/**
 * Body ids only grow, and a message that has not changed since the fork is in both histories. A message with a later
 * body may be in both too, if only its flags have changed since; the merge skips it if its folder has the same bytes.
 */
async function findLastSharedBody(queries: Queries, options: ExportOptions): Promise<number> {
  let lastId = 0;
  for (const { folder } of foldersOf(queries)) {
    for await (const { modseq, bodyId } of rowsOf(queries, folder, options)) {
      if (modseq <= options.commonLsn) lastId = Math.max(lastId, bodyId);
    }
  }
  return lastId;
}

function* foldersOf(queries: Queries): Generator<{ mailbox: Mailbox; folder: Folder }> {
  for (const mailbox of queries.mailboxes()) {
    for (const folder of queries.folders(mailbox.id)) yield { mailbox, folder };
  }
}

async function* rowsOf(queries: Queries, folder: Folder, { yieldTurn }: ExportOptions): AsyncGenerator<MessageRow> {
  for (let firstUid = 1; firstUid < folder.uidNext; await yieldTurn()) {
    const rows = queries.messages(folder.id, firstUid, folder.uidNext, ROWS_PER_TURN);
    yield* rows;
    firstUid = (rows.at(-1)?.uid ?? folder.uidNext) + 1;
  }
}

/** Yields at least one batch, which may be empty. */
async function* batchesOf(
  rows: AsyncIterable<MessageRow>,
  isWanted: (row: MessageRow) => boolean,
): AsyncGenerator<readonly MessageRow[]> {
  let [batch, sizeBytes]: [MessageRow[], number] = [[], 0];
  for await (const row of rows) {
    if (!isWanted(row)) continue;
    if (sizeBytes >= replicationLimits.fileBatchBytes) {
      yield batch;
      [batch, sizeBytes] = [[], 0];
    }
    batch.push(row);
    sizeBytes += row.sizeBytes;
  }
  yield batch;
}
