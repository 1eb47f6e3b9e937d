/** Counts what is in use, such as connections or requests, in this process and its siblings (shared-state.ts). */
import { backoffMs } from '../async/retry.ts';
import { type Clock, sleep } from '../clock.ts';

/** The pauses between attempts to get a lock. After the limit its holder is assumed to hang. */
const lockLimits = { firstPauseMs: 1, maxPauseMs: 50, waitMs: 10_000 };

export interface SiblingCounts {
  /** Makes this process's count visible to every later `sum` of a sibling. */
  publish(key: string, count: number): void;
  /** Without this process's count. */
  sum(key: string): number;
  /** Siblings do not announce their changes, so a process that waits for one has to poll. */
  readonly clock: Clock;
}

export class Counts {
  /** Undefined if this process is alone. */
  readonly siblings: SiblingCounts | undefined;
  readonly #own = new Map<string, number>();

  constructor(siblings?: SiblingCounts) {
    this.siblings = siblings;
  }

  own(key: string): number {
    return this.#own.get(key) ?? 0;
  }

  ofSiblings(key: string): number {
    return this.siblings?.sum(key) ?? 0;
  }

  total(key: string): number {
    return this.own(key) + this.ofSiblings(key);
  }

  add(key: string, step: number): void {
    const count = this.own(key) + step;
    if (count === 0) this.#own.delete(key);
    else this.#own.set(key, count);
    this.siblings?.publish(key, count);
  }

  /**
   * Adds `amount` unless the total would exceed `limit`. It publishes before it reads, so of two processes that race
   * for the last place at least one sees the other. Both may be refused, but never both admitted.
   */
  take(key: string, limit: number, amount = 1): boolean {
    this.add(key, amount);
    if (this.total(key) <= limit) return true;
    this.add(key, -amount);
    return false;
  }

  /** Takes one of each key, or none at all. */
  takeAll(...limits: readonly (readonly [key: string, limit: number])[]): boolean {
    const refused = limits.findIndex(([key, limit]) => !this.take(key, limit));
    if (refused > 0) this.release(...limits.slice(0, refused).map(([key]) => key));
    return refused === -1;
  }

  release(...keys: readonly string[]): void {
    for (const key of keys) this.add(key, -1);
  }

  /** Runs `work` when no sibling runs work under the same key. */
  async exclusively<T>(key: string, work: (hasWaited: boolean) => Promise<T>): Promise<T> {
    if (this.siblings === undefined) return await work(false);
    const { clock } = this.siblings;
    const deadlineMs = clock.monotonicMs() + lockLimits.waitMs;
    let pauses = 0;
    while (!this.take(key, clock.monotonicMs() < deadlineMs ? this.own(key) + 1 : Number.POSITIVE_INFINITY))
      await sleep(clock, backoffMs(pauses++, lockLimits.firstPauseMs, lockLimits.maxPauseMs));
    try {
      return await work(pauses > 0);
    } finally {
      this.release(key);
    }
  }
}
