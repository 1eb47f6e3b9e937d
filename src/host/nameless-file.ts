/**
 * Files of no name, for what comes of long messages: each loses its name as soon as it is open, so nothing of it is
 * left when the process ends. They are never synced: a message that is not answered for may be lost.
 */
import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { NamelessFile, OpenNamelessFile } from '../transport/received-bytes.ts';
import { diskProblem } from './disk-problem.ts';
import { makeFolder, removeFolder } from './folders.ts';

const ACTION = 'keep a message that is coming';
const READ_BYTES = 1024 * 1024;

/** `folder` is for them alone. What a process that was killed has left there is removed. */
export function namelessFiles(folder: string): OpenNamelessFile {
  removeFolder(folder);
  makeFolder(folder);
  return async () => {
    try {
      const path = join(folder, randomUUID());
      const handle = await open(path, 'wx+', 0o600);
      await unlink(path);
      return fileOf(handle);
    } catch (error) {
      throw diskProblem(error, ACTION);
    }
  };
}

function fileOf(handle: FileHandle): NamelessFile {
  let sizeBytes = 0;
  let last: Promise<unknown> = Promise.resolve();
  const inOrder = <T>(work: () => Promise<T>): Promise<T> => {
    const result = last.then(work).catch((error: unknown) => {
      throw diskProblem(error, ACTION);
    });
    last = result.catch(() => undefined);
    return result;
  };
  return {
    append: (chunks) =>
      inOrder(async () => {
        const position = sizeBytes;
        sizeBytes += chunks.reduce((sum, { length }) => sum + length, 0);
        if (sizeBytes > position) await writeAll(handle, chunks, position);
      }),
    read: (length) => inOrder(() => readAll(handle, length)),
    close: () => inOrder(() => handle.close()),
  };
}

async function writeAll(handle: FileHandle, chunks: readonly Buffer[], position: number): Promise<void> {
  const left = [...chunks];
  for (let at = position; left.length > 0; ) {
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

async function readAll(handle: FileHandle, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length);
  for (let at = 0; at < length; ) {
    const { bytesRead } = await handle.read(bytes, at, Math.min(READ_BYTES, length - at), at);
    if (bytesRead === 0) throw new Error(`the file ends at ${at} of ${length} bytes`);
    at += bytesRead;
  }
  return bytes;
}
