/**
 * An archive in a folder, usually on a share that several hosts write to. An object is a file: it is written and synced
 * in `.unfinished`, and then renamed to its place. A folder is created with its first object and removed with its last.
 *
 * Only `create` creates the root. If it is missing later, the share is not mounted: recreating it would put the archive
 * on the very disk that it is meant to outlive, and responding "no such object" would be wrong.
 */
import { randomUUID } from 'node:crypto';
import { mkdir, open, readdir, rename, rmdir, stat, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import { errorCode, isMissing, messageOf, Problem } from '../../base/problem.ts';
import type { ObjectStore, StoredObject } from '../../replication/archive/object-store.ts';
import { makeFolderOnPool } from '../disk/folders.ts';
import { syncPathOnPool } from '../disk/synced-files.ts';
import { type ContinueWork, callFolder } from './folder-calls.ts';
import { FILE_PIECE_BYTES, LEFTOVER_AGE_MS, MAX_OBJECT_BYTES, MAX_RENAME_ATTEMPTS, SIZES_A_CALL } from './limits.ts';
import { assertFolder, assertName, isObjectName } from './object-names.ts';

const UNFINISHED = '.unfinished';
const NOT_THERE = ['ENOENT', 'ENOTDIR', 'EISDIR'];
/** Some shares cannot sync a folder. On those, the server is responsible for the durability of a rename. */
const CANNOT_SYNC = ['EINVAL', 'ENOTSUP', 'EISDIR'];

export class FolderStore implements ObjectStore {
  readonly location: string;
  readonly #clock: Clock;
  #sweepDueMs = Number.NEGATIVE_INFINITY;

  /** `root` is an absolute path. */
  constructor(root: string, clock: Clock) {
    this.location = root;
    this.#clock = clock;
  }

  /** Creates the root, with its parents. */
  create(): Promise<void> {
    return this.#call('create', async () => {
      await makeFolderOnPool(this.location);
      // The parent folder may be unreadable.
      await unless([...CANNOT_SYNC, 'EACCES'], syncPathOnPool(dirname(this.location)));
    });
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    assertName(name);
    assert(bytes.length <= MAX_OBJECT_BYTES, `${name} has ${bytes.length} bytes`);
    await this.#call(`write ${name} to`, async (goOn) => {
      await this.#sweep(goOn);
      const temporary = this.#path(`${UNFINISHED}/${randomUUID()}`);
      try {
        await this.#inFolders([UNFINISHED], () => writeSynced(temporary, bytes, goOn));
        await this.#inFolders(foldersAbove(name), () => {
          // Check before the rename: a caller that has given up may have changed the bytes meanwhile.
          goOn();
          return rename(temporary, this.#path(name));
        });
      } catch (error) {
        // The original error is the more useful one, and a leftover file is swept later.
        await Promise.allSettled([unlink(temporary)]);
        throw error;
      }
      await this.#syncFoldersAbove(name, goOn);
    });
  }

  async get(name: string): Promise<Uint8Array | undefined> {
    assertName(name);
    return await this.#call(`read ${name} from`, (goOn) => this.#ifThere(readWhole(this.#path(name), goOn)));
  }

  async *list(folder: string, after = ''): AsyncIterable<StoredObject> {
    assertFolder(folder);
    const action = `list ${folder || 'the objects'} in`;
    const entries = await this.#call(action, () => this.#entries(folder));
    const wanted = entries.filter((entry) => entry > after || (isFolder(entry) && after.startsWith(entry)));
    for (const run of runsOf(wanted)) {
      if (isFolder(run[0])) yield* this.list(run[0], after);
      else yield* await this.#call(action, (goOn) => this.#withSizes(run, goOn));
    }
  }

  async folders(folder: string, isWanted = (_name: string) => true): Promise<string[]> {
    assertFolder(folder);
    return await this.#call(`list ${folder || 'the folders'} in`, async (goOn) => {
      const found: string[] = [];
      for (const entry of (await this.#entries(folder)).filter(isFolder))
        if (await this.#hasObject(entry, goOn)) found.push(entry.slice(folder.length, -1));
      return found.filter(isWanted).sort();
    });
  }

  async remove(name: string): Promise<void> {
    assertName(name);
    await this.#call(`remove ${name} from`, async (goOn) => {
      await this.#ifThere(unlink(this.#path(name)));
      for (const folder of foldersAbove(name).reverse()) {
        goOn();
        // rmdir removes only an empty folder. A failure is harmless, because empty folders are not listed.
        const [removal] = await Promise.allSettled([rmdir(this.#path(folder))]);
        if (removal.status === 'rejected') return;
      }
    });
  }

  #path(name: string): string {
    return join(this.location, name);
  }

  #call<T>(action: string, work: (goOn: ContinueWork) => Promise<T>): Promise<T> {
    return callFolder(this.location, this.#clock, work).catch((error: unknown) => {
      throw folderProblem(`Cannot ${action} ${this.location}`, error);
    });
  }

  /** Undefined if the root exists but the file or folder does not. */
  async #ifThere<T>(work: Promise<T>): Promise<T | undefined> {
    try {
      return await work;
    } catch (error) {
      if (!NOT_THERE.includes(errorCode(error) ?? '')) throw error;
      await stat(`${this.location}/`);
      return undefined;
    }
  }

  /**
   * Creates the folders if `work` finds them missing. Another host may remove them again at any time while they are
   * empty.
   */
  async #inFolders(folders: readonly string[], work: () => Promise<void>): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        if (attempt > 1) for (const folder of folders) await unless(['EEXIST'], mkdir(this.#path(folder), 0o700));
        return await work();
      } catch (error) {
        if (!isMissing(error) || attempt === MAX_RENAME_ATTEMPTS) throw error;
      }
    }
  }

  /** Syncs every level: the host that created a folder may not have synced its parent yet. */
  async #syncFoldersAbove(name: string, goOn: ContinueWork): Promise<void> {
    for (const folder of ['', ...foldersAbove(name)].reverse()) {
      goOn();
      await unless(CANNOT_SYNC, syncPathOnPool(this.#path(folder)));
    }
  }

  /** Removes what crashes have left. */
  async #sweep(goOn: ContinueWork): Promise<void> {
    if (this.#clock.monotonicMs() < this.#sweepDueMs) return;
    this.#sweepDueMs = this.#clock.monotonicMs() + LEFTOVER_AGE_MS;
    for (const name of (await this.#ifThere(readdir(this.#path(UNFINISHED)))) ?? []) {
      goOn();
      const path = this.#path(`${UNFINISHED}/${name}`);
      const file = await this.#ifThere(stat(path));
      if (file && this.#clock.wallMs() - file.mtimeMs > LEFTOVER_AGE_MS) await this.#ifThere(unlink(path));
    }
  }

  /** The sorted full names in `folder`. Names of folders end with `/`, so that they sort where their objects would. */
  async #entries(folder: string): Promise<string[]> {
    const entries = (await this.#ifThere(readdir(this.#path(folder), { withFileTypes: true }))) ?? [];
    return entries
      .filter(({ name }) => isObjectName(name))
      .map((entry) => `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`)
      .sort();
  }

  async #withSizes(names: readonly string[], goOn: ContinueWork): Promise<StoredObject[]> {
    const objects: StoredObject[] = [];
    for (const name of names) {
      goOn();
      const file = await this.#ifThere(stat(this.#path(name)));
      if (file?.isFile()) objects.push({ name, sizeBytes: file.size });
    }
    return objects;
  }

  async #hasObject(folder: string, goOn: ContinueWork): Promise<boolean> {
    goOn();
    const entries = await this.#entries(folder);
    if (!entries.every(isFolder)) return true;
    for (const entry of entries) if (await this.#hasObject(entry, goOn)) return true;
    return false;
  }
}

function isFolder(entry: string): boolean {
  return entry.endsWith('/');
}

/** For `a/b/c`, returns `a` and `a/b`. */
function foldersAbove(name: string): string[] {
  return [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index));
}

/** Groups the entries: each folder alone, and the files between them in batches of up to SIZES_A_CALL. */
function runsOf(entries: readonly string[]): [string, ...string[]][] {
  const runs: [string, ...string[]][] = [];
  for (const entry of entries) {
    const last = runs.at(-1);
    if (last === undefined || last.length === SIZES_A_CALL || isFolder(last[0]) || isFolder(entry)) runs.push([entry]);
    else last.push(entry);
  }
  return runs;
}

async function unless(codes: readonly string[], work: Promise<unknown>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (!codes.includes(errorCode(error) ?? '')) throw error;
  }
}

async function writeSynced(path: string, bytes: Uint8Array, goOn: ContinueWork): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    for (let at = 0; at < bytes.length;) {
      goOn();
      at += (await file.write(bytes, at, Math.min(FILE_PIECE_BYTES, bytes.length - at))).bytesWritten;
    }
    goOn();
    await file.sync();
  } finally {
    await file.close();
  }
}

async function readWhole(path: string, goOn: ContinueWork): Promise<Uint8Array> {
  const file = await open(path, 'r');
  try {
    const { size } = await file.stat();
    if (size > MAX_OBJECT_BYTES) throw new Error(`the file has ${size} bytes, more than any object`);
    const bytes = Buffer.allocUnsafeSlow(size);
    for (let at = 0; at < size;) {
      goOn();
      const { bytesRead } = await file.read(bytes, at, Math.min(FILE_PIECE_BYTES, size - at), at);
      if (bytesRead === 0) throw new Error(`the file ends after ${at} of its ${size} bytes`);
      at += bytesRead;
    }
    return bytes;
  } finally {
    await file.close();
  }
}

function folderProblem(cannot: string, cause: unknown): Problem {
  const code = errorCode(cause);
  const problem = (kind: 'unreachable' | 'full' | 'refused', state: string): Problem =>
    new Problem(`archive-${kind}`, `${cannot}: ${state}`, { temporary: kind !== 'refused', cause });
  switch (code) {
    case 'ENOENT':
      return problem('unreachable', 'the folder is missing. Check that its file system is mounted.');
    case 'ENOSPC':
    case 'EDQUOT':
      return problem('full', `no space or quota is left (${code}). Make room there.`);
    case 'EACCES':
    case 'EPERM':
      return problem('refused', `permission is denied (${code}). Give the service's user access to the folder.`);
    case 'EROFS':
      return problem('refused', 'the file system is read-only (EROFS). Mount it for writing.');
    case 'ENOTDIR':
      return problem('refused', 'part of the path is a file, not a folder (ENOTDIR). Check the path.');
    default:
      return problem('unreachable', `${messageOf(cause)}. Check the file system.`);
  }
}
