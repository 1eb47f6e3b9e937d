/**
 * Writes that bypass the page cache (O_DIRECT), for bytes that are synced at once and rarely read. Through the cache,
 * each MiB costs new memory and a copy (2.3 ms of CPU instead of 0.3), and evicts what users read.
 *
 * Memory, position and length must be whole blocks (open(2)). A file system that needs more, or lacks the flag, returns
 * EINVAL and writes nothing. The bytes then go through the cache. A sync is needed either way.
 */
import { closeSync, constants, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { errorCode } from '../../base/problem.ts';

/** Zero on systems without this flag. */
export const DIRECT: number = constants.O_DIRECT ?? 0;

/** A small heap: a writer thread only moves bytes outside its heap, but V8 would size it like a main thread's. */
export const WRITER_HEAP = { maxYoungGenerationSizeMb: 1, maxOldGenerationSizeMb: 32 };

/** Zeroed, page-aligned memory that threads can share. V8 allocates whole pages for a buffer that may grow. */
export function alignedMemory(sizeBytes: number): SharedArrayBuffer {
  return new SharedArrayBuffer(sizeBytes, { maxByteLength: sizeBytes });
}

export function refusesDirect(error: unknown): boolean {
  return errorCode(error) === 'EINVAL';
}

/** An existing file. Every call blocks on the disk, so use it on a dedicated thread. It throws system errors. */
export class DirectFile {
  /** The file's current path. */
  path: string;
  #descriptor: number;
  #isDirect: boolean;

  constructor(path: string, isDirect = true) {
    this.path = path;
    this.#isDirect = isDirect;
    try {
      this.#descriptor = openSync(path, constants.O_RDWR | (isDirect ? DIRECT : 0));
    } catch (error) {
      if (!refusesDirect(error)) throw error;
      this.#descriptor = this.#openCached();
    }
  }

  write(blocks: Uint8Array, position: number): void {
    for (let written = 0; written < blocks.length;) {
      try {
        written += writeSync(this.#descriptor, blocks, written, blocks.length - written, position + written);
      } catch (error) {
        if (!this.#isDirect || !refusesDirect(error)) throw error;
        const direct = this.#descriptor;
        this.#descriptor = this.#openCached();
        closeSync(direct);
      }
    }
  }

  sync(): void {
    fdatasyncSync(this.#descriptor);
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #openCached(): number {
    this.#isDirect = false;
    return openSync(this.path, 'r+');
  }
}
