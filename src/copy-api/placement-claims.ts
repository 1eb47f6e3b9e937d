/**
 * Two hubs, or a command and its repetition, may make the same mailbox at once. Each has measured for itself, so they
 * could choose different storage groups, and the address would have two owners. So all tell their choice to one active
 * copy, and take the first that it has heard. Then they meet in one storage group, where the second finds it made.
 *
 * A claim only has to last until the mailbox is there, so it is kept in memory and not logged.
 */
import { BoundedMap } from '../base/bounded-map.ts';
import type { Clock } from '../base/clock.ts';
import type { RequestOf } from '../base/wire/method.ts';
import { canonicalAddress } from '../mail/address.ts';
import { directoryLimits as limits } from './limits.ts';
import type { placementMethods } from './placement-methods.ts';

export class PlacementClaims {
  readonly #clock: Clock;
  /** By canonical address, the oldest first. */
  readonly #claims = new BoundedMap<string, { readonly storageGroup: string; readonly untilMs: number }>(
    limits.maxPlaceClaims,
  );

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The storage group that holds for each. */
  claim(wishes: RequestOf<typeof placementMethods.claimPlaces>): string[] {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { untilMs }] of this.#claims) {
      if (untilMs > nowMs) break;
      this.#claims.delete(key);
    }
    return wishes.map(({ address, storageGroup, over }) => {
      const key = canonicalAddress(address);
      const earlier = this.#claims.get(key)?.storageGroup;
      if (earlier !== undefined && earlier !== over) return earlier;
      this.#claims.set(key, { storageGroup, untilMs: nowMs + limits.placeClaimMs });
      return storageGroup;
    });
  }
}
