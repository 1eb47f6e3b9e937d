/** One session's part in the turns of the thread that serves them all (session-scheduler.ts). */

import { runInTurns, type Steps } from '../../base/async/turns.ts';
import type { Clock } from '../../base/clock.ts';
import type { SessionScheduler } from './session-scheduler.ts';

export class TimeSlice {
  readonly #clock: Clock;
  readonly #turns: SessionScheduler;
  readonly #mailboxId: number;
  #endMs = 0;

  constructor(clock: Clock, turns: SessionScheduler, mailboxId: number) {
    this.#clock = clock;
    this.#turns = turns;
    this.#mailboxId = mailboxId;
  }

  /** A new stretch of work begins. Others may have used up its time already. */
  begin(): void {
    this.#endMs = this.#turns.endOfNewWork();
  }

  /** To be called between two small steps: lets the others have their turn when this one has lasted long enough. */
  readonly step = async (): Promise<void> => {
    if (this.isOver()) this.#endMs = await this.#turns.next(this.#mailboxId);
  };

  through<T>(steps: Steps<T>): Promise<T> {
    return runInTurns(steps, this.step);
  }

  /**
   * For work on a whole folder that takes memory, and leaves something for the next one: a person's sessions do it one
   * after the other. Other people do not wait for them.
   */
  throughAlone<T>(folderId: number, steps: Steps<T>): Promise<T> {
    return this.#turns.alone.run(`${this.#mailboxId} ${folderId}`, () => this.through(steps));
  }

  /** For hot loops, which then call `step` only when it is worth a promise. */
  isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#endMs;
  }
}
