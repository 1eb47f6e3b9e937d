/** Lets concurrent callers with the same key share one running task. Nothing is cached after the task has ended. */
export class SingleFlight<Key, T> {
  readonly #running = new Map<Key, Promise<T>>();

  run(key: Key, task: () => Promise<T>): Promise<T> {
    const result = this.#running.get(key) ?? task().finally(() => this.#running.delete(key));
    this.#running.set(key, result);
    return result;
  }
}
