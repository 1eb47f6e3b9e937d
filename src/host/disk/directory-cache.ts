/**
 * The list of recipients in a file of the hub's data folder. Written beside and renamed, so that a crash leaves the old
 * list or the new one; both are good.
 */
import { readFile, rename, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isMissing } from '../../base/problem.ts';
import type { DirectoryCache } from '../../directory/recipients.ts';
import { syncPathOnPool, writeSyncedOnPool } from './synced-files.ts';

const MAX_FILE_BYTES = 256 * 1024 * 1024;

export class FileDirectoryCache implements DirectoryCache {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  async load(): Promise<Buffer | undefined> {
    try {
      if ((await stat(this.#path)).size > MAX_FILE_BYTES) return undefined;
      return await readFile(this.#path);
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  }

  async save(bytes: Buffer): Promise<void> {
    const temporary = `${this.#path}.new`;
    await writeSyncedOnPool(temporary, bytes);
    await rename(temporary, this.#path);
    await syncPathOnPool(dirname(this.#path));
  }
}
