/** Runs tasks one at a time, in the order of their calls. A task that fails does not affect the next one. */
import { type Problem, temporaryProblem } from '../problem.ts';

const ignore = (): void => undefined;

export class Mutex {
  #idle: Promise<void> = Promise.resolve();

  /** Resolves when every task queued so far has ended. It never rejects. */
  get idle(): Promise<void> {
    return this.#idle;
  }

  /**
   * `task` never starts synchronously, and must not wait for a later task of the same mutex. The caller must handle a
   * rejection: Node does not report it as unhandled.
   */
  run<T>(task: () => T | Promise<T>): Promise<T> {
    const result = this.#idle.then(task);
    this.#idle = result.then(ignore, ignore);
    return result;
  }
}

/** A mutex with a bounded queue, for a disk or share that may hang: it then blocks one of libuv's threads at most. */
export class BoundedMutex {
  readonly #mutex = new Mutex();
  readonly #name: string;
  readonly #maxTasks: number;
  #tasks = 0;

  constructor(name: string, maxTasks: number) {
    this.#name = name;
    this.#maxTasks = maxTasks;
  }

  /** Rejects with `queueFull` if `maxTasks` tasks already run or wait. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#tasks >= this.#maxTasks) throw queueFull(this.#name);
    this.#tasks++;
    try {
      return await this.#mutex.run(task);
    } finally {
      this.#tasks--;
    }
  }
}

export function queueFull(name: string): Problem {
  return temporaryProblem('AcceptorBusy', `Cannot use ${name}: earlier requests hang. Check its disk or share.`);
}
