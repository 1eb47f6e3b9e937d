/**
 * Fills the content index with the text of attachments, from the index's thread. The copies of a host take turns
 * through a lock, so that a backlog in all of them needs only one extractor process at a time.
 */
import { type Cancel, type Clock, sleep } from '../../base/clock.ts';
import type { Pieces } from '../../base/pieces.ts';
import { isProblem } from '../../base/problem.ts';
import { ProcessExtractor } from '../../integrations/documents/process-extractor.ts';
import type { MessageBytes } from '../../mail/message/message-bytes.ts';
import { type FolderLock, lockFolder } from '../../platform/disk/folder-lock.ts';
import type { SearchIndexer } from '../../store/index/search-indexer.ts';
import { PackReader } from './pack-reader.ts';

/** A turn ends with the first message that is finished after this time. */
const TURN_MS = 20_000;
/** A turn also waits for new mail, which is cheaper than starting another process. */
const LINGER_MS = 3_000;
const POLL_MS = 500;
const RETRY_MS = 30_000;

export interface AttachmentCrawlerOptions {
  readonly clock: Clock;
  /** The same for all copies of the host. */
  readonly lockFolder: string;
  readonly packsFolder: string;
  /** Undefined while the index is closed. */
  readonly indexer: () => Pick<SearchIndexer, 'nextWithFiles' | 'addFiles'> | undefined;
  readonly onProgress: () => void;
  readonly onFailure: (error: unknown) => void;
}

export class AttachmentCrawler {
  readonly #options: AttachmentCrawlerOptions;
  #isRunning = false;
  #isStopped = false;
  #extractor: ProcessExtractor | undefined;
  #endPause: Cancel = () => undefined;

  constructor(options: AttachmentCrawlerOptions) {
    this.#options = options;
  }

  /** Call it whenever the index may have new bodies. */
  wake(): void {
    if (!this.#isRunning) void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
    this.#extractor?.close();
    this.#endPause();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (let isBusy = true; isBusy;) {
      try {
        isBusy = this.#next() !== undefined;
        // The pause is longer than that of the copies that wait for the lock.
        if (isBusy) await this.#pause((await this.#takeTurn()) ? 2 * POLL_MS : POLL_MS);
      } catch (error) {
        if (!this.#isStopped) this.#options.onFailure(error);
        await this.#pause(RETRY_MS);
      }
    }
    this.#isRunning = false;
  }

  #next(): ReturnType<SearchIndexer['nextWithFiles']> {
    return this.#isStopped ? undefined : this.#options.indexer()?.nextWithFiles();
  }

  /** Returns false if another copy has the turn. */
  async #takeTurn(): Promise<boolean> {
    const { clock, indexer, onProgress } = this.#options;
    const lock = tryLock(this.#options.lockFolder);
    if (lock === undefined) return false;
    const [extractor, packs] = [new ProcessExtractor(clock), new PackReader(this.#options.packsFolder)];
    this.#extractor = extractor;
    const turnEndMs = clock.monotonicMs() + TURN_MS;
    try {
      for (let endMs = turnEndMs; clock.monotonicMs() < endMs && !this.#isStopped;) {
        const next = this.#next();
        if (next === undefined) await this.#pause(POLL_MS);
        if (next === undefined) continue;
        const bytes = next.place && packs.body(next.place);
        const text = bytes && (await extractor.extract(asPieces(bytes)));
        indexer()?.addFiles(next.bodyId, text);
        onProgress();
        endMs = Math.min(turnEndMs, clock.monotonicMs() + LINGER_MS);
        await sleep(clock, 0);
      }
    } finally {
      extractor.close();
      packs.close();
      lock.release();
    }
    return true;
  }

  /** A pending timer would keep the thread from exiting. */
  #pause(delayMs: number): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#options.clock.after(delayMs, resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }
}

function tryLock(folder: string): FolderLock | undefined {
  try {
    return lockFolder(folder);
  } catch (error) {
    if (isProblem(error, 'DataFolderInUse')) return undefined;
    throw error;
  }
}

function asPieces(bytes: MessageBytes): Pieces {
  return {
    sizeBytes: bytes.length,
    read: async (start, length, memory) => bytes.subarray(start, start + length, memory),
  };
}
