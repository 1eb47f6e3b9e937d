/** Collects what the clients of waiting-program.ts report, and judges whether a fault has left one of them behind. */

import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

export const PROTOCOLS = ['IMAP', 'ManageSieve', 'JMAP'] as const;
export type Protocol = (typeof PROTOCOLS)[number];

export interface WaiterEvent {
  readonly protocol: Protocol;
  readonly address: string;
  /** The client's port. */
  readonly port: number;
  readonly what: 'waiting' | 'news' | 'lost';
  /** Milliseconds since 1970. */
  readonly atMs: number;
}

export class WaitingClients {
  readonly #events = new Map<string, WaiterEvent[]>();

  constructor(addresses: readonly string[]) {
    for (const address of addresses) for (const protocol of PROTOCOLS) this.#events.set(`${protocol} ${address}`, []);
  }

  read(output: Readable): void {
    createInterface(output).on('line', (line) => {
      const event = JSON.parse(line) as WaiterEvent;
      this.#events.get(`${event.protocol} ${event.address}`)?.push(event);
    });
  }

  /**
   * The clients that have heard of no mail since `sinceMs`. ManageSieve has no news, so its connection must be known to
   * the machine that has the address.
   */
  leftBehind(sinceMs: number, isServed: (address: string, clientPort: number) => boolean): readonly string[] {
    const isTold = (last: WaiterEvent | undefined): boolean =>
      last?.protocol === 'ManageSieve'
        ? last.what === 'waiting' && isServed(last.address, last.port)
        : last?.what === 'news' && last.atMs > sinceMs;
    return [...this.#events].filter(([, events]) => !isTold(events.at(-1))).map(([name]) => name);
  }

  /** The first loss of each client that has lost a connection since `sinceMs`. */
  losses(sinceMs: number): readonly WaiterEvent[] {
    const isLoss = ({ what, atMs }: WaiterEvent): boolean => what === 'lost' && atMs >= sinceMs;
    return [...this.#events.values()].flatMap((events) => events.find(isLoss) ?? []);
  }
}
