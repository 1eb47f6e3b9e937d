/**
 * Sends a SYN to the client of each dead connection, and repeats it a few times until the client has responded. The
 * work is divided into short turns, because the process serves the returning clients meanwhile.
 */
import type { Server } from 'node:net';
import { BoundedMap } from '../../../base/bounded-map.ts';
import { type Cancel, type Clock, sleep } from '../../../base/clock.ts';
import type { Logger } from '../../../base/logger.ts';
import type { SendSyn } from '../../../platform/network/floating-addresses/send-syn.ts';
import { addressOf, type ConnectionKey, ConnectionList, parseKey } from './connection-list.ts';
import { resetLimits } from './limits.ts';

export interface ResetRoundsOptions {
  /** The servers that accept clients at an address now, by port. */
  readonly serversAt: (address: string) => ReadonlyMap<number, Server>;
  readonly sendSyn: SendSyn;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ResetRounds {
  readonly #options: ResetRoundsOptions;
  /** The connections whose clients have not responded. Each `cancel` of an address ends that address's rounds. */
  readonly #pending = new Map<string, ConnectionList>();
  /** A socket is needed only to learn the outcome. So the oldest makes room, and silent clients delay no others. */
  readonly #sockets = new BoundedMap<ConnectionKey, Cancel>(resetLimits.maxSockets, { onEvict: (_, close) => close() });

  constructor(options: ResetRoundsOptions) {
    this.#options = options;
  }

  start(connections: readonly ConnectionKey[]): void {
    for (const [address, keys] of Map.groupBy(connections, addressOf)) {
      const pending = this.#pending.get(address) ?? new ConnectionList();
      this.#pending.set(address, pending);
      const added = keys.filter((key) => pending.add(key));
      void this.#run(address, added, pending);
    }
  }

  /** Returns the connections to the address whose clients may still be waiting. */
  cancel(address: string): readonly ConnectionKey[] {
    const pending = this.#pending.get(address)?.take([address]) ?? [];
    this.#pending.delete(address);
    for (const key of pending) this.#close(key);
    return pending;
  }

  async #run(address: string, connections: readonly ConnectionKey[], pending: ConnectionList): Promise<void> {
    const { serversAt, clock, logger } = this.#options;
    const isPending = (key: ConnectionKey): boolean => pending.has(key);
    for (const pauseMs of resetLimits.roundPausesMs) {
      if (!connections.some(isPending)) return;
      await sleep(clock, pauseMs);
      const due = connections.filter(isPending);
      for (let from = 0; from < due.length; from += resetLimits.synsPerTurn) {
        // A client reconnects at once, and may wait a long time if that is refused.
        while (serversAt(address).size === 0 && due.some(isPending)) await sleep(clock, resetLimits.listenPollMs);
        const servers = serversAt(address);
        const turn = due.slice(from, from + resetLimits.synsPerTurn).filter(isPending);
        for (const key of turn) this.#send(key, servers, pending);
        clock.after(resetLimits.responseMs, () => turn.map((key) => this.#close(key)));
        await sleep(clock, 0);
      }
    }
    const silent = connections.filter(isPending);
    for (const key of silent) pending.delete(key);
    const counts = { address, connections: connections.length, unconfirmed: silent.length };
    if (silent.length > 0) logger.info(counts, 'some clients have not confirmed the reset of their connection');
  }

  #send(key: ConnectionKey, servers: ReadonlyMap<number, Server>, pending: ConnectionList): void {
    const connection = parseKey(key);
    const server = servers.get(connection.port);
    if (server === undefined) return;
    this.#close(key);
    const close = this.#options.sendSyn(connection, (reopened) => {
      this.#sockets.delete(key);
      pending.delete(key);
      if (reopened !== undefined) server.emit('connection', reopened);
    });
    this.#sockets.set(key, close);
  }

  #close(key: ConnectionKey): void {
    this.#sockets.get(key)?.();
    this.#sockets.delete(key);
  }
}
