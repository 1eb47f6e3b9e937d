/**
 * Bounds the bytes that all connections hold for messages in progress, in memory and in files. A message may take hours
 * while there is capacity. Otherwise silent senders are evicted first, then the oldest transfer.
 */

import { Semaphore } from '../../base/async/semaphore.ts';
import type { Clock } from '../../base/clock.ts';
import { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import type { ReceptionLimits } from '../limits.ts';

export interface SlowMessage {
  /** Aborts the transfer, and releases its bytes. */
  evict(): void;
}

type MemoryLimits = Pick<
  ReceptionLimits,
  'maxReceivingBytes' | 'maxInMemoryBytes' | 'maxDeliveringBytes' | 'evictAfterMs' | 'silenceMs'
>;

interface Times {
  readonly sinceMs: number;
  heardMs: number;
}

export class ReceivingMemory {
  readonly reading: ReadScheduler;
  /** A separate queue: otherwise each RCPT would wait behind all long messages again. */
  readonly commands: ReadScheduler;
  readonly #clock: Clock;
  readonly #limits: MemoryLimits;
  /** The messages that are still being received, oldest transfer first. */
  readonly #transfers = new Map<SlowMessage, Times>();
  readonly #deliveryBudget: Semaphore;
  #bytes = 0;
  /** Received bytes that are not in a file yet. */
  inMemoryBytes = 0;

  constructor(clock: Clock, limits: MemoryLimits) {
    this.reading = new ReadScheduler(clock);
    this.commands = new ReadScheduler(clock);
    this.#clock = clock;
    this.#limits = limits;
    this.#deliveryBudget = new Semaphore(Number.POSITIVE_INFINITY, limits.maxDeliveringBytes);
  }

  get isCrowded(): boolean {
    return this.inMemoryBytes > this.#limits.maxInMemoryBytes;
  }

  /**
   * Resolves when a spooled message may be delivered, with the function to call afterwards. Its full size counts,
   * because it is sent as a whole if no further channel to the copy can be opened.
   */
  acquireDeliveryBudget(sizeBytes: number): Promise<() => void> {
    const begun = Promise.withResolvers<() => void>();
    const over = Promise.withResolvers<void>();
    void this.#deliveryBudget.run(() => {
      begun.resolve(over.resolve);
      return over.promise;
    }, sizeBytes);
    return begun.promise;
  }

  get bytes(): number {
    return this.#bytes;
  }

  begin(message: SlowMessage): void {
    const nowMs = this.#clock.monotonicMs();
    this.#transfers.set(message, { sinceMs: nowMs, heardMs: nowMs });
  }

  /** Called when the message is complete or aborted. From then on it cannot be evicted. */
  end(message: SlowMessage): void {
    this.#transfers.delete(message);
  }

  /** Reserves bytes for more of `message`. Returns false if there is no room, and then reserves nothing. */
  reserve(bytes: number, message: SlowMessage): boolean {
    const times = this.#transfers.get(message);
    if (times !== undefined) times.heardMs = this.#clock.monotonicMs();
    while (this.#bytes + bytes > this.#limits.maxReceivingBytes) {
      const slow = this.#nextToEvict();
      if (slow === undefined) return false;
      this.#transfers.delete(slow);
      slow.evict();
    }
    this.#bytes += bytes;
    return true;
  }

  #nextToEvict(): SlowMessage | undefined {
    const nowMs = this.#clock.monotonicMs();
    const { silenceMs, evictAfterMs } = this.#limits;
    for (const [message, { heardMs }] of this.#transfers) if (nowMs - heardMs >= silenceMs) return message;
    const [longest] = this.#transfers;
    return longest !== undefined && nowMs - longest[1].sinceMs >= evictAfterMs ? longest[0] : undefined;
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
  }
}
