/**
 * Imports into mailboxes, a few at a time and never two into one: both would bring what it lacks. The others wait. An
 * import goes on when whoever gave the command has gone, so the same command given again often meets the first one.
 */
import { Problem } from '../../base/problem.ts';
import { Turnstile } from '../../base/turnstile.ts';

/** Each has a thread, and the list of its messages in memory. */
const MAX_AT_ONCE = 4;
const MAX_WAITING = 1_000;

export class MailboxTurns {
  readonly #turnstile = new Turnstile({ maxInside: MAX_AT_ONCE, maxInsideBytes: Number.POSITIVE_INFINITY });
  /** The last turn of each mailbox. */
  readonly #last = new Map<string, Promise<unknown>>();
  #waiting = 0;

  /** Problem('ImportBusy'), or whatever `task` throws. */
  async take<T>(address: string, task: () => Promise<T>, onProgress: (line: string) => void): Promise<T> {
    if (this.#waiting >= MAX_WAITING) throw busy(address);
    const before = this.#last.get(address);
    if (before !== undefined) onProgress('another import into this mailbox is under way; this one comes next');
    this.#waiting += 1;
    const turn = Promise.resolve(before).then(() =>
      this.#turnstile.pass(0, () => {
        this.#waiting -= 1;
        return task();
      }),
    );
    const over = turn.then(
      () => undefined,
      () => undefined,
    );
    this.#last.set(address, over);
    try {
      return await turn;
    } finally {
      if (this.#last.get(address) === over) this.#last.delete(address);
    }
  }
}

function busy(address: string): Problem {
  return new Problem(
    'ImportBusy',
    `Cannot import mail into ${address}: ${MAX_WAITING} other imports wait on this host. Give the command later.`,
    { temporary: true },
  );
}
