/**
 * Runs a few imports at a time, and never two into one mailbox, since both would add the missing messages. An import
 * continues after its client disconnects, so a repeated command often finds the first one still running.
 */
import { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import { type Problem, temporaryProblem } from '../../base/problem.ts';
import { jobLimits } from './limits.ts';

export class ImportQueue {
  readonly #semaphore = new KeyedSemaphore<string>(jobLimits.importsAtOnce);
  #waiting = 0;

  /** Problem('ImportBusy'), or whatever `task` throws. */
  async take<T>(address: string, task: () => Promise<T>, onProgress: (line: string) => void): Promise<T> {
    if (this.#waiting >= jobLimits.waitingImports) throw busy(address);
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
    `Cannot import mail into ${address}: ${jobLimits.waitingImports} other imports wait on this host. Run the command later.`,
  );
}
