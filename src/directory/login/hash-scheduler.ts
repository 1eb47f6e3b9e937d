/**
 * Schedules password checks, which are slow on purpose. Few run at a time, round-robin by address, so an attacker
 * delays other logins by at most one check per address. After a failure an address runs one check at a time, so that it
 * cannot occupy both processors of a small machine. The limits hold for sibling processes together.
 */

import type { Cancel } from '../../base/clock.ts';
import { Counts } from '../../base/shared/counts.ts';
import { networkOf } from './failure-delays.ts';

export interface HashTurnLimits {
  readonly maxConcurrentHashes: number;
  /** The limit for an address until its first check has ended. */
  readonly maxFirstHashes: number;
  /** The checks that may wait, in total and per address. */
  readonly maxWaitingHashes: number;
  readonly maxWaitingPerAddress: number;
}

/** How often a process with waiting checks looks whether a sibling has finished one. */
const POLL_MS = 2;
/** How long a free place is left to waiting siblings. Otherwise a busy process would keep it forever. */
const YIELD_MS = 5;
const [RUNNING, WAITING] = ['running', 'waiting'];

/** The checks of one network. */
interface Line {
  readonly waiting: (() => void)[];
  /** The keys of its counts. */
  readonly runningKey: string;
  readonly waitingKey: string;
  /** The current limit, which depends on whether the last check succeeded. */
  maxRunning: number;
}

export class HashScheduler {
  readonly #limits: HashTurnLimits;
  readonly #counts: Counts;
  /** By network, in round-robin order. */
  readonly #lines = new Map<string, Line>();
  #isYielding = false;
  #cancelPoll: Cancel | undefined;

  constructor(limits: HashTurnLimits, counts = new Counts()) {
    this.#limits = limits;
    this.#counts = counts;
  }

  /** Undefined when too many wait. `check` resolves to false for a wrong password. */
  async run<T>(remoteAddress: string, check: () => Promise<T>): Promise<T | undefined> {
    const network = networkOf(remoteAddress);
    const { maxConcurrentHashes, maxFirstHashes } = this.#limits;
    const keys = { runningKey: `${RUNNING} ${network}`, waitingKey: `${WAITING} ${network}` };
    const line = this.#lines.get(network) ?? { waiting: [], ...keys, maxRunning: maxFirstHashes };
    const mayRun = !this.#isYielding && line.waiting.length === 0 && this.#takeTurn(line);
    if (!mayRun && !this.#takeWaitingPlace(line)) return undefined;
    this.#lines.set(network, line);
    if (!mayRun) await this.#turnIn(line);
    try {
      const result = await check();
      line.maxRunning = result === false ? 1 : maxConcurrentHashes;
      return result;
    } finally {
      this.#counts.release(RUNNING, line.runningKey);
      if (this.#counts.own(line.runningKey) === 0 && line.waiting.length === 0) this.#lines.delete(network);
      this.#isYielding = this.#counts.ofSiblings(WAITING) > 0;
      if (this.#isYielding) this.#pollIn(YIELD_MS);
      else this.#letIn();
    }
  }

  #takeTurn({ runningKey, maxRunning }: Line): boolean {
    return this.#counts.takeAll([runningKey, maxRunning], [RUNNING, this.#limits.maxConcurrentHashes]);
  }

  #takeWaitingPlace({ waitingKey }: Line): boolean {
    const { maxWaitingHashes, maxWaitingPerAddress } = this.#limits;
    return this.#counts.takeAll([waitingKey, maxWaitingPerAddress], [WAITING, maxWaitingHashes]);
  }

  #turnIn(line: Line): Promise<void> {
    if (this.#cancelPoll === undefined) this.#pollIn(POLL_MS);
    return new Promise((begin) => line.waiting.push(begin));
  }

  /** An address that was served goes to the end of the queue. */
  #letIn(): void {
    for (const [network, line] of this.#lines) {
      if (this.#counts.total(RUNNING) >= this.#limits.maxConcurrentHashes) break;
      if (line.waiting.length === 0 || !this.#takeTurn(line)) continue;
      this.#counts.release(WAITING, line.waitingKey);
      this.#lines.delete(network);
      this.#lines.set(network, line);
      line.waiting.shift()?.();
    }
    if (this.#counts.own(WAITING) > 0) this.#pollIn(POLL_MS);
  }

  #pollIn(delayMs: number): void {
    this.#cancelPoll?.();
    this.#cancelPoll = this.#counts.siblings?.clock.after(delayMs, () => {
      this.#cancelPoll = undefined;
      this.#isYielding = false;
      this.#letIn();
    });
  }
}
