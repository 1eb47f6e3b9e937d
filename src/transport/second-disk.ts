/**
 * When a message that stands in the queue may be answered for: as soon as another hub keeps its shadow or a copy has
 * it. Where there is no other hub the reply waits for the copy, because a takeover takes seconds. Only when neither has
 * taken anything for long does one disk count: senders would give up, or send everything again. A cluster that was made
 * with one hub has chosen that disk.
 */
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { CopyFinder } from '../directory/copy-finder.ts';
import { shadowLimits } from './limits.ts';
import type { DeliveryQueue } from './queue.ts';
import type { QueuedMessage } from './queued-message.ts';

export interface SecondDiskOptions {
  readonly queue: DeliveryQueue;
  readonly finder: CopyFinder;
  /** True when another hub keeps the message, too. Within a bound. */
  readonly keep: (message: QueuedMessage) => Promise<boolean>;
  /** Whether there is another hub at all, within reach or not. */
  readonly hasOthers: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class SecondDisk {
  readonly #options: SecondDiskOptions;
  /** Since when neither a copy nor another hub has taken anything. */
  #untakenSinceMs: number | undefined;

  constructor(options: SecondDiskOptions) {
    this.#options = options;
    options.finder.onChange((active) => {
      if (active !== undefined) this.onTaken();
    });
  }

  /** A copy takes mail, or another hub does. */
  onTaken(): void {
    this.#untakenSinceMs = undefined;
  }

  /** Of a message in the queue. Never rejects for the world's errors. */
  async whenSafe(message: QueuedMessage): Promise<void> {
    try {
      await this.#whenSafe(message);
    } finally {
      this.#options.queue.shadows.answered(message.deliveryId);
    }
  }

  async #whenSafe(message: QueuedMessage): Promise<void> {
    const { queue, keep, hasOthers, clock, logger } = this.#options;
    this.#untakenSinceMs ??= clock.monotonicMs();
    const deadlineMs = this.#untakenSinceMs + shadowLimits.maxReplyWaitMs;
    let hasEnded = false;
    const ended = queue.shadows.whenEnded(message.deliveryId).then(() => {
      hasEnded = true;
    });
    while (!hasEnded) {
      const isKept = await Promise.race([keep(message), ended]);
      if (isKept !== false) return this.onTaken();
      if (!hasOthers()) return;
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0) {
        const deliveryId = message.deliveryId.toString('hex');
        logger.warn({ deliveryId }, 'queue: answered for, although the message is on this disk alone');
        return;
      }
      await this.#pause(Math.min(leftMs, shadowLimits.retryMs), ended);
    }
  }

  async #pause(delayMs: number, ended: Promise<void>): Promise<void> {
    const over = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(delayMs, over.resolve);
    await Promise.race([over.promise, ended]);
    cancel();
  }
}
