/**
 * Listens on the same ports at extra addresses, which come and go without affecting other connections. Each extra
 * socket hands its clients to the port's existing server, so no protocol state is duplicated.
 */
import { createServer, type Server, type Socket } from 'node:net';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { type Listen, listenAt } from '../../base/wire/listen.ts';

export interface ListeningPort {
  readonly port: number;
  /** Undefined while it is closed. */
  readonly server: () => Server | undefined;
}

interface FurtherListener {
  readonly listener: Server;
  readonly sockets: Set<Socket>;
}

export class FurtherListeners {
  readonly #ports: readonly ListeningPort[];
  readonly #logger: Logger;
  readonly #bind: Listen;
  readonly #listeners = new Map<string, FurtherListener>();
  /** The addresses and ports whose failure to listen is already logged. */
  readonly #silent = new Set<string>();
  #addresses: readonly string[] = [];

  constructor(options: { ports: readonly ListeningPort[]; logger: Logger; listen?: Listen }) {
    this.#ports = options.ports;
    this.#logger = options.logger;
    this.#bind = options.listen ?? listenAt;
  }

  /** Listens on exactly these extra addresses. Call it repeatedly: each call retries the listeners that failed. */
  listenAt(addresses: readonly string[]): void {
    this.#addresses = addresses;
    const wanted = new Map<string, { readonly address: string; readonly port: ListeningPort }>();
    for (const address of addresses) {
      for (const port of this.#ports.filter(({ server }) => server() !== undefined))
        wanted.set(`${address} ${port.port}`, { address, port });
    }
    for (const [place, listener] of this.#listeners) {
      if (wanted.has(place)) continue;
      this.#listeners.delete(place);
      end(listener);
    }
    for (const [place, { address, port }] of wanted)
      if (!this.#listeners.has(place)) this.#listen(place, address, port);
  }

  /** The servers that accept clients at an extra address now, by port. Empty while a port is being bound there. */
  serversAt(address: string): ReadonlyMap<number, Server> {
    const servers = new Map<number, Server>();
    for (const { port, server } of this.#ports) {
      const own = server();
      if (own === undefined) continue;
      const isListening = listensEverywhere(own) || this.#listeners.get(`${address} ${port}`)?.listener.listening;
      if (isListening === false) return new Map();
      if (isListening === true) servers.set(port, own);
    }
    return servers;
  }

  /** Call it when a port was opened or closed. */
  followPorts(): void {
    this.listenAt(this.#addresses);
  }

  #listen(place: string, address: string, port: ListeningPort): void {
    const sockets = new Set<Socket>();
    const first = port.server();
    // Node's HTTP servers allow half-open connections, although their types do not declare that property.
    const allowHalfOpen = first !== undefined && 'allowHalfOpen' in first && first.allowHalfOpen === true;
    const listener = createServer({ allowHalfOpen, noDelay: true }, (socket) => {
      const server = port.server();
      if (server === undefined) return void socket.destroy();
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket));
      server.emit('connection', socket);
    });
    this.#listeners.set(place, { listener, sockets });
    const isWanted = (): boolean => this.#listeners.get(place)?.listener === listener;
    const onError = (error: unknown): void => {
      if (isWanted()) this.#listeners.delete(place);
      if (!this.#silent.has(place))
        this.#logger.warn({ address, port: port.port, reason: messageOf(error) }, 'cannot listen');
      this.#silent.add(place);
      listener.close();
    };
    this.#bind(listener, { address, port: port.port }).then(() => {
      this.#silent.delete(place);
      listener.on('error', onError);
      // The address may have left while the port was being bound.
      if (!isWanted()) listener.close();
    }, onError);
  }

  close(): void {
    this.listenAt([]);
  }
}

function listensEverywhere(server: Server): boolean {
  const bound = server.address();
  return typeof bound === 'object' && (bound?.address === '0.0.0.0' || bound?.address === '::');
}

function end({ listener, sockets }: FurtherListener): void {
  listener.close();
  for (const socket of sockets) socket.destroy();
}
