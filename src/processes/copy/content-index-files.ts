/**
 * The files of a copy's content index. An erasure outdates the index: a deleted document leaves words in the
 * vocabulary, and bytes in free pages. Rebuilding a large one takes long, so the old file keeps serving queries until
 * the new one is complete. Both survive a restart.
 */
import { renameSync, rmSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { databaseIn } from '../../platform/disk/database/database-location.ts';
import { openIndexFile } from '../../store/index/index-file.ts';
import { SearchIndex } from '../../store/index/search-index.ts';

interface OpenIndex {
  readonly index: SearchIndex;
  readonly connection: DatabaseSync;
}

export interface OpenIndexes extends OpenIndex {
  /** Made before an erasure. */
  readonly former: OpenIndex | undefined;
}

/** Problem('IndexUnusable'), or what SQLite throws when a file is damaged. */
export function openIndexes(path: string, signature: Uint8Array, erasedLsn = 0): OpenIndexes {
  const serving = openIndex(path, signature, erasedLsn);
  if (serving.index.erasedLsn === erasedLsn) {
    removeIndex(nextOf(path));
    return { ...serving, former: undefined };
  }
  try {
    return { ...openIndex(nextOf(path), signature, erasedLsn), former: serving };
  } catch (error) {
    serving.connection.close();
    removeIndex(nextOf(path));
    throw error;
  }
}

/** Both indexes must be closed. The rename is atomic, so a crash leaves either both files or the new one. */
export function replaceFormer(path: string): void {
  for (const suffix of ['-wal', '-shm']) rmSync(`${path}${suffix}`, { force: true });
  renameSync(nextOf(path), path);
}

export function removeIndexes(path: string): void {
  removeIndex(path);
  removeIndex(nextOf(path));
}

/** Discards a file of an older version, whose words were made by other rules. Searches read what the index lacks. */
function openIndex(path: string, signature: Uint8Array, erasedLsn: number): OpenIndex {
  const connection = new DatabaseSync(databaseIn(dirname(path), basename(path)));
  try {
    if (openIndexFile(connection, signature) !== 'outdated')
      return { connection, index: new SearchIndex(connection, signature, erasedLsn) };
  } catch (error) {
    connection.close();
    throw error;
  }
  connection.close();
  removeIndex(path);
  return openIndex(path, signature, erasedLsn);
}

function removeIndex(path: string): void {
  for (const suffix of ['-wal', '-shm', '']) rmSync(`${path}${suffix}`, { force: true });
}

function nextOf(path: string): string {
  return `${path}.next`;
}
