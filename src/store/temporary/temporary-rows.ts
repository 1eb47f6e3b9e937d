/** The tables of uploads and call results (temporary-data.ts). */
import { KIB } from '../../base/units.ts';
import type { Database } from '../database/database.ts';
import type { Row } from '../database/row-sum.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';

/** Part of the format. SQLite reads a whole row to compare its key, so rows are small. */
const CHUNK_BYTES = 32 * KIB;
const ONE_UPLOAD = 'mailbox = ? AND id = ?';
const EXPIRED_UPLOAD = '(mailbox, id) = (SELECT mailbox, id FROM upload WHERE until_ms <= ? ORDER BY until_ms LIMIT 1)';
const LAST_EXPIRED_RESULT = `(mailbox, position) =
  (SELECT mailbox, position FROM call_result WHERE until_ms <= ? ORDER BY until_ms DESC LIMIT 1)`;

export type Upload = ReturnType<typeof uploadOf>;
type CallResult = ReturnType<typeof resultOf>;

export class TemporaryRows {
  readonly #uploads: TableRows;
  readonly #chunks: TableRows;
  readonly #results: TableRows;

  constructor(database: Database) {
    this.#uploads = new TableRows(database, 'upload');
    this.#chunks = new TableRows(database, 'upload_chunk');
    this.#results = new TableRows(database, 'call_result');
  }

  upload(mailboxId: number, uploadId: string): Upload | undefined {
    return this.#uploads.where(ONE_UPLOAD, mailboxId, uploadId).map(uploadOf)[0];
  }

  /** The newest first. */
  uploadsOf(mailboxId: number): Upload[] {
    const uploads = this.#uploads.where('mailbox = ?', mailboxId).map(uploadOf);
    return uploads.sort((one, other) => other.untilMs - one.untilMs);
  }

  /** Returns fewer bytes if the upload is gone. */
  read({ mailboxId, uploadId }: Upload, start: number, end: number): Buffer {
    const condition = `${ONE_UPLOAD} AND start > ? AND start < ?`;
    const rows = this.#chunks.where(condition, mailboxId, uploadId, start - CHUNK_BYTES, end);
    const first = Number(rows[0]?.[2] ?? start);
    return Buffer.concat(rows.map((row) => row[3] as Uint8Array)).subarray(start - first, end - first);
  }

  result(mailboxId: number, key: string): CallResult | undefined {
    return this.#results.where('mailbox = ? AND key = ?', mailboxId, key).map(resultOf)[0];
  }

  resultsOf(mailboxId: number): CallResult[] {
    return this.#results.where('mailbox = ?', mailboxId).map(resultOf);
  }

  lastPosition(mailboxId: number): number {
    const last = 'mailbox = ? AND position = (SELECT max(position) FROM call_result WHERE mailbox = ?)';
    return this.#results.where(last, mailboxId, mailboxId).map(resultOf)[0]?.position ?? 0;
  }

  /** The fact that removes one expired upload, or the expired results of one mailbox. */
  nextExpiry(nowMs: number): FactOf<'UploadRemoved' | 'CallResultsChanged'> | undefined {
    const [upload] = this.#uploads.where(EXPIRED_UPLOAD, nowMs).map(uploadOf);
    if (upload !== undefined) return removalOf(upload);
    const [row] = this.#results.where(LAST_EXPIRED_RESULT, nowMs);
    return row && { type: 'CallResultsChanged', mailboxId: Number(row[0]), keptFrom: Number(row[1]) + 1, added: [] };
  }

  extended({ mailboxId, uploadId, userGuid, untilMs, offset, bytes }: FactOf<'UploadExtended'>): void {
    this.#uploads.put(mailboxId, uploadId, userGuid, offset + bytes.length, untilMs);
    for (let start = 0; start < bytes.length; start += CHUNK_BYTES)
      this.#chunks.put(mailboxId, uploadId, offset + start, bytes.subarray(start, start + CHUNK_BYTES));
  }

  removed({ mailboxId, uploadId }: FactOf<'UploadRemoved'>): void {
    this.#uploads.remove(ONE_UPLOAD, mailboxId, uploadId);
    this.#chunks.remove(ONE_UPLOAD, mailboxId, uploadId);
  }

  resultsChanged({ mailboxId, keptFrom, added }: FactOf<'CallResultsChanged'>): void {
    this.#results.remove('mailbox = ? AND position < ?', mailboxId, keptFrom);
    for (const { position, key, untilMs, json } of added) this.#results.put(mailboxId, position, key, untilMs, json);
  }
}

export function removalOf({ mailboxId, uploadId }: Pick<Upload, 'mailboxId' | 'uploadId'>): FactOf<'UploadRemoved'> {
  return { type: 'UploadRemoved', mailboxId, uploadId };
}

function uploadOf(row: Row) {
  const [mailboxId, uploadId, userGuid, sizeBytes, untilMs] = row as readonly [number, string, string, number, number];
  return { mailboxId, uploadId, userGuid, sizeBytes, untilMs };
}

function resultOf(row: Row) {
  const [, position, key, untilMs, json] = row as readonly [number, number, string, number, string];
  return { position, key, untilMs, json };
}
