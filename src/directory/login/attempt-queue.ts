/**
 * Makes login attempts wait, first come first served, while as many of their kind run as could still fail
 * (guess-limit.ts). The running ones are counted for sibling processes together.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import { Counts } from '../../base/shared/counts.ts';
import { MINUTE_MS } from '../../base/units.ts';

export const attemptQueueLimits = {
  maxWaitMs: 2 * MINUTE_MS,
  /** How often the first in a line looks whether time has passed, or a sibling has finished. */
  pollMs: 50,
  maxWaiting: 20_000,
  maxWaitingPerAddress: 2_000,
};

/** How many attempts may run at once now. `limited`: none, and waiting does not help. */
export type Room = number | 'limited';

interface Line {
  /** Each returns true when its attempt has stopped waiting. */
  readonly waiting: (() => boolean)[];
  cancelPoll?: Cancel | undefined;
}

const ALL = 'all';

export class AttemptQueue {
  readonly #clock: Clock;
  readonly #running: Counts;
  /** By network, and `ALL`. */
  readonly #waiting = new Counts();
  readonly #lines = new Map<string, Line>();

  constructor(clock: Clock, running: Counts) {
    this.#clock = clock;
    this.#running = running;
  }

  async run<T>(key: string, network: string, room: () => Room, work: () => Promise<T>): Promise<T | 'limited'> {
    const mayRun = this.#lines.has(key) ? undefined : this.#enter(key, room);
    if (!(mayRun ?? (await this.#wait(key, network, room)))) return 'limited';
    try {
      return await work();
    } finally {
      this.#running.release(key);
      this.#advance(key);
    }
  }

  /** Undefined if the attempt has to wait. */
  #enter(key: string, room: () => Room): boolean | undefined {
    const most = room();
    if (most === 'limited') return false;
    // Otherwise a busy sibling would keep all places.
    const isOwed = most > 1 && this.#running.own(key) === 0;
    return this.#running.take(key, isOwed ? Number.POSITIVE_INFINITY : most) || undefined;
  }

  async #wait(key: string, network: string, room: () => Room): Promise<boolean> {
    const { maxWaitMs, maxWaiting, maxWaitingPerAddress } = attemptQueueLimits;
    if (!this.#waiting.takeAll([network, maxWaitingPerAddress], [ALL, maxWaiting])) return false;
    const deadlineMs = this.#clock.monotonicMs() + maxWaitMs;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const line = this.#lines.get(key) ?? { waiting: [] };
    this.#lines.set(key, line);
    line.waiting.push(() => {
      const mayRun = this.#clock.monotonicMs() < deadlineMs && this.#enter(key, room);
      if (mayRun !== undefined) resolve(mayRun);
      return mayRun !== undefined;
    });
    if (line.waiting.length === 1) this.#advance(key);
    return await promise.finally(() => this.#waiting.release(network, ALL));
  }

  #advance(key: string): void {
    const line = this.#lines.get(key);
    if (line === undefined) return;
    line.cancelPoll?.();
    while (line.waiting[0]?.()) line.waiting.shift();
    if (line.waiting.length === 0) this.#lines.delete(key);
    else line.cancelPoll = this.#clock.after(attemptQueueLimits.pollMs, () => this.#advance(key));
  }
}
