/** Channels to copies for many sessions: all that go to one copy are lanes of one connection (base/wire/lanes.ts). */

import { withTimeout } from '../../base/async/timeout.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { Lanes } from '../../base/wire/lanes.ts';
import type { Channel, Network } from '../../base/wire/network.ts';
import { encodeHello, LANES_SERVICE } from '../copy-protocol.ts';

export class CopyLanes {
  readonly #network: Network;
  readonly #clock: Clock;
  /** By endpoint. */
  readonly #connections = new Map<string, Promise<Lanes>>();

  constructor(network: Network, clock: Clock) {
    this.#network = network;
    this.#clock = clock;
  }

  /** Problem('Unreachable') */
  async open(endpoint: string, timeoutMs: number): Promise<Channel> {
    let connection = this.#connections.get(endpoint);
    if (connection === undefined) {
      connection = this.#connect(endpoint, timeoutMs);
      this.#connections.set(endpoint, connection);
      // If the connection fails, the next call tries again.
      connection.catch(() => this.#connections.delete(endpoint));
    }
    return (await connection).open();
  }

  async #connect(endpoint: string, timeoutMs: number): Promise<Lanes> {
    const carrier = await this.#network.connect(endpoint, timeoutMs, { lendsFrames: true });
    const { promise, resolve } = Promise.withResolvers<boolean>();
    carrier.onFrame(() => resolve(true));
    carrier.onClose(() => resolve(false));
    carrier.send(encodeHello({ service: LANES_SERVICE }));
    const isConfirmed = await withTimeout(this.#clock, scaledMs(this.#clock, timeoutMs), promise);
    if (isConfirmed) return new Lanes({ carrier, onClose: () => this.#connections.delete(endpoint) });
    carrier.close('no answer');
    throw temporaryProblem('Unreachable', `Cannot reach ${endpoint}: it does not answer`);
  }
}

/** The copy's side: each lane begins with a hello of its own. */
export function acceptLanes(carrier: Channel, accept: (lane: Channel) => void): void {
  new Lanes({ carrier, accept });
  carrier.send(encodeHello({ service: LANES_SERVICE }));
}
