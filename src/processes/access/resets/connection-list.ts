/** A bounded set of TCP connections, grouped by the server's address. Each is one short string, as on the wire. */
import { isIP, type Socket } from 'node:net';
import type { TcpConnection } from '../../../platform/network/floating-addresses/send-syn.ts';
import { resetLimits } from './limits.ts';

/** `ADDRESS PORT CLIENT CLIENT-PORT`. */
export type ConnectionKey = string;

/** Undefined if the client has left already. */
export function keyOf({ localAddress, localPort, remoteAddress, remotePort }: Socket): ConnectionKey | undefined {
  if (localAddress === undefined || remoteAddress === undefined) return undefined;
  // Unlike a template, `join` returns a flat string, which does not keep its parts in memory.
  return [unmapped(localAddress), localPort, unmapped(remoteAddress), remotePort].join(' ');
}

/** A listener on `::` shows IPv4 addresses in their mapped form (RFC 4291, 2.5.5.2). */
function unmapped(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}

export function addressOf(key: ConnectionKey): string {
  return key.slice(0, key.indexOf(' '));
}

export function parseKey(key: ConnectionKey): TcpConnection {
  const [address = '', port, client = '', clientPort] = key.split(' ');
  return { address, port: Number(port), client, clientPort: Number(clientPort) };
}

/** Node would look up a client that is not an address, and throws on an invalid port. */
export function isValidKey(key: string): boolean {
  const { address, port, client, clientPort } = parseKey(key);
  const isPort = (number: number): boolean => Number.isInteger(number) && number > 0 && number <= 0xffff;
  return isIP(address) !== 0 && isIP(client) === isIP(address) && isPort(port) && isPort(clientPort);
}

export class ConnectionList {
  readonly #byAddress = new Map<string, Set<ConnectionKey>>();
  #size = 0;

  /** False if the list has the connection already, or is full. */
  add(key: ConnectionKey): boolean {
    const address = addressOf(key);
    const keys = this.#byAddress.get(address) ?? new Set();
    if (this.#size >= resetLimits.maxConnections || keys.has(key)) return false;
    this.#byAddress.set(address, keys.add(key));
    this.#size += 1;
    return true;
  }

  has(key: ConnectionKey): boolean {
    return this.#byAddress.get(addressOf(key))?.has(key) === true;
  }

  delete(key: ConnectionKey): void {
    const address = addressOf(key);
    const keys = this.#byAddress.get(address);
    if (keys?.delete(key) === true) this.#size -= 1;
    if (keys?.size === 0) this.#byAddress.delete(address);
  }

  /** Removes the connections to these addresses, and returns them. */
  take(addresses: readonly string[]): ConnectionKey[] {
    const taken = addresses.flatMap((address) => [...(this.#byAddress.get(address) ?? [])]);
    for (const address of addresses) this.#byAddress.delete(address);
    this.#size -= taken.length;
    return taken;
  }
}
