/**
 * Keeps the lists of connections that other hosts report, and decides which of those connections are dead.
 *
 * Two hosts may hold an address for a moment, and the one that is losing it must not reset its successor's clients. So
 * a connection counts as dead only when this host takes its address, or when its reporter has given the address up.
 */
import { BoundedMap } from '../../../base/bounded-map.ts';
import type { Clock } from '../../../base/clock.ts';
import { temporaryProblem } from '../../../base/problem.ts';
import type { Gate } from '../../../base/wire/callers.ts';
import { handler, handlersOf } from '../../../base/wire/method.ts';
import type { Channel } from '../../../base/wire/network.ts';
import { Rpc } from '../../../base/wire/rpc.ts';
import { type ConnectionKey, ConnectionList } from './connection-list.ts';
import { resetLimits } from './limits.ts';
import { type Receipt, type Report, reportConnections } from './report-method.ts';

export interface ReportReceiverOptions {
  /** The addresses that this host serves. */
  readonly held: () => readonly string[];
  readonly onDead: (connections: readonly ConnectionKey[]) => void;
  readonly clock: Clock;
}

interface Reported {
  readonly channel: Channel;
  readonly connections: ConnectionList;
  /** When its reporter first connected, and when this channel closed. */
  readonly sinceMs: number;
  closedMs: number;
}

export class ReportReceiver {
  readonly #options: ReportReceiverOptions;
  /** By host and reporter. A list outlives its channel, since the channel closes when the host loses power. */
  readonly #lists = new BoundedMap<string, Reported>(resetLimits.maxLists);

  constructor(options: ReportReceiverOptions) {
    this.#options = options;
  }

  accept(channel: Channel, gate: Gate): void {
    let list: Reported | undefined;
    const receive = (report: Report): Receipt => {
      const name = `${channel.remoteHost} ${report.reporter}`;
      if (list !== undefined && this.#lists.get(name) !== list)
        throw temporaryProblem('Superseded', 'Cannot apply a report: its list was replaced. Connect again.');
      list ??= this.#newList(channel, name);
      this.#lists.set(name, list);
      return this.#apply(report, list);
    };
    new Rpc(channel, {
      clock: this.#options.clock,
      handlers: handlersOf([handler(reportConnections, receive)], gate, () => undefined),
      onClose: () => {
        if (list !== undefined) list.closedMs = this.#options.clock.monotonicMs();
      },
    });
  }

  /** Removes and returns all that was reported for the addresses that this host has just taken. */
  take(addresses: readonly string[]): ConnectionKey[] {
    return this.#recentLists().flatMap(({ connections }) => connections.take(addresses));
  }

  /** Makes the reporters send their whole lists again. One that has kept an address still has what `take` removed. */
  refresh(): void {
    for (const { channel } of this.#lists.values()) channel.close('the whole list is needed');
  }

  #newList(channel: Channel, name: string): Reported {
    const sinceMs = this.#lists.get(name)?.sinceMs ?? this.#options.clock.monotonicMs();
    return { channel, connections: new ConnectionList(), sinceMs, closedMs: Number.POSITIVE_INFINITY };
  }

  #apply(report: Report, { channel, connections, sinceMs }: Reported): Receipt {
    const held = this.#options.held();
    for (const key of report.closed) connections.delete(key);
    for (const key of report.opened) connections.add(key);
    this.#options.onDead(connections.take(held.filter((address) => !report.held.includes(address))));
    // A host that restarts before another one takes its address has no record of its former clients.
    const inherited = this.#recentLists()
      .filter((earlier) => earlier.channel.remoteHost === channel.remoteHost && earlier.closedMs <= sinceMs)
      .flatMap((earlier) => earlier.connections.take(report.held));
    return { held, inherited: inherited.slice(-resetLimits.maxConnections) };
  }

  #recentLists(): readonly Reported[] {
    const oldestMs = this.#options.clock.monotonicMs() - resetLimits.keepMs;
    for (const [name, { closedMs }] of this.#lists) if (closedMs < oldestMs) this.#lists.delete(name);
    return [...this.#lists.values()];
  }
}
