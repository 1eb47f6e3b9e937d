/**
 * One HTTP listener. If another program has the port, it keeps retrying, and nothing else waits for it. Its app
 * is loaded for the first request, since the ports of many hosts never get one.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Server as TlsServer } from 'node:https';
import type { Server } from 'node:net';
import type { FastifyInstance } from 'fastify';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { errorCode, messageOf } from '../../base/problem.ts';
import type { Counts } from '../../base/shared/counts.ts';
import { type Listen, listenAt } from '../../base/wire/listen.ts';
import type { ListeningPort } from '../../platform/network/extra-listeners.ts';
import {
  type BoundedServer,
  openServer,
  type PortLimits,
  type ServerCertificate,
  secureOptions,
  type TlsOptions,
} from './http-server.ts';

const RETRY_MS = 5_000;

export interface HttpPortOptions {
  readonly place: { readonly address: string; readonly port: number };
  /** Absent: plain HTTP. */
  readonly tls?: (() => TlsOptions) | undefined;
  /** If absent, those of the administration port. */
  readonly connections?: PortLimits;
  /** For a port that sibling processes also have. */
  readonly counts?: Counts | undefined;
  /** For ports that serve one app, which outlives them: its owner closes it. */
  readonly commonBounds?: BoundedServer['bounds'];
  readonly loadApp: (shared: BoundedServer) => Promise<FastifyInstance>;
  /** If absent, the port is always wanted. */
  readonly isWanted?: () => boolean;
  /** Other uses of the same port. They are closed before this one is opened. */
  readonly rivals?: () => readonly HttpPort[];
  /** Called with each server before it listens. */
  readonly prepare: ((server: Server) => void) | undefined;
  readonly listen?: Listen | undefined;
  /** Called when the port was opened or closed. */
  readonly onChange?: (() => void) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Listener extends BoundedServer {
  app?: Promise<FastifyInstance> | undefined;
}

export class HttpPort {
  readonly #options: HttpPortOptions;
  #listener: Listener | undefined;
  #fault: string | undefined;
  #cancel: Cancel | undefined;
  #isClosed = false;

  constructor(options: HttpPortOptions) {
    this.#options = options;
  }

  get place(): HttpPortOptions['place'] {
    return this.#options.place;
  }

  get port(): ListeningPort {
    return { port: this.place.port, server: () => this.#listener?.server };
  }

  /** Why the port is not open although it is wanted. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Opens or closes the port as required, and checks again later if that may help. Resolves after one attempt. */
  async follow(): Promise<void> {
    const { isWanted, clock } = this.#options;
    if (this.#isClosed) return;
    if (isWanted?.() === false) await this.#shut();
    else if (this.#listener === undefined) await this.#listen();
    this.#cancel?.();
    if (!this.#isClosed && (isWanted !== undefined || this.#listener === undefined))
      this.#cancel = clock.after(RETRY_MS, () => void this.follow());
  }

  async #listen(): Promise<void> {
    const {
      place,
      tls,
      connections,
      counts,
      commonBounds,
      rivals,
      prepare,
      listen = listenAt,
      onChange,
      logger,
    } = this.#options;
    const { address, port } = place;
    // The socket is released at once. Only its connections take longer to end.
    const released = Promise.all((rivals?.() ?? []).map((rival) => rival.#shut()));
    const listener: Listener = openServer(tls?.() ?? {}, connections, counts, commonBounds);
    const { server } = listener;
    this.#listener = listener;
    server.on('request', (request, response) => void this.#respond(listener, request, response));
    prepare?.(server);
    try {
      await listen(server, place);
      // It may have been shut while it was being bound.
      if (this.#listener !== listener) server.close();
      this.#fault = undefined;
      onChange?.();
    } catch (error) {
      server.close();
      this.#fault = errorCode(error) === 'EADDRINUSE' ? 'another program has the port' : messageOf(error);
      logger.error(
        { address, port, reason: messageOf(error) },
        'cannot listen for the HTTP interface: free the port, or change it. Retrying',
      );
      if (this.#listener === listener) this.#listener = undefined;
    }
    await released;
  }

  async #respond(listener: Listener, request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Closing a server does not end the connections that are still in their TLS handshake.
    if (listener !== this.#listener) return void response.destroy();
    listener.app ??= this.#options.loadApp(listener).then(async (app) => {
      await app.ready();
      return app;
    });
    try {
      const app = await listener.app;
      // A route that counts its clients would wait forever for the `close` event of one that has left.
      if (!request.socket.destroyed) app.routing(request, response);
    } catch (error) {
      listener.app = undefined;
      this.#options.logger.error({ reason: messageOf(error) }, 'cannot load the HTTP interface');
      response.writeHead(503).end();
    }
  }

  showCertificate(certificate: ServerCertificate): void {
    const server: unknown = this.#listener?.server;
    if (server instanceof TlsServer) server.setSecureContext(secureOptions(certificate));
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel?.();
    return this.#shut();
  }

  async #shut(): Promise<void> {
    const listener = this.#listener;
    this.#listener = undefined;
    this.#fault = undefined;
    if (listener === undefined) return;
    this.#options.onChange?.();
    const closed = new Promise((resolve) => listener.server.close(resolve));
    listener.server.closeAllConnections();
    // A failure to load was logged with its request.
    const ownApp = this.#options.commonBounds === undefined ? listener.app : undefined;
    await Promise.allSettled([closed, ownApp?.then((app) => app.close())]);
  }
}
