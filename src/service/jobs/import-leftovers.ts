/**
 * Removes the downloads of interrupted IMAP imports once nobody will continue them: the mailbox has been removed, no
 * run has used them for two weeks, or the disk is needed. They are a user's mail, and can be many gigabytes.
 */
import { mkdirSync, renameSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { replaceFile } from '../../platform/disk/synced-files.ts';
import { readNotes } from '../../transfer/import/content-cache.ts';
import { importLimits } from '../../transfer/import/limits.ts';

export const DOWNLOADS_PREFIX = 'downloads-';
/** Nothing reads these: `fetched-` was written by earlier versions, and `discarded-` is being deleted. */
const UNUSED = /^(fetched|discarded)-/;
const OWNER_FILE = 'owner.json';
const ownerSchema = v.object({ storageGroup: v.string(), mailbox: v.string() });

/** `mailbox` is its GUID, or its address in a note of 0.3.0. */
export type DownloadsOwner = v.InferOutput<typeof ownerSchema>;

export interface LeftoverParts {
  readonly wallMs: () => number;
  readonly freeBytes: () => Promise<number>;
  /** Resolves to true only if the mailbox has certainly been removed. */
  readonly isRemoved: (owner: DownloadsOwner) => Promise<boolean>;
  /** Removes a folder with its contents. */
  readonly remove: (path: string) => Promise<void>;
}

export class ImportLeftovers {
  readonly #folder: string;
  readonly #parts: LeftoverParts;
  readonly #inUse = new Set<string>();

  constructor(folder: string, parts: LeftoverParts) {
    this.#folder = folder;
    this.#parts = parts;
  }

  /** Runs an import that downloads to `path`. Its downloads are removed if it succeeds, and kept if it fails. */
  async use<T>(path: string, owner: DownloadsOwner, run: () => Promise<T>): Promise<T> {
    this.#inUse.add(path);
    try {
      mkdirSync(path, { recursive: true, mode: 0o700 });
      // This also renews the directory's time, by which its age is judged.
      replaceFile(join(path, OWNER_FILE), JSON.stringify(owner));
      const result = await run();
      await this.#parts.remove(path);
      return result;
    } finally {
      this.#inUse.delete(path);
    }
  }

  /** Resolves to whether any downloads remain. */
  async sweep(): Promise<boolean> {
    let remains = false;
    for (const name of await readdir(this.#folder).catch(unlessMissing([]))) {
      const path = join(this.#folder, name);
      if (UNUSED.test(name)) await this.#parts.remove(path);
      if (!name.startsWith(DOWNLOADS_PREFIX)) continue;
      if (this.#inUse.has(path) || !(await this.#isAbandoned(path)) || this.#inUse.has(path)) remains = true;
      else {
        // Rename first, because deleting takes long and an import may start meanwhile.
        const discarded = join(this.#folder, `discarded-${name}`);
        renameSync(path, discarded);
        await this.#parts.remove(discarded);
      }
    }
    return remains;
  }

  async #isAbandoned(path: string): Promise<boolean> {
    const { wallMs, freeBytes, isRemoved } = this.#parts;
    const facts = await stat(path).catch(unlessMissing(undefined));
    if (facts === undefined) return false;
    if (wallMs() - facts.mtimeMs > importLimits.downloadsKeptMs) return true;
    if ((await freeBytes()) < importLimits.reservedBytes / 2) return true;
    const owner = readNotes(join(path, OWNER_FILE), ownerSchema);
    return owner === undefined || (await isRemoved(owner));
  }
}

function unlessMissing<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return fallback;
    throw error;
  };
}
