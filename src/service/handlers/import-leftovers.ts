/**
 * Removes the downloads of interrupted IMAP imports once nobody will continue them: the mailbox has been removed, no
 * run has used them for two weeks, or the disk is needed. They are a user's mail, and can be many gigabytes.
 */
import { mkdirSync, renameSync } from 'node:fs';
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type DownloadsOwner, readOwner, writeOwner } from '../../transfer/import/downloads.ts';
import { importLimits } from '../../transfer/import/limits.ts';

export const DOWNLOADS_PREFIX = 'downloads-';
/** Nothing reads these: `fetched-` was written by earlier versions, and `discarded-` is being deleted. */
const UNUSED = /^(fetched|discarded)-/;

export interface LeftoverParts {
  readonly wallMs: () => number;
  readonly freeBytes: () => Promise<number>;
  /** True only if that is certain. */
  readonly isRemoved: (owner: DownloadsOwner) => Promise<boolean>;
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
      writeOwner(path, owner);
      const result = await run();
      await rm(path, { recursive: true, force: true });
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
      if (UNUSED.test(name)) await rm(path, { recursive: true, force: true });
      if (!name.startsWith(DOWNLOADS_PREFIX)) continue;
      if (this.#inUse.has(path) || !(await this.#isAbandoned(path)) || this.#inUse.has(path)) remains = true;
      else {
        // Deleting takes long, and an import may start meanwhile.
        const discarded = join(this.#folder, `discarded-${name}`);
        renameSync(path, discarded);
        await rm(discarded, { recursive: true, force: true });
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
    const owner = readOwner(path);
    return owner === undefined || (await isRemoved(owner));
  }
}

function unlessMissing<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return fallback;
    throw error;
  };
}
