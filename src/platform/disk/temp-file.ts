/**
 * Anonymous temporary files for large incoming messages. Each is unlinked once open, so nothing outlives the process.
 * An unacknowledged message may be lost, yet the files are synced periodically: otherwise the kernel writes gigabytes
 * at once, and the syncs of log and votes wait for seconds.
 *
 * A process writes one file at a time. Otherwise they would occupy all four threads of Node's pool, and leave the
 * serving thread a fifth of the CPU time.
 */
import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { Mutex } from '../../base/async/mutex.ts';
import { Semaphore } from '../../base/async/semaphore.ts';
import type { OpenTempFile, TempFile } from '../../base/temp-file.ts';
import { KIB, MIB } from '../../base/units.ts';
import { diskProblem } from './disk-problem.ts';
import { makeFolder, removeFolder } from './folders.ts';

const ACTION = 'keep a long message in a file';
/** The limit for all files together. Beyond it, a growing file is synced unless it has little to write. */
const MAX_UNSYNCED_BYTES = 16 * MIB;
const LEAST_SYNCED_BYTES = 256 * KIB;

interface AllFiles {
  unsyncedBytes: number;
  readonly writes: Semaphore;
  /** Syncs are limited separately from writes: a sync waits for the disk, and needs hardly any CPU time. */
  readonly syncs: Semaphore;
}

/**
 * `folder` holds only these files. It is recreated when the first file is opened, which removes what a killed process
 * has left. That is not done earlier, because a process must be able to start on a full disk.
 */
export function tempFilesIn(folder: string): OpenTempFile {
  const lineFor = (maxTasks: number) => new Semaphore(maxTasks);
  const all: AllFiles = { unsyncedBytes: 0, writes: lineFor(1), syncs: lineFor(2) };
  let isMade = false;
  return async () => {
    try {
      if (!isMade) {
        removeFolder(folder);
        makeFolder(folder);
        isMade = true;
      }
      return fileOf(await all.writes.run(() => openWithoutName(join(folder, randomUUID()))), all);
    } catch (error) {
      throw diskProblem(error, ACTION);
    }
  };
}

async function openWithoutName(path: string): Promise<FileHandle> {
  const handle = await open(path, 'wx+', 0o600);
  await unlink(path);
  return handle;
}

function fileOf(handle: FileHandle, all: AllFiles): TempFile {
  let sizeBytes = 0;
  let syncedBytes = 0;
  const countAsSynced = (): void => {
    all.unsyncedBytes -= sizeBytes - syncedBytes;
    syncedBytes = sizeBytes;
  };
  const mutex = new Mutex();
  // Callers do not await `close`. They get the mutex's own promise, whose rejection never counts as unhandled.
  const inOrder = <T>(work: () => Promise<T>): Promise<T> =>
    mutex.run(async () => {
      try {
        return await work();
      } catch (error) {
        throw diskProblem(error, ACTION);
      }
    });
  return {
    append: (chunks) =>
      inOrder(async () => {
        const position = sizeBytes;
        sizeBytes += chunks.reduce((sum, { length }) => sum + length, 0);
        all.unsyncedBytes += sizeBytes - position;
        if (sizeBytes > position) await all.writes.run(() => writeAll(handle, chunks, position));
        if (all.unsyncedBytes <= MAX_UNSYNCED_BYTES || sizeBytes - syncedBytes < LEAST_SYNCED_BYTES) return;
        countAsSynced();
        await all.syncs.run(() => handle.datasync());
      }),
    read: (offset, length, memory) =>
      inOrder(() => {
        const thereBytes = Math.max(0, Math.min(length, sizeBytes - offset));
        return fill(handle, offset, memory?.subarray(0, thereBytes) ?? Buffer.allocUnsafeSlow(thereBytes));
      }),
    close: () => inOrder(() => handle.close().finally(countAsSynced)),
  };
}

async function writeAll(handle: FileHandle, chunks: readonly Buffer[], position: number): Promise<void> {
  const left = [...chunks];
  for (let at = position; left.length > 0;) {
    const { bytesWritten } = await handle.writev(left, at);
    at += bytesWritten;
    dropFirst(left, bytesWritten);
  }
}

function dropFirst(chunks: Buffer[], bytes: number): void {
  let rest = bytes;
  for (let first = chunks[0]; first !== undefined && first.length <= rest; first = chunks[0]) {
    rest -= first.length;
    chunks.shift();
  }
  if (rest > 0 && chunks[0] !== undefined) chunks[0] = chunks[0].subarray(rest);
}

async function fill(handle: FileHandle, offset: number, bytes: Buffer): Promise<Buffer> {
  for (let at = 0; at < bytes.length;) {
    const { bytesRead } = await handle.read(bytes, at, bytes.length - at, offset + at);
    if (bytesRead === 0) throw new Error(`the file ends at ${offset + at} of ${offset + bytes.length} bytes`);
    at += bytesRead;
  }
  return bytes;
}
