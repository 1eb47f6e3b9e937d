/** One session's share of the thread that serves all sessions (session-scheduler.ts). */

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

  /** Starts new work. Other sessions may already have used up the slice that it shares. */
  begin(): void {
    this.#endMs = this.#turns.endOfNewWork();
  }

  /** Call this between small steps of work. It yields to other sessions if the slice is over. */
  readonly step = async (): Promise<void> => {
    if (this.isOver()) this.#endMs = await this.#turns.next(this.#mailboxId);
  };

  through<T>(steps: Steps<T>): Promise<T> {
    return runInTurns(steps, this.step);
  }

  /**
   * For memory-heavy work on a whole folder whose result is cached, or on a script. One user's sessions run it one at
   * a time, and other users do not wait for them.
   */
  throughAlone<T>(subject: number | 'scripts', steps: Steps<T>, step = this.step): Promise<T> {
    return this.#turns.alone.run(`${this.#mailboxId} ${subject}`, () => runInTurns(steps, step));
  }

  /** Lets hot loops avoid a promise until a `step` is due. */
  isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#endMs;
  }
}
