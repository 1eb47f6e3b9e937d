/**
 * The thread that looks through large messages for the sessions of a copy (access/imap/large-message-search.ts). It has
 * one message at a time, so searches hold the memory of one. People take turns, however many sessions each of them has.
 * The thread is there only while somebody searches.
 */
import { Worker } from 'node:worker_threads';
import type { ReaderQuestion, SearchReader } from '../../access/imap/large-message-search.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import { type Deferred, deferred } from '../../base/deferred.ts';
import { KeyedTurnstile } from '../../base/keyed-turnstile.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import type { ToSearchReader } from './search-reader-thread.ts';

export const searchReaderLimits = {
  /** For one message. */
  answerMs: 30_000,
  /** Without a question. */
  idleMs: 10_000,
};

/** Messages live outside of V8's heap, and their texts inside. */
const HEAP = { maxYoungGenerationSizeMb: 2, maxOldGenerationSizeMb: 192 };

export class ThreadSearchReader {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** By mailbox. */
  readonly #turnstile = new KeyedTurnstile<number>(1);
  #worker: Worker | undefined;
  #answer: Deferred<readonly boolean[]> | undefined;
  #cancelEnd: Cancel = () => undefined;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  readonly search: SearchReader = (question) => this.#turnstile.pass(question.mailboxId, () => this.#ask(question));

  async #ask({ keys, internalDateMs, read }: ReaderQuestion): Promise<readonly boolean[]> {
    const { buffer: message } = await read();
    this.#worker ??= this.#start();
    this.#answer = deferred();
    this.#endAfter(searchReaderLimits.answerMs);
    this.#worker.ref();
    this.#worker.postMessage({ keys, internalDateMs, message } satisfies ToSearchReader, [message]);
    return this.#answer.promise;
  }

  #start(): Worker {
    const worker = new Worker(new URL('./search-reader-thread.ts', import.meta.url), { resourceLimits: HEAP });
    worker.on('message', (found: readonly boolean[]) => {
      if (worker !== this.#worker) return;
      worker.unref();
      this.#answer?.resolve(found);
      this.#answer = undefined;
      this.#endAfter(searchReaderLimits.idleMs);
    });
    worker.on('error', (error) => worker === this.#worker && this.#end(messageOf(error)));
    return worker;
  }

  #endAfter(delayMs: number): void {
    this.#cancelEnd();
    this.#cancelEnd = this.#clock.after(delayMs, () => this.#end(`it takes more than ${delayMs} ms`));
  }

  /** The next question gets a new thread. */
  #end(reason: string): void {
    this.#cancelEnd();
    void this.#worker?.terminate();
    this.#worker = undefined;
    if (this.#answer === undefined) return;
    this.#logger.warn({ reason }, 'imap: a message could not be searched');
    this.#answer.reject(new Problem('SearchFailed', `Cannot search a message: ${reason}. Search for less.`));
    this.#answer = undefined;
  }
}
