/**
 * Shares the serving thread among all sessions. With one time slice each, a hundred busy sessions would make an
 * event-loop turn last a hundred slices. So a turn has two slices, however many sessions there are:
 *
 *   new work       one slice for all commands that have just arrived
 *   long work      one slice for the queued sessions whose previous slice ran out
 *
 * The queue rotates by mailbox: a user with a hundred sessions delays another user by only one slice.
 */

import { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import type { Clock } from '../../base/clock.ts';

/** At most this many queued sessions continue in one turn, if each has little to do. */
const MAX_LET_IN = 32;

export interface SessionSchedulerOptions {
  readonly clock: Clock;
  readonly sliceMs: number;
  /** Resolves after pending I/O and timers. Production uses setImmediate. */
  readonly yieldTurn: () => Promise<void>;
}

export class SessionScheduler {
  /** Serialises work among one user's sessions. */
  readonly alone = new KeyedSemaphore<string>(Number.POSITIVE_INFINITY);
  readonly #options: SessionSchedulerOptions;
  /** The waiting sessions by mailbox, next mailbox first. Each callback gets the end of its slice. */
  readonly #queue = new Map<number, ((endMs: number) => void)[]>();
  #waiting = 0;
  #isAdmitting = false;
  #newWorkEndMs: number | undefined;

  constructor(options: SessionSchedulerOptions) {
    this.#options = options;
  }

  /** The end of the slice that all new work of this turn shares. */
  endOfNewWork(): number {
    if (this.#newWorkEndMs !== undefined) return this.#newWorkEndMs;
    const { clock, sliceMs } = this.#options;
    this.#newWorkEndMs = clock.monotonicMs() + sliceMs;
    clock.after(0, () => {
      this.#newWorkEndMs = undefined;
    });
    return this.#newWorkEndMs;
  }

  /** Resolves with the end of its slice when a session of this mailbox may continue. */
  next(mailboxId: number): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    const own = this.#queue.get(mailboxId) ?? [];
    own.push(resolve);
    this.#queue.set(mailboxId, own);
    this.#waiting += 1;
    if (!this.#isAdmitting) void this.#admit();
    return promise;
  }

  /** An admitted session runs until it awaits something. Only then is the next one of the same turn admitted. */
  async #admit(): Promise<void> {
    const { clock, sliceMs, yieldTurn } = this.#options;
    this.#isAdmitting = true;
    while (this.#waiting > 0) {
      let endMs: number | undefined;
      for (const place of Array.from({ length: Math.min(this.#waiting, MAX_LET_IN) }, () => yieldTurn())) {
        await place;
        if (endMs !== undefined && clock.monotonicMs() >= endMs) break;
        endMs ??= clock.monotonicMs() + sliceMs;
        this.#takeFirst()?.(endMs);
      }
    }
    this.#isAdmitting = false;
  }

  #takeFirst(): ((endMs: number) => void) | undefined {
    const [first] = this.#queue;
    if (first === undefined) return undefined;
    const [mailboxId, own] = first;
    this.#queue.delete(mailboxId);
    if (own.length > 1) this.#queue.set(mailboxId, own);
    this.#waiting -= 1;
    return own.shift();
  }
}
