/**
 * Shares the serving thread among all sessions. With a slice of time for each, a hundred busy sessions would make a
 * turn of a hundred slices. So a turn of the event loop has two slices, however many sessions there are:
 *
 *   new work       one slice for all commands that have just come
 *   long work      one slice for those who found their slice over, and stand in line
 *
 * In the line people take turns, not sessions: who has a hundred keeps another one waiting for one slice.
 */

import { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import type { Clock } from '../../base/clock.ts';

/** Of those who stand in line, so many may go on in one turn if each has little to do. */
const MAX_LET_IN = 32;

export interface SessionSchedulerOptions {
  readonly clock: Clock;
  readonly sliceMs: number;
  /** Comes back after input, timers and what others have to do: setImmediate in production. */
  readonly yieldTurn: () => Promise<void>;
}

export class SessionScheduler {
  /** For work that a person's sessions do one after the other. */
  readonly alone = new KeyedSemaphore<string>(Number.POSITIVE_INFINITY);
  readonly #options: SessionSchedulerOptions;
  /** By mailbox, the one that is next first. Each is told when its slice ends. */
  readonly #queue = new Map<number, ((endMs: number) => void)[]>();
  #waiting = 0;
  #isAdmitting = false;
  #newWorkEndMs: number | undefined;

  constructor(options: SessionSchedulerOptions) {
    this.#options = options;
  }

  /** When the slice ends that all new work of this turn shares. */
  endOfNewWork(): number {
    if (this.#newWorkEndMs !== undefined) return this.#newWorkEndMs;
    const { clock, sliceMs } = this.#options;
    this.#newWorkEndMs = clock.monotonicMs() + sliceMs;
    clock.after(0, () => {
      this.#newWorkEndMs = undefined;
    });
    return this.#newWorkEndMs;
  }

  /** Resolves when a session of this mailbox may go on, with the end of its slice. */
  next(mailboxId: number): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    const own = this.#queue.get(mailboxId) ?? [];
    own.push(resolve);
    this.#queue.set(mailboxId, own);
    this.#waiting += 1;
    if (!this.#isAdmitting) void this.#admit();
    return promise;
  }

  /** Whoever is let in works until he waits for something. Only then comes the next of the same turn's places. */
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
