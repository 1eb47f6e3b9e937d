/**
 * A backlog yields to other mail. At full speed it moves in batches of 50, and every step of a message that somebody
 * has just sent waits for one of them. So while such mail leaves, a hub gets few messages of a backlog with each
 * question. It asks again at once: the pace follows the machine, where a fixed rate could stay below what comes in.
 */
import { directoryLimits } from './limits.ts';

export class OutgoingPace {
  #yieldsUntilMs = Number.NEGATIVE_INFINITY;
  /** Of that other mail. A busy domain, whose line is now short and now long, does not yield to itself. */
  #domain = '';
  #nowMs = 0;
  #given = 0;

  /** A hub asks. */
  begin(nowMs: number): void {
    this.#nowMs = nowMs;
    this.#given = 0;
  }

  /** `due`: messages to the same domain, here and below. */
  allows(domain: string, due: number): boolean {
    const yields =
      due > directoryLimits.backlogMessages && domain !== this.#domain && this.#nowMs < this.#yieldsUntilMs;
    return !yields || this.#given < directoryLimits.backlogAtOnce;
  }

  give(domain: string, due: number): void {
    if (due > directoryLimits.backlogMessages) this.#given += 1;
    else [this.#domain, this.#yieldsUntilMs] = [domain, this.#nowMs + directoryLimits.backlogYieldsMs];
  }
}
