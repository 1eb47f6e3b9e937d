/**
 * Runs a bounded number of tasks at a time, and the tasks of one key one after the other. Only one task of each key
 * competes for the semaphore, so a key with many tasks cannot starve the others.
 */
import { Mutex } from './mutex.ts';
import { Semaphore } from './semaphore.ts';

export class KeyedSemaphore<Key> {
  readonly #semaphore: Semaphore;
  readonly #mutexes = new Map<Key, Mutex>();

  constructor(maxTasks = Number.POSITIVE_INFINITY) {
    this.#semaphore = new Semaphore(maxTasks);
  }

  /** Whether a task waits for other keys' tasks. */
  get hasWaiting(): boolean {
    return this.#semaphore.hasWaiting;
  }

  /** Whether a task of that key runs or waits. */
  has(key: Key): boolean {
    return this.#mutexes.has(key);
  }

  /** Resolves when the tasks queued so far for these keys have ended. It never rejects. */
  async idle(keys: readonly Key[] = [...this.#mutexes.keys()]): Promise<void> {
    await Promise.all(keys.flatMap((key) => this.#mutexes.get(key)?.idle ?? []));
  }

  async run<T>(key: Key, task: () => Promise<T>): Promise<T> {
    const mutex = this.#mutexes.get(key) ?? new Mutex();
    this.#mutexes.set(key, mutex);
    const result = mutex.run(() => this.#semaphore.run(task));
    const { idle } = mutex;
    try {
      return await result;
    } finally {
      if (mutex.idle === idle) this.#mutexes.delete(key);
    }
  }
}
