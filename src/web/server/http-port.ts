/** One HTTP listener. If another program has the port, it keeps retrying, and nothing else waits for it. */
import { Server as TlsServer } from 'node:https';
import type { Server } from 'node:net';
import type { FastifyInstance } from 'fastify';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { errorCode, messageOf } from '../../base/problem.ts';
import type { ListeningPort } from '../../platform/network/extra-listeners.ts';
import { type ServerCertificate, secureOptions } from './http.ts';

const RETRY_MS = 5_000;

export interface HttpPortOptions {
  readonly place: { readonly address: string; readonly port: number };
  readonly open: () => FastifyInstance;
  /** Absent: always. */
  readonly isWanted?: () => boolean;
  /** Is given each server before it listens. */
  readonly prepare: ((server: Server) => void) | undefined;
  /** It was opened or closed. */
  readonly onChange?: (() => void) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HttpPort {
  readonly #options: HttpPortOptions;
  #app: FastifyInstance | undefined;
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
    return { port: this.place.port, server: () => this.#app?.server };
  }

  /** Why it is wanted and not open. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Opens or closes it as it is wanted, and looks again later where that may help. Resolves after one attempt. */
  async follow(): Promise<void> {
    const { isWanted, clock } = this.#options;
    if (this.#isClosed) return;
    if (isWanted?.() === false) await this.#shut();
    else if (this.#app === undefined) await this.#listen();
    this.#cancel?.();
    if (!this.#isClosed && (isWanted !== undefined || this.#app === undefined))
      this.#cancel = clock.after(RETRY_MS, () => void this.follow());
  }

  async #listen(): Promise<void> {
    const { place, open, prepare, onChange, logger } = this.#options;
    const { address, port } = place;
    const app = open();
    this.#app = app;
    prepare?.(app.server);
    try {
      await app.listen({ host: address, port });
      this.#fault = undefined;
      onChange?.();
    } catch (error) {
      await app.close();
      this.#fault = errorCode(error) === 'EADDRINUSE' ? 'another program has the port' : messageOf(error);
      logger.error(
        { address, port, reason: messageOf(error) },
        'cannot listen for the HTTP interface: free the port, or change it. Retrying',
      );
      if (this.#app === app) this.#app = undefined;
    }
  }

  showCertificate(certificate: ServerCertificate): void {
    const server: unknown = this.#app?.server;
    if (server instanceof TlsServer) server.setSecureContext(secureOptions(certificate));
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel?.();
    return this.#shut();
  }

  async #shut(): Promise<void> {
    const app = this.#app;
    this.#app = undefined;
    this.#fault = undefined;
    if (app !== undefined) this.#options.onChange?.();
    await app?.close();
  }
}
