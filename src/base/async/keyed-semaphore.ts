/**
 * A few tasks at a time, and never two of one key. Only one task of a key stands in the common line, so whoever has
 * many keeps another one waiting for one of them.
 */
import { Semaphore } from './semaphore.ts';

export class KeyedSemaphore<Key> {
  readonly #turnstile: Semaphore;
  /** The end of each key's last task. */
  readonly #last = new Map<Key, Promise<unknown>>();

  constructor(maxInside: number) {
    this.#turnstile = new Semaphore({ maxInside, maxInsideBytes: Number.POSITIVE_INFINITY });
  }

  /** A task of that key runs or waits. */
  has(key: Key): boolean {
    return this.#last.has(key);
  }

  async pass<T>(key: Key, task: () => Promise<T>): Promise<T> {
    const turn = Promise.resolve(this.#last.get(key)).then(() => this.#turnstile.pass(0, task));
    const over = turn.then(
      () => undefined,
      () => undefined,
    );
    this.#last.set(key, over);
    try {
      return await turn;
    } finally {
      if (this.#last.get(key) === over) this.#last.delete(key);
    }
  }
}
