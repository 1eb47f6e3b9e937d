/**
 * Runs one task on demand, never twice at a time. All calls that arrive before a run starts share that run, so each
 * caller gets a result that is newer than its call. A burst of changes to a file therefore costs two writes at most.
 */
import { Mutex } from './mutex.ts';

export class Coalescer<T> {
  readonly #mutex = new Mutex();
  readonly #task: () => Promise<T>;
  readonly #cooldown: (() => Promise<void>) | undefined;
  #next: Promise<T> | undefined;

  /** `cooldown` is awaited after each run, before the next one. It does not delay the result. */
  constructor(task: () => Promise<T>, cooldown?: () => Promise<void>) {
    this.#task = task;
    this.#cooldown = cooldown;
  }

  /** Resolves when every run requested so far has ended. It never rejects. */
  get idle(): Promise<void> {
    return this.#mutex.idle;
  }

  run(): Promise<T> {
    this.#next ??= this.#mutex.run(() => {
      if (this.#cooldown !== undefined) void this.#mutex.run(this.#cooldown);
      this.#next = undefined;
      return this.#task();
    });
    return this.#next;
  }
}
