/**
 * Delays an address after failed logins: 100 ms, doubled each time, up to a bound. IPv6 addresses count by their /64,
 * which is what one subscriber has. The table is bounded, and evicts the oldest entries.
 */

import { backoffMs } from '../../base/async/retry.ts';
import type { Clock } from '../../base/clock.ts';
import { type SharedMap, unshared } from '../../base/shared/shared-state.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { parsePeerAddress, printIpAddress } from '../../base/wire/ip-address.ts';

export const failureDelayLimits = {
  firstDelayMs: 100,
  maxDelayMs: 5_000,
  /** An address's failures are forgotten after this long without one. */
  forgetMs: 15 * MINUTE_MS,
  maxAddresses: 10_000,
};

interface Failures {
  readonly count: number;
  readonly lastMs: number;
}

export class FailureDelays {
  readonly #clock: Clock;
  /** Ordered by the time of the last failure, oldest first. */
  readonly #failures: SharedMap<Failures>;

  constructor(clock: Clock, sharedState = unshared) {
    this.#failures = sharedState.map('failed logins', failureDelayLimits.maxAddresses);
    this.#clock = clock;
  }

  get size(): number {
    return this.#failures.size;
  }

  /** Records a failure, and returns how long to delay its response. */
  failed(remoteAddress: string): number {
    const key = networkOf(remoteAddress);
    const nowMs = this.#clock.monotonicMs();
    const known = this.#failures.get(key);
    const isFresh = known === undefined || nowMs - known.lastMs > failureDelayLimits.forgetMs;
    const count = isFresh ? 1 : known.count + 1;
    this.#failures.set(key, { count, lastMs: nowMs });
    const { firstDelayMs, maxDelayMs } = failureDelayLimits;
    return backoffMs(count - 1, firstDelayMs, maxDelayMs);
  }
}

/** The key under which a client's failures and password checks are counted. */
export function networkOf(remoteAddress: string): string {
  const ip = parsePeerAddress(remoteAddress);
  if (ip === undefined) return remoteAddress;
  return printIpAddress({ bytes: ip.bytes.map((byte, index) => (index < 8 ? byte : 0)) });
}
