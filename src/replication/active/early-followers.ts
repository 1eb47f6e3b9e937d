/**
 * Copies that ask for the log while this one is about to lead. Sent away, each would come again after a pause, and no
 * commit is complete without those in sync: people would wait for that pause at every move.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Channel } from '../../base/wire/network.ts';
import { replicationLimits } from '../limits.ts';
import type { ReplicationHello } from '../protocol.ts';

const NOT_ACTIVE = 'this copy is not active';

interface Waiting {
  readonly hello: ReplicationHello;
  readonly cancel: Cancel;
}

export class EarlyFollowers {
  readonly #clock: () => Clock;
  readonly #waiting = new Map<Channel, Waiting>();

  constructor(clock: () => Clock) {
    this.#clock = clock;
  }

  /** `isActivating`: its log has nothing yet of the last epoch that it has seen, most likely of its own takeover. */
  accept(channel: Channel, hello: ReplicationHello, isActivating: boolean): void {
    if (!isActivating || this.#waiting.size >= replicationLimits.earlyFollowers) return channel.close(NOT_ACTIVE);
    const cancel = this.#clock().after(replicationLimits.earlyFollowerMs, () => channel.close(NOT_ACTIVE));
    this.#waiting.set(channel, { hello, cancel });
    channel.onClose(() => {
      cancel();
      this.#waiting.delete(channel);
    });
  }

  /** This copy leads now. */
  passOn(subscribe: (channel: Channel, hello: ReplicationHello) => void): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [channel, { hello, cancel }] of waiting) {
      cancel();
      subscribe(channel, hello);
    }
  }

  /** It will not: another one may. */
  closeAll(): void {
    for (const channel of this.#waiting.keys()) channel.close(NOT_ACTIVE);
  }
}
