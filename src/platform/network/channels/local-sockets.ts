/**
 * Connects the processes of one host by Unix sockets. Their folder is as private as the host's key, so access to it
 * proves as much as TLS does. This saves the encryption, which was a third of an active copy's work for reads.
 *
 * TLS remains the fallback, for a folder whose path is too long for a socket.
 */
import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Logger } from '../../../base/logger.ts';
import { messageOf } from '../../../base/problem.ts';
import type { Channel, ConnectOptions, EndpointName, Network } from '../../../base/wire/network.ts';
import { hostOf } from '../../../cluster/copy-name.ts';
import { LentFrames } from './lent-frames.ts';
import { TlsChannel } from './tls-channel.ts';

const OWNER_ONLY = 0o700;
/** sun_path of unix(7), without the NUL at its end. */
const MAX_PATH_BYTES = 107;

export interface LocalSocketsOptions {
  readonly network: Network;
  readonly host: string;
  /** The folder is created, and made inaccessible to other users. */
  readonly folder: string;
  readonly logger: Logger;
}

export class LocalSockets implements Network {
  readonly #options: LocalSocketsOptions;

  constructor(options: LocalSocketsOptions) {
    this.#options = options;
  }

  async connect(endpoint: EndpointName, timeoutMs: number, options: ConnectOptions = {}): Promise<Channel> {
    const path = this.#pathOf(endpoint);
    const isHere = hostOf(endpoint.slice(0, endpoint.indexOf('/'))) === this.#options.host;
    const lent = options.lendsFrames === true ? new LentFrames() : undefined;
    const socket = isHere && options.network === undefined && path !== undefined ? await dial(path, lent) : undefined;
    return socket === undefined
      ? await this.#options.network.connect(endpoint, timeoutMs, options)
      : this.#channel(socket, lent);
  }

  listen(endpoint: EndpointName, accept: (channel: Channel) => void): () => void {
    const closeFar = this.#options.network.listen(endpoint, accept);
    const closeNear = this.#listenHere(endpoint, accept);
    return () => {
      closeFar();
      closeNear();
    };
  }

  #listenHere(endpoint: EndpointName, accept: (channel: Channel) => void): () => void {
    const path = this.#pathOf(endpoint);
    if (path === undefined) return () => undefined;
    const sockets = new Set<Socket>();
    const server = createServer((socket) => {
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket));
      accept(this.#channel(socket));
    });
    server.on('error', (error) =>
      this.#options.logger.warn({ endpoint, reason: messageOf(error) }, 'a local socket cannot be used'),
    );
    mkdirSync(this.#options.folder, { recursive: true, mode: OWNER_ONLY });
    chmodSync(this.#options.folder, OWNER_ONLY);
    // A killed process may have left its socket behind.
    rmSync(path, { force: true });
    server.listen(path);
    return () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    };
  }

  #channel(socket: Socket, lent?: LentFrames): Channel {
    return new TlsChannel(socket, { host: this.#options.host }, '', { decoder: lent });
  }

  /** The name is hashed, because names of storage groups may have any length. */
  #pathOf(endpoint: EndpointName): string | undefined {
    const name = createHash('sha256').update(endpoint).digest('hex').slice(0, 16);
    const path = join(this.#options.folder, `${name}.socket`);
    return Buffer.byteLength(path) > MAX_PATH_BYTES ? undefined : path;
  }
}

/** Resolves to undefined at once if no process listens. */
function dial(path: string, lent?: LentFrames): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ path, ...(lent && { onread: lent.reader }) }, () => {
      socket.removeAllListeners('error');
      resolve(socket);
    });
    socket.once('error', () => resolve(undefined));
  });
}
