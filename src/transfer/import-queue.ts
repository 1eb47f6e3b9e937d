/**
 * Runs a few imports at a time, and never two into one mailbox, since both would add the missing messages. An import
 * continues after its client disconnects, so a repeated command often finds the first one still running.
 */
import { KeyedSemaphore } from '../base/async/keyed-semaphore.ts';
import { type Problem, temporaryProblem } from '../base/problem.ts';

/** Each has a thread, and the list of its messages in memory. */
const MAX_AT_ONCE = 4;
const MAX_WAITING = 1_000;

export class ImportQueue {
  readonly #semaphore = new KeyedSemaphore<string>(MAX_AT_ONCE);
  #waiting = 0;

  /** Problem('ImportBusy'), or whatever `task` throws. */
  async take<T>(address: string, task: () => Promise<T>, onProgress: (line: string) => void): Promise<T> {
    if (this.#waiting >= MAX_WAITING) throw busy(address);
    if (this.#semaphore.has(address)) onProgress('another import into this mailbox is under way; this one comes next');
    this.#waiting += 1;
    return await this.#semaphore.run(address, () => {
      this.#waiting -= 1;
      return task();
    });
  }
}

function busy(address: string): Problem {
  return temporaryProblem(
    'ImportBusy',
    `Cannot import mail into ${address}: ${MAX_WAITING} other imports wait on this host. Run the command later.`,
  );
}
