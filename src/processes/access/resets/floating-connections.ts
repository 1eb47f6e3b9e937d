/**
 * An access process's part in telling waiting clients that their floating address has moved
 * (docs/internals/design/connection-resets.md). It reports its connections to the other hosts that can hold the
 * address, closes them when the address leaves, and resets the previous holder's when the address arrives.
 */

import type { Socket } from 'node:net';
import type { Network } from '../../../base/wire/network.ts';
import type { PrepareServer } from '../../../platform/network/intercept-connections.ts';
import { addressOf, type ConnectionKey, keyOf } from './connection-list.ts';
import { resetLimits } from './limits.ts';
import type { Receipt } from './report-method.ts';
import { ReportReceiver } from './report-receiver.ts';
import { ReportSender } from './report-sender.ts';
import { ResetRounds, type ResetRoundsOptions } from './reset-rounds.ts';

export interface FloatingConnectionsOptions extends ResetRoundsOptions {
  /** Unique to this run of this process. */
  readonly reporter: string;
  /** The other hosts that can hold an address. */
  readonly receivers: () => readonly string[];
  readonly network: Network;
}

export class FloatingConnections {
  readonly receiver: ReportReceiver;
  readonly #options: FloatingConnectionsOptions;
  readonly #rounds: ResetRounds;
  /** All connections, because one may arrive before this process learns that its address is a floating one. */
  readonly #open = new Map<Socket, ConnectionKey>();
  /**
   * The connections to each address that has left. Their close may not have reached the clients, so they stay in the
   * reports until the next holder has them.
   */
  readonly #abandoned = new Map<string, { readonly keys: readonly ConnectionKey[]; readonly untilMs: number }>();
  readonly #senders = new Map<string, ReportSender>();
  /** One function for all sockets, which saves a closure for each. */
  readonly #onClose: (this: Socket) => void;
  #held: readonly string[] = [];

  constructor(options: FloatingConnectionsOptions) {
    this.#options = options;
    this.#rounds = new ResetRounds(options);
    const onDead = (keys: readonly ConnectionKey[]): void => this.#rounds.start(keys);
    this.receiver = new ReportReceiver({ held: () => this.#held, onDead, clock: options.clock });
    const untrack = (socket: Socket): void => this.#untrack(socket);
    this.#onClose = function () {
      untrack(this);
    };
  }

  /** Extends a server's `prepare` hook. The tracking sees a socket first, since a PROXY header hides the TCP peer. */
  tracking(prepare: PrepareServer): PrepareServer {
    return (server, refuse) => {
      prepare(server, refuse);
      server.prependListener('connection', (socket) => this.#track(socket));
    };
  }

  /** Sets all the floating addresses that this host has announced. */
  hold(addresses: readonly string[]): void {
    const taken = addresses.filter((address) => !this.#held.includes(address));
    const released = this.#held.filter((address) => !addresses.includes(address));
    this.#held = addresses;
    if (taken.length + released.length === 0) return;
    for (const address of released) this.#abandon(address);
    if (released.length > 0) this.receiver.refresh();
    this.#rounds.start([...this.receiver.take(taken), ...taken.flatMap((address) => this.#takeAbandoned(address))]);
    for (const key of this.#open.values()) if (taken.includes(addressOf(key))) this.#note(key, true);
    this.followHosts();
    for (const sender of this.#senders.values()) sender.sendSoon();
  }

  /** Call it when the list of hosts has changed. A process that has never held an address reports to no host. */
  followHosts(): void {
    const receivers = this.#options.receivers();
    for (const [host, sender] of this.#senders) {
      if (receivers.includes(host)) continue;
      sender.stop();
      this.#senders.delete(host);
    }
    if (this.#held.length + this.#abandoned.size === 0) return;
    for (const host of receivers) if (!this.#senders.has(host)) this.#senders.set(host, this.#newSender(host));
  }

  close(): void {
    for (const sender of this.#senders.values()) sender.stop();
    for (const address of this.#held) this.#rounds.cancel(address);
  }

  #newSender(receiver: string): ReportSender {
    return new ReportSender({
      ...this.#options,
      receiver,
      held: () => this.#held,
      connections: () => [
        ...this.#open.values().filter((key) => this.#isHeld(key)),
        ...this.#abandoned.keys().flatMap((address) => this.#recentlyAbandoned(address)),
      ],
      onReceipt: (receipt, isComplete) => this.#onReceipt(receipt, isComplete),
    });
  }

  #onReceipt({ held, inherited }: Receipt, isComplete: boolean): void {
    this.#rounds.start(inherited.filter((key) => this.#isHeld(key)));
    if (isComplete) for (const address of held) this.#takeAbandoned(address);
  }

  /** A listener on `0.0.0.0` or `::` would keep these sockets, and they would count against the limits. */
  #abandon(address: string): void {
    const keys = [...this.#rounds.cancel(address)];
    for (const key of keys) this.#note(key, true);
    for (const [socket, key] of this.#open) {
      if (addressOf(key) !== address) continue;
      keys.push(key);
      this.#open.delete(socket);
      socket.destroy();
    }
    this.#abandoned.set(address, { keys, untilMs: this.#options.clock.monotonicMs() + resetLimits.keepMs });
  }

  #recentlyAbandoned(address: string): readonly ConnectionKey[] {
    const { keys = [], untilMs = 0 } = this.#abandoned.get(address) ?? {};
    return this.#options.clock.monotonicMs() < untilMs ? keys : [];
  }

  #takeAbandoned(address: string): readonly ConnectionKey[] {
    const recent = this.#recentlyAbandoned(address);
    for (const key of this.#abandoned.get(address)?.keys ?? []) this.#note(key, false);
    this.#abandoned.delete(address);
    return recent;
  }

  #track(socket: Socket): void {
    const key = keyOf(socket);
    if (key === undefined) return;
    this.#open.set(socket.on('close', this.#onClose), key);
    if (this.#isHeld(key)) this.#note(key, true);
  }

  #untrack(socket: Socket): void {
    const key = this.#open.get(socket);
    this.#open.delete(socket);
    if (key !== undefined && this.#isHeld(key)) this.#note(key, false);
  }

  #isHeld(key: ConnectionKey): boolean {
    return this.#held.includes(addressOf(key));
  }

  #note(key: ConnectionKey, isListed: boolean): void {
    for (const sender of this.#senders.values()) sender.note(key, isListed);
  }
}
