/**
 * Listens for the clients of one protocol, with STARTTLS or implicit TLS. It holds what all connections
 * (client-connection.ts) share: the ports, the certificate and the connection limits.
 */
import net from 'node:net';
import tls from 'node:tls';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { Counts } from '../../base/shared/counts.ts';
import { type SharingOptions, unshared } from '../../base/shared/shared-state.ts';
import type { Admission } from '../../base/wire/admission.ts';
import { ConnectionLimiter, type ConnectionLimits } from '../../base/wire/connection-limiter.ts';
import { type Listen, type ListenPlace, listenAt } from '../../base/wire/listen.ts';
import type { Network } from '../../base/wire/network.ts';
import { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import { Refusals } from '../../base/wire/refusals.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { CopyLanes } from '../../copy-api/client/copy-lanes.ts';
import type { Logins } from '../../directory/login/authentication.ts';
import { ClientConnection } from './client-connection.ts';
import type { FrontProtocol } from './protocol.ts';
import { ReplayBudget } from './replay-buffer.ts';

const TOO_MANY_CONNECTIONS = 'Too many connections, try again later';
const LOG_EVERY_MS = 60_000;
const ALL = 'all';

export interface FrontOptions extends SharingOptions {
  readonly protocol: FrontProtocol;
  readonly listeners: readonly { readonly address: string; readonly port: number; readonly implicitTls: boolean }[];
  /** Both in PEM format. */
  readonly certificate: { readonly certificate: string; readonly key: string };
  /** Accepts passwords without TLS, which is only sensible over loopback. */
  readonly allowPlaintextLogin: boolean;
  readonly verify: Logins;
  readonly finders: readonly CopyFinder[];
  readonly network: Network;
  readonly admission: Admission;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Read for each new connection. */
  readonly limits: () => ConnectionLimits;
  /** Called with each server before it listens. `refuse` tells a client that there is no room, and closes. */
  readonly prepare?: (server: net.Server, refuse: (socket: net.Socket) => void) => void;
  readonly listen?: Listen;
}

export interface Front {
  /** The bound ports, in the order of `listeners`. */
  readonly ports: readonly number[];
  /** One server for each listener, in order. Sockets that were accepted elsewhere can be passed to them. */
  readonly servers: readonly net.Server[];
  /** Rejects with the system's error if the port cannot be bound. The other ports stay open. */
  listenAlso(listener: FrontOptions['listeners'][number]): Promise<net.Server>;
  readonly connectionCount: () => number;
  /** Applies to connections that are accepted from now on. */
  showCertificate(certificate: FrontOptions['certificate']): void;
  close(): Promise<void>;
}

/** Rejects with the system's error when a port cannot be bound. */
export async function startFront(options: FrontOptions): Promise<Front> {
  const { sharedState = unshared, protocol } = options;
  const clients = new ClientSet(options, sharedState.counts(`${protocol.name} connections`));
  const shared = {
    ...options,
    lanes: new CopyLanes(options.network, options.clock),
    unanswered: new ReplayBudget(sharedState.counts(`${protocol.name} unanswered`)),
    reading: new ReadScheduler(options.clock),
  };
  let secureContext = contextOf(options.certificate);
  const servers: net.Server[] = [];
  const close = async () => {
    const closed = servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve())));
    clients.closeAll();
    await Promise.all(closed);
  };
  const ports: number[] = [];
  const listenAlso: Front['listenAlso'] = async ({ address, port, implicitTls }) => {
    const refuse = (socket: net.Socket): void => clients.refuse(socket, implicitTls ? secureContext : undefined);
    const server = net.createServer({ pauseOnConnect: false }, (socket) => {
      if (!clients.takePlace(socket)) return refuse(socket);
      clients.add(socket, new ClientConnection({ ...shared, socket, implicitTls, secureContext }));
    });
    options.prepare?.(server, refuse);
    ports.push(await open(server, { address, port }, options));
    servers.push(server);
    return server;
  };
  const showCertificate: Front['showCertificate'] = (certificate) => {
    secureContext = contextOf(certificate);
  };
  try {
    for (const listener of options.listeners) await listenAlso(listener);
    return { ports, servers, listenAlso, close, connectionCount: () => clients.size, showCertificate };
  } catch (error) {
    await close();
    throw error;
  }
}

function contextOf({ certificate, key }: FrontOptions['certificate']): tls.SecureContext {
  return tls.createSecureContext({ cert: certificate, key, minVersion: 'TLSv1.2' });
}

/** Resolves with the bound port. */
async function open(server: net.Server, place: ListenPlace, options: FrontOptions): Promise<number> {
  const { listen = listenAt, logger, protocol } = options;
  await listen(server, place);
  server.on('error', (error) => logger.error({ error: messageOf(error) }, `${protocol.name}: listener error`));
  return (server.address() as net.AddressInfo).port;
}

class ClientSet {
  readonly #options: FrontOptions;
  readonly #clients = new Map<net.Socket, ClientConnection>();
  /** By address, and `ALL`. */
  readonly #counts: Counts;
  readonly #limiter: ConnectionLimiter;
  readonly #refusals: Refusals;
  #refusedSinceLogged = 0;
  #nextLogMs = 0;

  constructor(options: FrontOptions, counts: Counts) {
    this.#options = options;
    this.#counts = counts;
    this.#refusals = new Refusals(options.clock);
    this.#limiter = new ConnectionLimiter(options.limits);
  }

  get size(): number {
    return this.#clients.size;
  }

  /** Counts the connection until it closes. False if it exceeds a limit of the host. */
  takePlace(socket: net.Socket): boolean {
    const address = socket.remoteAddress ?? '';
    const limiter = this.#limiter;
    if (!this.#counts.takeAll([address, limiter.maxFrom(address)], [ALL, limiter.maxConnections])) {
      this.#logRefusal(address);
      return false;
    }
    socket.once('close', () => {
      this.#clients.delete(socket);
      this.#counts.release(address, ALL);
    });
    return true;
  }

  add(socket: net.Socket, connection: ClientConnection): void {
    this.#clients.set(socket, connection);
  }

  /** `secureContext` is given if the client uses implicit TLS. */
  refuse(socket: net.Socket, secureContext: tls.SecureContext | undefined): void {
    const startTls = secureContext && (() => new tls.TLSSocket(socket, { isServer: true, secureContext }));
    this.#refusals.refuse(socket, this.#options.protocol.farewell(TOO_MANY_CONNECTIONS), startTls);
  }

  #logRefusal(remoteAddress: string): void {
    const { clock, logger, protocol } = this.#options;
    this.#refusedSinceLogged += 1;
    if (clock.monotonicMs() < this.#nextLogMs) return;
    const facts = { refused: this.#refusedSinceLogged, lastFrom: remoteAddress, connections: this.#counts.total(ALL) };
    logger.warn(
      facts,
      `${protocol.name}: connections were refused. ${protocol.settingsCommand} sets the connection limits`,
    );
    this.#refusedSinceLogged = 0;
    this.#nextLogMs = clock.monotonicMs() + LOG_EVERY_MS;
  }

  closeAll(): void {
    for (const [socket, connection] of this.#clients) {
      connection.close('the service stops');
      socket.destroySoon();
    }
  }
}
