/**
 * Runs work that brings something in line with a polled value, such as the register. The work runs when its part of the
 * value has changed, again with growing pauses until it is done, and never twice at a time. The polls drive it, so it
 * has no timer to stop, and each pause ends with the next poll.
 */
import type { Clock } from '../clock.ts';
import type { Logger } from '../logger.ts';
import { isProblem, messageOf } from '../problem.ts';

export interface ReconcilerPauses {
  /** From a change to the first run. */
  readonly afterChangeMs: number;
  /** After a run that was not done, the pause doubles from the first value to the second. */
  readonly firstRetryMs: number;
  readonly longestRetryMs: number;
  /** After a run that was done, for changes that the value does not show. */
  readonly recheckMs: number;
}

export interface ReconciledWork<T> {
  /** For the log. */
  readonly name: string;
  readonly pauses: ReconcilerPauses;
  /** The part of the value that the work depends on. Undefined if there is nothing to do. */
  readonly stateOf: (value: T) => string | undefined;
  /** Returns true if it is done. A Problem counts as false, and any other error is logged too. */
  readonly run: (value: T) => Promise<boolean>;
}

interface Parts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
}

export class Reconciler<T> {
  readonly #parts: Parts;
  readonly #work: ReconciledWork<T>;
  /** The state at the start of the last run, so that a change during a run leads to another. */
  #state: string | undefined;
  #dueMs = 0;
  #retryMs = 0;
  #isRunning = false;

  constructor(parts: Parts, work: ReconciledWork<T>) {
    this.#parts = parts;
    this.#work = work;
  }

  /** Makes the next poll count as a change. */
  invalidate(): void {
    this.#state = undefined;
  }

  /** Call it for each poll. Resolves when the run that it started has ended, and never rejects. */
  async seen(value: T): Promise<void> {
    if (this.#isRunning) return;
    const [{ clock, logger }, { name, pauses, stateOf, run }] = [this.#parts, this.#work];
    const state = stateOf(value);
    if (state !== this.#state) {
      this.#state = state;
      this.#dueMs = clock.monotonicMs() + pauses.afterChangeMs;
      this.#retryMs = pauses.firstRetryMs;
    }
    if (state === undefined || clock.monotonicMs() < this.#dueMs) return;
    this.#isRunning = true;
    const isDone = await run(value).catch((error: unknown) => {
      if (!isProblem(error)) logger.error({ error: messageOf(error) }, `${name}: internal error`);
      return false;
    });
    this.#isRunning = false;
    this.#dueMs = clock.monotonicMs() + (isDone ? pauses.recheckMs : this.#retryMs);
    this.#retryMs = isDone ? pauses.firstRetryMs : Math.min(2 * this.#retryMs, pauses.longestRetryMs);
  }
}
