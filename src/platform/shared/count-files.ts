/**
 * Publishes a process's counts to its siblings. Node has no shared memory between processes, so each process has a hash
 * table in a file in memory, which only it writes. That takes no lock and wakes no other process, so it is cheap enough
 * for every request, and a process that hangs blocks no other.
 *
 * A bucket has a few entries of 8 bytes: a fingerprint of the key, and its count. An entry with the count 0 is free.
 */
import { hash } from 'node:crypto';
import { openSync, readSync, writeSync } from 'node:fs';
import { messageOf } from '../../base/problem.ts';

const ENTRY_BYTES = 8;
const BUCKET_BYTES = 16 * ENTRY_BYTES;
/** 2 MiB. With 60,000 keys in one process, a bucket overflows in one table of 200. */
const BUCKETS = 16_384;

export interface CountFilesOptions {
  readonly ownPath: string;
  readonly siblingPaths: readonly string[];
  /** Keeps clients from choosing addresses that collide with another key. */
  readonly salt: string;
  /** The count is then known only to its own process. */
  readonly onFailure: (reason: string) => void;
}

export class CountFiles {
  readonly #options: CountFilesOptions;
  readonly #own: number;
  readonly #siblings: readonly number[];
  readonly #bucket = Buffer.alloc(BUCKET_BYTES);
  /** A key is usually read right after it was published. */
  #last = { key: '', position: 0, fingerprint: 0 };

  constructor(options: CountFilesOptions) {
    this.#options = options;
    this.#own = openSync(options.ownPath, 'r+');
    this.#siblings = options.siblingPaths.map((path) => openSync(path, 'r'));
  }

  publish(key: string, count: number): void {
    const { position, fingerprint } = this.#placeOf(key);
    const bucket = this.#read(this.#own, position);
    const offset = entryOf(bucket, fingerprint) ?? freeEntryOf(bucket);
    if (offset === undefined) return this.#options.onFailure('too many counts');
    bucket.writeUInt32LE(fingerprint, offset);
    bucket.writeUInt32LE(count, offset + 4);
    try {
      writeSync(this.#own, bucket, offset, ENTRY_BYTES, position + offset);
    } catch (error) {
      this.#options.onFailure(messageOf(error));
    }
  }

  sum(key: string): number {
    const { position, fingerprint } = this.#placeOf(key);
    let sum = 0;
    for (const file of this.#siblings) {
      const bucket = this.#read(file, position);
      const offset = entryOf(bucket, fingerprint);
      if (offset !== undefined) sum += bucket.readUInt32LE(offset + 4);
    }
    return sum;
  }

  #placeOf(key: string) {
    if (this.#last.key === key) return this.#last;
    const digest = hash('sha256', this.#options.salt + key, 'hex');
    const word = (index: number): number => Number.parseInt(digest.slice(8 * index, 8 * index + 8), 16);
    this.#last = { key, position: (word(0) % BUCKETS) * BUCKET_BYTES, fingerprint: word(1) };
    return this.#last;
  }

  /** A file ends after its last entry, and is emptied when its process has exited. */
  #read(file: number, position: number): Buffer {
    return this.#bucket.fill(0, readSync(file, this.#bucket, 0, BUCKET_BYTES, position));
  }
}

function entryOf(bucket: Buffer, fingerprint: number): number | undefined {
  for (let offset = 0; offset < BUCKET_BYTES; offset += ENTRY_BYTES)
    if (bucket.readUInt32LE(offset) === fingerprint) return offset;
  return undefined;
}

function freeEntryOf(bucket: Buffer): number | undefined {
  for (let offset = 0; offset < BUCKET_BYTES; offset += ENTRY_BYTES)
    if (bucket.readUInt32LE(offset + 4) === 0) return offset;
  return undefined;
}
