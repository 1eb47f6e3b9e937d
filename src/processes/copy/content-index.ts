/**
 * The serving thread's handle on the content index. A worker thread (content-index-thread.ts) reads the database and
 * the packs itself, so no message passes through here. If it dies, hangs or loses its file, searches just read
 * messages.
 *
 * The thread takes 12 MB, so it exits when idle. The next commit or query starts another one, which resumes.
 */

import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { errorCode, messageOf } from '../../base/problem.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { databaseIn } from '../../platform/disk/database/database-location.ts';
import { startThread, threadLimits } from '../../platform/process/threads.ts';
import type {
  ContentIndex,
  ContentIndexStatus,
  FolderMatches,
  SearchScope,
  TextQuery,
} from '../../store/index/content-index.ts';

export const CONTENT_INDEX_NAME = 'content-index.sqlite';

/** A small heap suffices: the thread handles a few messages at a time, and SQLite allocates outside V8's heap. */
const INDEXER_HEAP = { maxYoungGenerationSizeMb: 2, maxOldGenerationSizeMb: 48 };
/** Counted again whenever the thread says that it is still searching. */
const RESPONSE_TIMEOUT_MS = 2_000;
export const INDEX_REST_AFTER_MS = 30_000;
const CLOSE_LIMIT_MS = 5_000;
/** The delay before a restart. It doubles with each consecutive failure of the thread. */
const RESTART_FIRST_MS = 5_000;
const RESTART_MAX_MS = 10 * MINUTE_MS;
/**
 * Only the oversized bodies of the current transaction need remembering. Once it is committed, the index records them
 * as unread.
 */
const MAX_TOO_LARGE = 256;

export interface ContentIndexThreadSettings {
  readonly indexPath: string;
  readonly databasePath: string;
  readonly packsFolder: string;
  readonly extractorLock: string;
  /** In hex. */
  readonly signature: string;
  /** One number, which the thread updates: the id of the body that it is reading, or 0. */
  readonly reading: Float64Array<SharedArrayBuffer>;
  /** Ids of bodies for which an earlier thread had too little memory. They are left to each search. */
  readonly tooLarge: readonly number[];
  /** The previous thread exited because it was idle, and its index was complete. */
  readonly isResumed: boolean;
  /** One number, which successive threads update: when the last sweep began, or 0. */
  readonly sweptAtMs: Float64Array<SharedArrayBuffer>;
}

export type ToContentIndex =
  | { readonly type: 'committed' | 'rebuild' | 'close' }
  | {
      readonly type: 'search';
      readonly id: number;
      readonly scope: SearchScope;
      readonly questions: readonly TextQuery[];
    };

export type FromContentIndex =
  | { readonly type: 'status'; readonly status: ContentIndexStatus }
  | { readonly type: 'event'; readonly level: 'info' | 'error'; readonly event: string; readonly fields: object }
  | { readonly type: 'searching' }
  | { readonly type: 'answer'; readonly id: number; readonly answer: FolderMatches | undefined };

const CLOSE: ToContentIndex = { type: 'close' };

const NOT_RUNNING: ContentIndexStatus = {
  state: 'Disabled',
  backlog: 0,
  secondsLeft: null,
  indexedLsn: 0,
  databaseLsn: 0,
  failure: null,
};

export interface ThreadContentIndexOptions {
  /** The copy's folder. */
  readonly root: string;
  /** The folder whose lock the host's copies take to read attachments. Default: one in `root`. */
  readonly extractorLock?: string;
  /** The URL of content-index-thread.ts. */
  readonly thread: URL;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Asked {
  readonly resolve: (response: FolderMatches | undefined) => void;
  cancelTimeout: Cancel;
}

export class ThreadContentIndex implements ContentIndex {
  readonly #options: ThreadContentIndexOptions;
  #signature: string | undefined;
  #worker: Worker | undefined;
  #status = NOT_RUNNING;
  readonly #asked = new Map<number, Asked>();
  #lastId = 0;
  #tooLarge: readonly number[] = [];
  #restartMs = RESTART_FIRST_MS;
  readonly #sweptAtMs = sharedNumber();
  #cancelRest: Cancel = () => undefined;
  /** The messages for the next thread. Defined from when an idle thread is told to exit until the next one starts. */
  #forResumed: ToContentIndex[] | undefined;

  constructor(options: ThreadContentIndexOptions) {
    this.#options = options;
  }

  open(signature: Uint8Array): void {
    this.#signature = Buffer.from(signature).toString('hex');
    if (!this.#isThere) this.#start(this.#signature);
  }

  /** Whether the thread is running, or has exited while idle and can be resumed. */
  get #isThere(): boolean {
    return this.#worker !== undefined || this.#forResumed !== undefined;
  }

  committed(): void {
    this.#send({ type: 'committed' });
  }

  rebuild(): void {
    if (this.#isThere) this.#status = { ...this.#status, state: 'Crawling', secondsLeft: null };
    this.#send({ type: 'rebuild' });
  }

  status(): ContentIndexStatus {
    return this.#status;
  }

  search(scope: SearchScope, questions: readonly TextQuery[]): Promise<FolderMatches | undefined> {
    if (!this.#isThere) return Promise.resolve(undefined);
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve) => {
      this.#asked.set(id, { resolve, cancelTimeout: this.#timeOut(id) });
      this.#send({ type: 'search', id, scope, questions });
    });
  }

  async close(): Promise<void> {
    const worker = this.#worker;
    this.#signature = undefined;
    this.#forResumed = undefined;
    this.#cancelRest();
    if (worker === undefined) this.#status = NOT_RUNNING;
    if (worker === undefined) return;
    const ended = new Promise<void>((resolve) => {
      worker.once('exit', () => resolve());
    });
    worker.postMessage(CLOSE);
    const cancel = this.#options.clock.after(CLOSE_LIMIT_MS, () => void worker.terminate());
    await ended;
    cancel();
  }

  #start(signature: string, isResumed = false): void {
    const { root, thread, logger, extractorLock = join(root, 'extractor') } = this.#options;
    const workerData: ContentIndexThreadSettings = {
      indexPath: join(root, CONTENT_INDEX_NAME),
      databasePath: databaseIn(root),
      packsFolder: join(root, 'packs'),
      extractorLock,
      signature,
      reading: sharedNumber(),
      isResumed,
      sweptAtMs: this.#sweptAtMs,
      tooLarge: this.#tooLarge,
    };
    const worker = startThread(thread, {
      name: 'index',
      limitMs: threadLimits.backgroundMs,
      workerData,
      resourceLimits: INDEXER_HEAP,
    });
    this.#worker = worker;
    if (!isResumed) this.#status = { ...NOT_RUNNING, state: 'Crawling' };
    worker.on('message', (message: FromContentIndex) => this.#onMessage(message));
    worker.on('error', (error) => {
      const [bodyId = 0] = workerData.reading;
      logger.error({ reason: messageOf(error), bodyId }, 'the content index stops');
      if (errorCode(error) === 'ERR_WORKER_OUT_OF_MEMORY')
        this.#tooLarge = [bodyId, ...this.#tooLarge].slice(0, MAX_TOO_LARGE);
      this.#status = { ...this.#status, state: 'Failed', secondsLeft: null, failure: messageOf(error) };
    });
    worker.on('exit', () => this.#onExit(worker));
    worker.unref();
  }

  #onMessage(message: FromContentIndex): void {
    switch (message.type) {
      case 'status':
        this.#status = message.status;
        if (message.status.state === 'Healthy') this.#restartMs = RESTART_FIRST_MS;
        return this.#planRest();
      case 'searching':
        for (const [id, asked] of this.#asked) {
          asked.cancelTimeout();
          asked.cancelTimeout = this.#timeOut(id);
        }
        return this.#planRest();
      case 'answer':
        return this.#answer(message.id, message.answer);
      case 'event':
        return this.#options.logger[message.level](message.fields, message.event);
    }
  }

  #onExit(worker: Worker): void {
    if (this.#worker !== worker) return;
    this.#worker = undefined;
    this.#cancelRest();
    if (this.#forResumed !== undefined && this.#status.state !== 'Failed') return this.#resume();
    this.#forResumed = undefined;
    for (const id of this.#asked.keys()) this.#answer(id, undefined);
    if (this.#signature === undefined) {
      this.#status = NOT_RUNNING;
      return;
    }
    const delayMs = this.#restartMs;
    this.#restartMs = Math.min(delayMs * 2, RESTART_MAX_MS);
    this.#options.clock.after(delayMs, () => {
      if (this.#signature !== undefined && !this.#isThere) this.#start(this.#signature);
    });
  }

  #answer(id: number, response: FolderMatches | undefined): void {
    const asked = this.#asked.get(id);
    this.#asked.delete(id);
    asked?.cancelTimeout();
    asked?.resolve(response);
  }

  #timeOut(id: number): Cancel {
    return this.#options.clock.after(RESPONSE_TIMEOUT_MS, () => this.#answer(id, undefined));
  }

  #send(message: ToContentIndex): void {
    if (this.#forResumed !== undefined) {
      this.#forResumed.push(message);
      return this.#resume();
    }
    this.#worker?.postMessage(message);
    this.#planRest();
  }

  /** Restarts the idle timer, which counts from the last message in either direction. */
  #planRest(): void {
    this.#cancelRest();
    const isAtWork = this.#signature !== undefined && this.#worker !== undefined && this.#forResumed === undefined;
    if (!isAtWork || this.#status.state !== 'Healthy' || this.#status.attachmentBacklog !== undefined) return;
    this.#cancelRest = this.#options.clock.after(INDEX_REST_AFTER_MS, () => {
      this.#forResumed = [];
      this.#worker?.postMessage(CLOSE);
    });
  }

  /** Starts a new thread if there is work, and the previous thread has closed the file. */
  #resume(): void {
    const waiting = this.#forResumed ?? [];
    if (waiting.length === 0 || this.#worker !== undefined || this.#signature === undefined) return;
    this.#forResumed = undefined;
    this.#start(this.#signature, this.#status.state === 'Healthy');
    for (const message of waiting) this.#send(message);
  }
}

function sharedNumber(): Float64Array<SharedArrayBuffer> {
  return new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT));
}
