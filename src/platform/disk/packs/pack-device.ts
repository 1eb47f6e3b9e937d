/**
 * The `PackDevice` port on the file system: `packs/00000001.pack` and so on. Appends are buffered and written in runs
 * of 1 MiB, to avoid a system call per message; the log has made them durable long before. Full runs go to a thread
 * (pack-writer.ts). A larger message is written in pieces, yielding between them. `sync` is called once per database
 * commit, and runs on libuv's pool, since no response waits for it. Downloads read and decompress there too.
 *
 * After a failed write or sync the state of the disk is unknown, so the first error is final.
 */
import {
  closeSync,
  fdatasync,
  fstatSync,
  ftruncateSync,
  openSync,
  read,
  readdirSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { zstdDecompress } from 'node:zlib';
import { present } from '../../../base/assert.ts';
import { BoundedMap } from '../../../base/bounded-map.ts';
import { bytesInBlockBefore } from '../../../base/file-blocks.ts';
import { errorCode } from '../../../base/problem.ts';
import { MIB } from '../../../base/units.ts';
import type { PackDevice } from '../../../store/bodies/packs.ts';
import type { BackgroundReads } from '../../../store/bodies/prefetch.ts';
import { decompressOptions } from '../../../store/bodies/zstd.ts';
import { yieldTurn } from '../../process/machine.ts';
import { diskProblem } from '../disk-problem.ts';
import { removeFile, syncOwnFolder } from '../folders.ts';
import { type LongWrite, LongWrites } from './long-writes.ts';
import { PackWriter } from './pack-writer.ts';
import { ReadAhead, WINDOW_BYTES } from './read-ahead.ts';

const fdatasyncOnPool = promisify(fdatasync);
const readOnPool = promisify(read);
const decompressOnPool = promisify(zstdDecompress);

const RUN_BYTES = MIB;
/** This many bytes of large messages may wait to be written; any more are written at once. */
const MAX_LONG_BYTES = 64 * MIB;
const MAX_OPEN_PACKS = 64;
const PACK_NAME = /^(\d{8,})\.pack$/;

/** Buffered bytes for one pack. */
interface Run {
  readonly pack: number;
  readonly position: number;
  /** Sized to end at a block boundary, so that the next run consists of whole blocks. */
  readonly memory: Buffer;
  length: number;
}

export class FilePackDevice implements PackDevice {
  readonly background: BackgroundReads = {
    read: (pack, position, length) => this.#readOnPool(pack, position, length),
    decompress: async (data, sizeBytes) => {
      const bytes = await decompressOnPool(data, decompressOptions(sizeBytes));
      return bytes.length === sizeBytes ? bytes : undefined;
    },
  };
  readonly #folder: string;
  readonly #onBodyDamaged: (bodyId: number) => void;
  /** The open descriptors by pack, least recently used first. */
  readonly #open = new BoundedMap<number, number>(MAX_OPEN_PACKS, {
    onEvict: (_pack, descriptor) => this.#release(descriptor),
  });
  #dirty = new Set<number>();
  /** The number of syncs in progress. No descriptor is closed until the last one ends. */
  #syncs = 0;
  /** The reads in progress, by descriptor. It stays open for them, or its number could name another file. */
  readonly #reads = new Map<number, number>();
  #leaving: number[] = [];
  #isNameNew = false;
  #run: Run | undefined;
  #memory: Buffer | undefined;
  #writer: PackWriter | undefined;
  readonly #ahead = new ReadAhead();
  readonly #long = new LongWrites();
  #isWritingOn = false;
  #failure: Error | undefined;

  /** `folder` is the absolute path of an existing folder. */
  constructor(folder: string, onBodyDamaged: (bodyId: number) => void = () => undefined) {
    this.#folder = folder;
    this.#onBodyDamaged = onBodyDamaged;
  }

  /** Whether the writer thread is ready to take full runs. The first full run starts it. */
  get isReadyForFloods(): boolean {
    return this.#writer?.isReady === true;
  }

  bodyDamaged(bodyId: number): void {
    // Drop the read-ahead window, because another process may repair the pack.
    this.#ahead.forget();
    this.#onBodyDamaged(bodyId);
  }

  append(pack: number, position: number, bytes: Uint8Array): void {
    this.#checkHealth();
    const isLong = bytes.length > RUN_BYTES;
    const run = this.#run;
    if (isLong || run?.pack !== pack || run.position + run.length !== position) this.#flush();
    if (isLong) return this.#appendLong({ pack, position, bytes: Buffer.from(bytes) });
    for (let at = 0; at < bytes.length;) at += this.#gather(pack, position + at, bytes.subarray(at));
  }

  /** Returns how many of `bytes` the run had room for. */
  #gather(pack: number, position: number, bytes: Uint8Array): number {
    this.#memory ??= Buffer.allocUnsafeSlow(RUN_BYTES);
    this.#run ??= { pack, position, memory: this.#memory.subarray(bytesInBlockBefore(position)), length: 0 };
    const run = this.#run;
    const count = Math.min(bytes.length, run.memory.length - run.length);
    run.memory.set(bytes.subarray(0, count), run.length);
    run.length += count;
    if (run.length === run.memory.length) this.#flush();
    return count;
  }

  #appendLong(write: LongWrite): void {
    this.#long.push(write);
    this.#writeLong(MAX_LONG_BYTES);
    if (!this.#isWritingOn) this.#writeOn();
  }

  /** Writes the next piece of a large message, after yielding to other work. */
  #writeOn(): void {
    this.#isWritingOn = this.#long.bytes > 0;
    if (!this.#isWritingOn) return;
    setImmediate(() => {
      try {
        this.#writeLong(Math.max(0, this.#long.bytes - RUN_BYTES));
        this.#writeOn();
      } catch {
        // The error is final, and the next caller receives it.
        this.#long.clear();
        this.#isWritingOn = false;
      }
    });
  }

  /** Writes large messages until no more than `restBytes` are queued. */
  #writeLong(restBytes: number): void {
    while (this.#long.bytes > restBytes) {
      const next = present(this.#long.next(RUN_BYTES), 'What waits can be written');
      this.#write(next.pack, next.position, next.bytes);
    }
  }

  read(pack: number, position: number, length: number): Buffer {
    return this.#unwritten(pack, position, length) ?? this.#readFile(pack, position, length);
  }

  look(pack: number, position: number, length: number): Buffer {
    const unwritten = this.#unwritten(pack, position, length);
    if (unwritten !== undefined) return unwritten;
    const fill = (memory: Buffer, from: number): number => this.#fill(pack, from, memory);
    return this.#ahead.look(pack, position, length, fill) ?? this.#readFile(pack, position, length);
  }

  async #readOnPool(pack: number, position: number, length: number): Promise<Buffer> {
    const unwritten = this.#unwritten(pack, position, length);
    if (unwritten !== undefined) return Buffer.from(unwritten);
    const descriptor = this.#existing(pack);
    if (descriptor === undefined) return Buffer.alloc(0);
    this.#reads.set(descriptor, (this.#reads.get(descriptor) ?? 0) + 1);
    try {
      const { buffer, bytesRead } = await readOnPool(descriptor, Buffer.allocUnsafeSlow(length), 0, length, position);
      return buffer.subarray(0, bytesRead);
    } finally {
      const others = (this.#reads.get(descriptor) ?? 1) - 1;
      if (others > 0) this.#reads.set(descriptor, others);
      else this.#reads.delete(descriptor);
      if (this.#syncs === 0 && this.#leaving.length > 0) this.#closeLeaving();
    }
  }

  /** The bytes of the range if they are still buffered. Undefined if they are in the file. */
  #unwritten(pack: number, position: number, length: number): Buffer | undefined {
    this.#checkHealth();
    const waiting = this.#long.read(pack, position, length);
    if (waiting instanceof Buffer) return waiting;
    if (waiting !== undefined) this.#writeLong(0);
    const run = this.#run;
    if (run !== undefined && run.pack === pack && run.position < position + length) {
      const start = position - run.position;
      if (start >= 0) return Buffer.from(run.memory.subarray(start, Math.min(start + length, run.length)));
      this.#flush();
    }
    if (this.#writer?.isBusy === true) this.#writer.waitFor(this.#path(pack), position + length + WINDOW_BYTES);
    this.#checkHealth();
    return undefined;
  }

  /** Packs that are appended to meanwhile wait for the next call. */
  async sync(): Promise<void> {
    this.#checkHealth();
    while (this.#long.bytes > 0) {
      await yieldTurn();
      this.#checkHealth();
    }
    this.#flush();
    const packs = this.#dirty;
    this.#dirty = new Set();
    const isNameNew = this.#isNameNew;
    this.#isNameNew = false;
    this.#syncs += 1;
    try {
      const descriptors = [...packs].map((pack) => this.#descriptor(pack));
      await this.#writer?.written();
      await Promise.all(descriptors.map((descriptor) => fdatasyncOnPool(descriptor)));
      if (isNameNew) await syncOwnFolder(this.#folder);
    } catch (error) {
      throw this.#fail(error, 'sync the folder packs and its packs');
    } finally {
      this.#syncs -= 1;
      if (this.#syncs === 0) this.#closeLeaving();
    }
    this.#checkHealth();
  }

  truncate(pack: number, length: number): void {
    this.#checkHealth();
    this.#flushAll();
    this.#ahead.changed(pack, length);
    try {
      const descriptor = this.#existing(pack);
      if (descriptor === undefined || fstatSync(descriptor).size <= length) return;
      ftruncateSync(descriptor, length);
      this.#dirty.add(pack);
    } catch (error) {
      throw this.#fail(error, `cut ${nameOf(pack)}`);
    }
  }

  remove(pack: number): void {
    this.#checkHealth();
    this.#writeLong(0);
    this.#writer?.waitForAll();
    if (this.#run?.pack === pack) this.#run = undefined;
    this.#dirty.delete(pack);
    this.#ahead.changed(pack, 0);
    this.#close(pack);
    try {
      removeFile(this.#path(pack));
      this.#isNameNew = true;
    } catch (error) {
      throw this.#fail(error, `remove ${nameOf(pack)}`);
    }
  }

  list(): readonly { readonly pack: number; readonly length: number }[] {
    this.#checkHealth();
    this.#flushAll();
    try {
      const packs = readdirSync(this.#folder).flatMap((name) => PACK_NAME.exec(name)?.[1] ?? []);
      return packs.map((digits) => ({ pack: Number(digits), length: statSync(this.#path(Number(digits))).size }));
    } catch (error) {
      throw diskProblem(error, 'list the folder packs');
    }
  }

  close(): void {
    this.#long.clear();
    this.#writer?.close();
    this.#writer = undefined;
    for (const pack of this.#open.keys()) this.#close(pack);
    this.#run = undefined;
  }

  #flushAll(): void {
    this.#writeLong(0);
    this.#flush();
    this.#writer?.waitForAll();
    this.#checkHealth();
  }

  #flush(): void {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    const isFull = run.length === run.memory.length;
    if (isFull) this.#writer ??= new PackWriter((failure) => (this.#failure ??= failure));
    this.#write(run.pack, run.position, run.memory.subarray(0, run.length), isFull);
  }

  #write(pack: number, position: number, bytes: Buffer, isFullRun = false): void {
    try {
      const descriptor = this.#descriptor(pack);
      this.#dirty.add(pack);
      this.#ahead.changed(pack, position);
      const writer = this.#writer;
      if (writer?.isReady === true && (isFullRun || writer.isBusy))
        return writer.write(this.#path(pack), position, bytes, `write ${nameOf(pack)}`);
      for (let written = 0; written < bytes.length;) {
        written += writeSync(descriptor, bytes, written, bytes.length - written, position + written);
      }
    } catch (error) {
      throw this.#fail(error, `write ${nameOf(pack)}`);
    }
  }

  /** A failed read is not final: nothing depends on it but its caller. */
  #readFile(pack: number, position: number, length: number): Buffer {
    try {
      const descriptor = this.#existing(pack);
      if (descriptor === undefined) return Buffer.alloc(0);
      // A small read skips the size check, which costs as much as the read.
      const available =
        length <= RUN_BYTES ? length : Math.max(0, Math.min(length, fstatSync(descriptor).size - position));
      const bytes = Buffer.allocUnsafeSlow(available);
      return bytes.subarray(0, this.#fill(pack, position, bytes));
    } catch (error) {
      throw diskProblem(error, `read ${nameOf(pack)}`);
    }
  }

  /** Returns the number of bytes read. */
  #fill(pack: number, position: number, memory: Buffer): number {
    try {
      const descriptor = this.#existing(pack);
      let filled = 0;
      while (descriptor !== undefined && filled < memory.length) {
        const count = readSync(descriptor, memory, filled, memory.length - filled, position + filled);
        if (count === 0) break;
        filled += count;
      }
      return filled;
    } catch (error) {
      throw diskProblem(error, `read ${nameOf(pack)}`);
    }
  }

  #descriptor(pack: number): number {
    return this.#existing(pack) ?? this.#openFile(pack, 'wx+');
  }

  #existing(pack: number): number | undefined {
    const open = this.#open.get(pack);
    if (open !== undefined) {
      this.#open.set(pack, open);
      return open;
    }
    try {
      return this.#openFile(pack, 'r+');
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return undefined;
      throw error;
    }
  }

  #openFile(pack: number, flags: 'r+' | 'wx+'): number {
    const descriptor = openSync(this.#path(pack), flags, 0o600);
    if (flags !== 'r+') this.#isNameNew = true;
    this.#open.set(pack, descriptor);
    return descriptor;
  }

  #close(pack: number): void {
    const descriptor = this.#open.get(pack);
    this.#open.delete(pack);
    if (descriptor !== undefined) this.#release(descriptor);
  }

  #release(descriptor: number): void {
    this.#leaving.push(descriptor);
    if (this.#syncs === 0) this.#closeLeaving();
  }

  #closeLeaving(): void {
    const leaving = this.#leaving;
    this.#leaving = leaving.filter((descriptor) => this.#reads.has(descriptor));
    for (const descriptor of leaving) if (!this.#reads.has(descriptor)) closeSync(descriptor);
  }

  #path(pack: number): string {
    return join(this.#folder, fileName(pack));
  }

  #checkHealth(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  #fail(error: unknown, action: string): Error {
    this.#failure ??= diskProblem(error, action);
    return this.#failure;
  }
}

function fileName(pack: number): string {
  return `${String(pack).padStart(8, '0')}.pack`;
}

/** The pack's path in the copy's folder, for messages. */
function nameOf(pack: number): string {
  return `packs/${fileName(pack)}`;
}
