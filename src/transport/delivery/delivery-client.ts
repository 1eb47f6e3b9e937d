/**
 * Hands a message to the active copy of its storage group, wherever that is while it tries. Every attempt carries the
 * same delivery id, so trying once more is always safe. It gives up when no copy has taken the message for
 * `waitForActiveMs`: the caller then has a queue, or says so to the client.
 */

import { Semaphore } from '../../base/async/semaphore.ts';
import type { Clock } from '../../base/clock.ts';
import type { ActiveCopy, CopyFinder } from '../../copy-api/copy-finder.ts';
import { type Parcel, parcelBytes } from '../../mail/transit/large-delivery.ts';
import type { DeliveryClientLimits } from '../limits.ts';
import { type Attempt, attemptDelivery, changeOrDelay } from './delivery-attempt.ts';

export type DeliveryOutcome =
  | Exclude<Attempt, { readonly kind: 'unknown' }>
  /** `asked`: some copy may have taken it without our hearing of it. */
  | { readonly kind: 'unavailable'; readonly asked: boolean };

export interface DeliveryClientOptions {
  readonly finder: CopyFinder;
  readonly clock: Clock;
  readonly limits: DeliveryClientLimits;
}

export class DeliveryClient {
  readonly #options: DeliveryClientOptions;
  readonly #semaphore: Semaphore;
  /** A message of 50 MB is alone in its semaphore, and everybody's small ones would wait until it is through. */
  readonly #semaphoreOfLarge: Semaphore;

  constructor(options: DeliveryClientOptions) {
    this.#options = options;
    const { maxConcurrent, maxConcurrentBytes } = options.limits;
    this.#semaphore = new Semaphore(maxConcurrent, maxConcurrentBytes);
    this.#semaphoreOfLarge = new Semaphore(maxConcurrent, maxConcurrentBytes);
  }

  deliver(parcel: Parcel): Promise<DeliveryOutcome> {
    const length = parcelBytes(parcel);
    const semaphore = length < this.#options.limits.largeMessageBytes ? this.#semaphore : this.#semaphoreOfLarge;
    return semaphore.run(() => this.#deliver(parcel), length);
  }

  async #deliver(parcel: Parcel): Promise<DeliveryOutcome> {
    const { finder, clock, limits } = this.#options;
    let asked = false;
    /**
     * Counted from the moment when there was no copy that could take it, not from
     * the start: a slow commit is no failure.
     */
    let giveUpMs: number | undefined;
    for (;;) {
      const copy: ActiveCopy | undefined = finder.active();
      if (copy !== undefined) {
        const attempt = await attemptDelivery(this.#options, copy, parcel);
        if (attempt.kind === 'answered') return attempt;
        // A copy may refuse what the one before it has taken: without its other copy
        // it takes nothing, and looks at no id.
        if (attempt.kind === 'refused') return asked ? { kind: 'unavailable', asked } : attempt;
        asked ||= attempt.asked;
      }
      giveUpMs ??= clock.monotonicMs() + limits.waitForActiveMs;
      const leftMs = giveUpMs - clock.monotonicMs();
      if (leftMs <= 0) return { kind: 'unavailable', asked };
      if (finder.active() === undefined) await finder.whenActive(leftMs);
      else if (finder.active()?.rpc === copy?.rpc)
        await changeOrDelay(finder, clock, Math.min(leftMs, limits.retryDelayMs));
    }
  }
}
