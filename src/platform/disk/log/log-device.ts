/**
 * The `LogDevice` port: a dedicated thread that only writes and calls fdatasync, synchronously. libuv's pool has four
 * threads for everything; twelve password hashes in it pushed an fdatasync from 0.3 ms to 464 ms.
 *
 * The bytes of an append are copied into a staging area in shared memory, and a small message says where to write them.
 * Every operation that fits is posted at once, so the thread never waits between operations. A large append is split
 * into pieces, and only the last is synced: staging it whole would need new memory and block this thread.
 */
import type { Worker } from 'node:worker_threads';
import { assert } from '../../../base/assert.ts';
import { asBuffer } from '../../../base/bytes.ts';
import { bytesInBlockBefore, FILE_BLOCK_BYTES, wholeBlocks } from '../../../base/file-blocks.ts';
import { isProblem, messageOf } from '../../../base/problem.ts';
import { MIB } from '../../../base/units.ts';
import type { LogDevice } from '../../../log/disk.ts';
import { yieldTurn } from '../../process/machine.ts';
import { startThread, threadLimits } from '../../process/threads.ts';
import { ByteQueue } from '../byte-queue.ts';
import { alignedMemory, WRITER_HEAP } from '../direct-file.ts';
import { pathInside } from '../disk.ts';
import { diskProblem, problemFromCode } from '../disk-problem.ts';
import { StagingRing } from '../staging-ring.ts';
import type { LogWriterReply, LogWriterRequest, LogWriterSettings } from './log-writer-thread.ts';
import { makeZeros } from './make-zeros.ts';

/** Several log files of the usual size. */
const STAGING_BYTES = 4 * MIB;
/**
 * Half the area, so that one piece is filled while another is written. Whole blocks, because padding a piece with zeros
 * would overwrite records when a file is rewritten from its start.
 */
const PIECE_BYTES = STAGING_BYTES / 2 - FILE_BLOCK_BYTES;

interface Operation {
  action: string;
  request: LogWriterRequest;
  chunks: readonly Uint8Array[];
  done: PromiseWithResolvers<void>;
  /** Whether the operation holds a range of the staging area. */
  isStaged: boolean;
}

export class ThreadLogDevice implements LogDevice {
  readonly #root: string;
  readonly #worker: Worker;
  readonly #staging = Buffer.from(alignedMemory(STAGING_BYTES), 0, STAGING_BYTES);
  readonly #ring = new StagingRing(STAGING_BYTES);
  readonly #ended = Promise.withResolvers<void>();
  #waiting: Operation[] = [];
  /** Operations posted to the thread that have no reply yet, oldest first. */
  #underWay: Operation[] = [];
  #failure: Error | undefined;
  #closing = false;

  /** Names are relative to the folder `root`. */
  constructor(root: string) {
    this.#root = root;
    const workerData: LogWriterSettings = { root, staging: this.#staging.buffer };
    this.#worker = startThread(new URL('./log-writer-thread.ts', import.meta.url), {
      name: 'log',
      limitMs: threadLimits.urgentMs,
      workerData,
      resourceLimits: WRITER_HEAP,
    });
    this.#worker.on('message', (reply: LogWriterReply) => this.#onReply(reply));
    this.#worker.on('error', (error: unknown) =>
      this.#fail(error instanceof Error ? error : new Error(messageOf(error))),
    );
    this.#worker.on('exit', () => this.#onExit());
  }

  async prepare(name: string, sizeBytes: number): Promise<void> {
    assert(!this.#closing, 'This log device is closed');
    if (this.#failure !== undefined) throw this.#failure;
    try {
      await makeZeros(pathInside(this.#root, name), sizeBytes);
    } catch (error) {
      const problem = diskProblem(error, `prepare ${name}`);
      // A full disk is not final here: no record was touched, and the next attempt may find space.
      if (!isProblem(problem, 'DiskFull')) this.#refuse(problem);
      throw problem;
    }
  }

  append(name: string, position: number, chunks: readonly Uint8Array[]): Promise<void> {
    const bytes = new ByteQueue();
    for (const chunk of chunks) bytes.push(chunk);
    for (let at = position; ;) {
      const isSynced = bytes.length <= PIECE_BYTES;
      const { parts, length } = bytes.take(PIECE_BYTES);
      const written = this.#enqueue(
        `write ${name}`,
        { type: 'append', name, position: at, from: 0, length, isSynced },
        parts,
      );
      if (isSynced) return written;
      // If a piece fails, the last one fails too, and the caller awaits that.
      written.catch(() => undefined);
      at += length;
    }
  }

  /** One read from a TLS socket comes as several chunks, and each would otherwise start a write of its own. */
  gather(): Promise<void> {
    return yieldTurn();
  }

  rename(from: string, to: string, { lazy } = { lazy: false }): Promise<void> {
    return this.#enqueue(`rename ${from} to ${to}`, { type: 'rename', from, to, lazy });
  }

  async close(): Promise<void> {
    if (!this.#closing) {
      this.#closing = true;
      const done = Promise.withResolvers<void>();
      done.promise.catch(() => this.#worker.terminate());
      this.#waiting.push({ action: 'close', request: { type: 'close' }, chunks: [], done, isStaged: false });
      this.#startNext();
    }
    await this.#ended.promise;
  }

  #enqueue(action: string, request: LogWriterRequest, chunks: readonly Uint8Array[] = []): Promise<void> {
    assert(!this.#closing, 'This log device is closed');
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const done = Promise.withResolvers<void>();
    this.#waiting.push({ action, request, chunks, done, isStaged: false });
    this.#startNext();
    return done.promise;
  }

  #startNext(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (next.request.type === 'append' && !this.#stage(next, next.request)) return;
      this.#waiting.shift();
      this.#underWay.push(next);
      this.#worker.postMessage(next.request);
      next.chunks = [];
    }
  }

  /** Returns false if the staging area is full until the thread has written more. */
  #stage(operation: Operation, request: LogWriterRequest & { type: 'append' }): boolean {
    if (request.length === 0) return true;
    const before = bytesInBlockBefore(request.position);
    const from = this.#ring.take(wholeBlocks(before + request.length));
    if (from === undefined) return false;
    operation.isStaged = true;
    request.from = from;
    let at = from + before;
    for (const chunk of operation.chunks) {
      // `set` copies into shared memory byte by byte, unless both sides happen to be aligned alike.
      at += asBuffer(chunk).copy(this.#staging, at);
    }
    return true;
  }

  #onReply(reply: LogWriterReply): void {
    const answered = this.#underWay.shift();
    if (answered === undefined) return; // the device has failed meanwhile
    const { action, done, isStaged } = answered;
    if (isStaged) this.#ring.giveBackOldest();
    if (reply.error === undefined) {
      done.resolve();
    } else {
      const problem = problemFromCode(reply.error.code, reply.error.message, action);
      this.#fail(problem);
      done.reject(problem);
    }
    this.#startNext();
  }

  #onExit(): void {
    this.#ended.resolve();
    if (!this.#closing) this.#fail(new Error('The log writer thread has ended'));
  }

  /** Rejects queued and future operations with the first error. Those already posted still complete. */
  #refuse(error: Error): void {
    this.#failure ??= error;
    const rejected = this.#waiting;
    this.#waiting = [];
    for (const { done } of rejected) done.reject(this.#failure);
  }

  /** The thread has failed, so the operations already posted are rejected too. */
  #fail(error: Error): void {
    this.#refuse(error);
    const rejected = this.#underWay;
    this.#underWay = [];
    for (const { done } of rejected) done.reject(this.#failure);
    if (this.#closing) void this.#worker.terminate();
  }
}
