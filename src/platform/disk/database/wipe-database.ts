/** One step of wiping a database's files (store/maintenance/wipe-pages.ts). It runs in the checkpoint thread. */
import { closeSync, fdatasyncSync, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { messageOf, Problem } from '../../../base/problem.ts';
import type { WipeProgress } from '../../../replication/copy-storage.ts';
import { WIPED_PAGES } from '../../../store/maintenance/limits.ts';
import { PageWiper } from '../../../store/maintenance/wipe-pages.ts';

const WAL_HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;

export interface WipeRequest {
  /** The database file's descriptor. It stays open, because closing any would drop the process's POSIX locks. */
  readonly descriptor: number;
  readonly walPath: string;
  /** The pages before this one are already wiped. */
  readonly fromPage: number;
}

/**
 * Call it right after a complete checkpoint. A failure is returned, not thrown, because the checkpoint is still valid.
 */
export function wipeStep(connection: DatabaseSync, request: WipeRequest, pages = WIPED_PAGES): WipeProgress {
  try {
    const { nextPage, isDone } = whileFileIsStable(connection, () => wipePages(request, pages));
    connection.exec('PRAGMA busy_timeout = 0');
    const isWalEmpty = connection.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()?.['busy'] === 0;
    return { nextPage, isDone: isDone && isWalEmpty };
  } catch (error) {
    return { failure: messageOf(error) };
  }
}

/**
 * After a complete checkpoint, the file holds the last commit and nobody reads an older one. Only a checkpoint writes
 * to the file, and a read transaction on that commit blocks it in every process. Problem('WipeDelayed')
 */
export function whileFileIsStable<T>(connection: DatabaseSync, work: () => T): T {
  const version = () => connection.prepare('PRAGMA data_version').get()?.['data_version'];
  const before = version();
  const row = connection.prepare('PRAGMA wal_checkpoint(PASSIVE)').get();
  let result: T;
  connection.exec('BEGIN');
  try {
    if (row?.['busy'] !== 0 || row['log'] !== row['checkpointed'] || version() !== before) throw changedMeanwhile();
    result = work();
  } finally {
    connection.exec('ROLLBACK');
  }
  // A commit during the work is intact, but may have copied unwiped bytes.
  if (version() !== before) throw changedMeanwhile();
  return result;
}

function changedMeanwhile(): Problem {
  return new Problem('WipeDelayed', 'Cannot wipe the database yet: it changed during a step. The wipe starts again.');
}

function wipePages({ descriptor, walPath, fromPage }: WipeRequest, pages: number) {
  const wiper = new PageWiper({
    read: (position, length) => readAt(descriptor, position, length),
    write: (position, bytes) => writeAt(descriptor, position, bytes),
  });
  // SQLite swaps whole pages when it rebalances, so a changed page may have come from the part that is not wiped.
  const changed = fromPage > 0 ? pagesInWal(walPath, wiper.pageBytes) : [];
  for (const page of changed) if (page < fromPage) wiper.wipe(page);
  const nextPage = Math.min(fromPage + pages, wiper.pageCount + 1);
  for (let page = fromPage; page < nextPage; page++) wiper.wipe(page);
  fdatasyncSync(descriptor);
  return { nextPage, isDone: nextPage > wiper.pageCount };
}

function pagesInWal(path: string, pageBytes: number): ReadonlySet<number> {
  const descriptor = openSync(path, 'r');
  try {
    const [pages, { size }] = [new Set<number>(), fstatSync(descriptor)];
    for (let position = WAL_HEADER_BYTES; position < size; position += FRAME_HEADER_BYTES + pageBytes)
      pages.add(readAt(descriptor, position, 4).readUInt32BE(0));
    return pages;
  } finally {
    closeSync(descriptor);
  }
}

/** Bytes beyond the end of the file read as zeros, as they do for SQLite. */
function readAt(descriptor: number, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  for (let [done, read] = [0, 1]; done < length && read > 0; done += read)
    read = readSync(descriptor, bytes, done, length - done, position + done);
  return bytes;
}

function writeAt(descriptor: number, position: number, bytes: Buffer): void {
  for (let done = 0; done < bytes.length;)
    done += writeSync(descriptor, bytes, done, bytes.length - done, position + done);
}
