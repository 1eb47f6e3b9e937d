/**
 * Bounds the number of tasks that run at a time, and the sum of their sizes. The others wait in the order of their
 * calls. A task that is larger than the bound runs alone.
 */
export class Semaphore {
  readonly #maxTasks: number;
  readonly #maxBytes: number;
  readonly #waiting: { readonly sizeBytes: number; readonly start: () => void }[] = [];
  #tasks = 0;
  #bytes = 0;

  constructor(maxTasks: number, maxBytes = Number.POSITIVE_INFINITY) {
    this.#maxTasks = maxTasks;
    this.#maxBytes = maxBytes;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** `task` starts synchronously if there is capacity. */
  async run<T>(task: () => Promise<T>, sizeBytes = 0): Promise<T> {
    if (this.#waiting.length === 0 && this.#fits(sizeBytes)) this.#acquire(sizeBytes);
    else await new Promise<void>((start) => this.#waiting.push({ sizeBytes, start }));
    try {
      return await task();
    } finally {
      this.#release(sizeBytes);
    }
  }

  /** The capacity goes directly to the waiting tasks, so that a new caller cannot overtake them. */
  #release(sizeBytes: number): void {
    this.#tasks -= 1;
    this.#bytes -= sizeBytes;
    for (let next = this.#waiting[0]; next !== undefined && this.#fits(next.sizeBytes); next = this.#waiting[0]) {
      this.#waiting.shift();
      this.#acquire(next.sizeBytes);
      next.start();
    }
  }

  #acquire(sizeBytes: number): void {
    this.#tasks += 1;
    this.#bytes += sizeBytes;
  }

  #fits(sizeBytes: number): boolean {
    return this.#tasks === 0 || (this.#tasks < this.#maxTasks && this.#bytes + sizeBytes <= this.#maxBytes);
  }
}
