/** Caches the recipients in the hub's data folder. A crash leaves the old or the new file; both are valid. */
import { readFile, stat } from 'node:fs/promises';
import { isMissing } from '../../base/problem.ts';
import { MIB } from '../../base/units.ts';
import type { DirectoryCache } from '../../directory/recipients.ts';
import { replaceFileOnPool } from './synced-files.ts';

const MAX_FILE_BYTES = 256 * MIB;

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

  save(bytes: Buffer): Promise<void> {
    return replaceFileOnPool(this.#path, bytes);
  }
}
