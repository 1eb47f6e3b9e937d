/**
 * Creates a zero-filled log file on libuv's pool. A few are created ahead, so a busy pool delays no write. Only calls
 * that wait for the disk use the pool: each round trip wakes two threads, and heavy load needs a hundred files a
 * second.
 */
import { closeSync, constants, fsync, open, write } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { MIB } from '../../../base/units.ts';
import { alignedMemory, DIRECT, refusesDirect } from '../direct-file.ts';
import { syncOwnFolder } from '../folders.ts';

const [openOnPool, writeOnPool, fsyncOnPool] = [promisify(open), promisify(write), promisify(fsync)];

const ZEROS_BYTES = MIB;
const ZEROS = new Uint8Array(alignedMemory(ZEROS_BYTES), 0, ZEROS_BYTES);
const REPLACING = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC;

/** When this resolves, the file and its name are durable. An incomplete file is removed. */
export async function makeZeros(path: string, sizeBytes: number): Promise<void> {
  try {
    await writeZeros(path, sizeBytes, REPLACING | DIRECT).catch((error: unknown) => {
      if (!refusesDirect(error)) throw error;
      return writeZeros(path, sizeBytes, REPLACING);
    });
    await syncOwnFolder(dirname(path));
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}

async function writeZeros(path: string, sizeBytes: number, flags: number): Promise<void> {
  const file = await openOnPool(path, flags);
  try {
    for (let at = 0; at < sizeBytes;) {
      at += (await writeOnPool(file, ZEROS, 0, Math.min(ZEROS_BYTES, sizeBytes - at), at)).bytesWritten;
    }
    await fsyncOnPool(file);
  } finally {
    closeSync(file);
  }
}
