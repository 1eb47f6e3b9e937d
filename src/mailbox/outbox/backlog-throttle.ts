/**
 * A backlog yields to other mail. At full speed it takes all processor time that there is, and every step of a message
 * that somebody has just sent waits for a batch of it. So while such mail leaves, a backlog goes behind it, in small
 * steps, and on credit. Time gives credit, and so does each message that comes: a fixed rate alone could stay below
 * what comes in.
 */
import { directoryLimits } from '../../copy-api/limits.ts';

const { backlogAtOnce, backlogCredit, backlogMessages, backlogPerSecond, backlogYieldsMs } = directoryLimits;

/** `due`: messages to one domain. */
export function isBacklog(due: number): boolean {
  return due > backlogMessages;
}

export class BacklogThrottle {
  #yieldsUntilMs = Number.NEGATIVE_INFINITY;
  /** Of that other mail. A busy domain, whose line is now short and now long, does not yield to itself. */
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
