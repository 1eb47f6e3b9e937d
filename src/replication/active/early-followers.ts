/**
 * Parks followers that connect just before this copy becomes active. If they were refused, they would reconnect after a
 * pause. Commits need the in-sync copies, so clients would wait for that pause at every move.
 */
import { scaledMs } from '../../base/async/timeout-scale.ts';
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

  /** `isActivating`: the copy has seen an epoch that is not in its log yet, most likely that of its own activation. */
  accept(channel: Channel, hello: ReplicationHello, isActivating: boolean): void {
    if (!isActivating || this.#waiting.size >= replicationLimits.earlyFollowers) return channel.close(NOT_ACTIVE);
    const cancel = this.#clock().after(scaledMs(this.#clock(), replicationLimits.earlyFollowerMs), () =>
      channel.close(NOT_ACTIVE),
    );
    this.#waiting.set(channel, { hello, cancel });
    channel.onClose(() => {
      cancel();
      this.#waiting.delete(channel);
    });
  }

  passOn(subscribe: (channel: Channel, hello: ReplicationHello) => void): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [channel, { hello, cancel }] of waiting) {
      cancel();
      subscribe(channel, hello);
    }
  }

  /** Called when the activation has failed. Another copy may become active. */
  closeAll(): void {
    for (const channel of this.#waiting.keys()) channel.close(NOT_ACTIVE);
  }
}
