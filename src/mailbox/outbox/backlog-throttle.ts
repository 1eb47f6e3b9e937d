/**
 * Throttles a backlog while fresh mail is being sent, which would otherwise wait for a batch at every step. The backlog
 * runs in small steps on credit, earned by time and by each new message: a fixed rate could stay below the inflow.
 */
import { directoryLimits } from '../../copy-api/limits.ts';

const { backlogAtOnce, backlogCredit, backlogMessages, backlogPerSecond, backlogYieldsMs } = directoryLimits;

/** `due`: messages to one domain. */
export function isBacklog(due: number): boolean {
  return due > backlogMessages;
}

export class BacklogThrottle {
  #yieldsUntilMs = Number.NEGATIVE_INFINITY;
  /** The domain of the fresh mail. A busy domain whose queue is sometimes short does not yield to itself. */
  #domain = '';
  #nowMs = 0;
  #lastId = 0;
  /** Messages. */
  #credit = 0;
  /** Messages of backlogs that the present question may still get. */
  #room = 0;
  #isOverdue = false;

  /** Other mail has gone first for as long as credit is kept: in this question it does not. */
  get isOverdue(): boolean {
    return this.#isOverdue;
  }

  /** A hub asks. `lastId`: of the outbox, which numbers what comes. */
  begin(nowMs: number, lastId: number): void {
    const earned = ((nowMs - this.#nowMs) * backlogPerSecond) / 1_000 + lastId - this.#lastId;
    this.#credit = Math.min(backlogCredit, this.#credit + earned);
    this.#isOverdue = this.#credit === backlogCredit;
    [this.#nowMs, this.#lastId, this.#room] = [nowMs, lastId, backlogAtOnce];
  }

  allows(domain: string, due: number): boolean {
    const yields = isBacklog(due) && domain !== this.#domain && this.#nowMs < this.#yieldsUntilMs;
    return !yields || (this.#room > 0 && this.#credit >= 1);
  }

  give(domain: string, due: number): void {
    this.#credit = Math.max(0, this.#credit - 1);
    if (isBacklog(due)) this.#room -= 1;
    else {
      [this.#domain, this.#yieldsUntilMs] = [domain, this.#nowMs + backlogYieldsMs];
      if (!this.#isOverdue) this.#room = 0;
    }
  }
}
