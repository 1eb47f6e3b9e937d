/**
 * Supports load balancers. A connection from a configured address must begin with a PROXY header, which is stripped so
 * that the server sees the real client. Other connections are not inspected, since a header can claim any address.
 */
import { isIP, type Server, type Socket } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { AddressSet } from '../../base/wire/address-set.ts';
import { interceptConnections } from './intercept-connections.ts';
import { type ProxiedClient, parseProxyHeader } from './proxy-header.ts';

/** A balancer sends its header at once. */
const HEADER_MS = 5_000;
const MAX_WAITING = 1_000;
const LOG_INTERVAL_MS = 60_000;

export interface ProxiedConnectionsOptions {
  /** The load balancers' addresses and networks. Called for each connection. */
  readonly proxies: () => readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ProxiedConnections {
  readonly #options: ProxiedConnectionsOptions;
  readonly #sets = new WeakMap<readonly string[], AddressSet>();
  #waiting = 0;
  #tellAgainMs = 0;

  constructor(options: ProxiedConnectionsOptions) {
    this.#options = options;
  }

  /** Intercepts the server's connections before its current `connection` listeners get them. */
  before(server: Server): void {
    interceptConnections(server, (socket, handOver) => {
      if (this.#isProxy(socket.remoteAddress ?? '')) this.#readHeader(socket, handOver);
      else handOver();
    });
  }

  #isProxy(address: string): boolean {
    const entries = this.#options.proxies();
    if (entries.length === 0) return false;
    const set = this.#sets.get(entries) ?? new AddressSet(entries);
    this.#sets.set(entries, set);
    return set.has(address);
  }

  #readHeader(socket: Socket, handOver: () => void): void {
    if (this.#waiting >= MAX_WAITING) return this.#refuse(socket, 'too many connections wait for their header');
    this.#waiting += 1;
    let bytes = Buffer.alloc(0);
    const close = (): void => void socket.destroy();
    const cancel = this.#options.clock.after(HEADER_MS, () => this.#refuse(socket, 'no header arrived in time'));
    const stop = (): void => {
      cancel();
      this.#waiting -= 1;
      socket.off('readable', onReadable).off('close', stop).off('end', close);
    };
    const onReadable = (): void => {
      bytes = Buffer.concat([bytes, (socket.read() as Buffer | null) ?? Buffer.alloc(0)]);
      const header = parseProxyHeader(bytes);
      if (header.kind === 'invalid') this.#refuse(socket, 'the header is invalid');
      if (header.kind !== 'whole') return;
      stop();
      socket.unshift(bytes.subarray(header.sizeBytes));
      if (header.client !== undefined) setPeer(socket, header.client);
      // The stream returns to its initial state in the tick after its last 'readable' listener is removed.
      process.nextTick(handOver);
    };
    socket.on('error', close).on('readable', onReadable).once('close', stop).once('end', close);
  }

  #refuse(socket: Socket, reason: string): void {
    const { clock, logger } = this.#options;
    if (clock.monotonicMs() >= this.#tellAgainMs) {
      const place = { from: socket.remoteAddress, port: socket.localPort };
      logger.warn({ ...place, reason }, 'a connection from a load balancer is closed: it has no PROXY header');
      this.#tellAgainMs = clock.monotonicMs() + LOG_INTERVAL_MS;
    }
    socket.destroy();
  }
}

/**
 * Replaces the socket's peer address, for which Node has no public API. A TLS socket asks the underlying handle for its
 * peer, so the address is replaced there, and also applies after STARTTLS and in HTTPS. The tests beside this file
 * check that Node still works this way.
 */
function setPeer(socket: Socket, { address, port }: ProxiedClient): void {
  const inner = socket as unknown as { _peername: unknown; _handle: { getpeername(peer: object): number } };
  inner._peername = undefined;
  inner._handle.getpeername = (peer) => {
    Object.assign(peer, { address, port, family: `IPv${isIP(address)}` });
    return 0;
  };
}
