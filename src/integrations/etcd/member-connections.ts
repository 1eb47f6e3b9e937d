/**
 * The connections to one member, kept open between requests. A request gets its socket only when that is connected and
 * its TLS handshake is done. So a request that fails without a socket has certainly not been sent.
 */

import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import type { Duplex } from 'node:stream';
import tls from 'node:tls';
import { scaledTimeout } from '../../platform/process/timeout-scale.ts';
import type { CredentialFiles } from './credential-files.ts';
import { etcdLimits } from './limits.ts';
import { failureToConnect, noResponse } from './member-failure.ts';

export class MemberConnections extends http.Agent {
  readonly #url: URL;
  readonly #files: CredentialFiles;
  readonly #opening = new Set<net.Socket>();
  #isClosed = false;

  constructor(url: URL, files: CredentialFiles) {
    const { keepAliveMs, maxIdleConnections, idleConnectionMs } = etcdLimits;
    super({
      keepAlive: true,
      keepAliveMsecs: keepAliveMs,
      maxFreeSockets: maxIdleConnections,
      timeout: idleConnectionMs,
    });
    this.#url = url;
    this.#files = files;
  }

  override createConnection(_options: unknown, done: (error: Error | null, socket?: Duplex) => void): undefined {
    this.#connect().then(
      (socket) => done(null, socket),
      (error: unknown) => done(failureToConnect(error)),
    );
  }

  async #connect(): Promise<net.Socket> {
    const isSecure = this.#url.protocol === 'https:';
    const host = this.#url.hostname.replace(/^\[|\]$/g, '');
    const place = { host, port: Number(this.#url.port || (isSecure ? 443 : 80)) };
    const secureContext = isSecure ? await this.#files.secureContext() : undefined;
    if (this.#isClosed) throw new Error('the client is closed');
    const name = net.isIP(host) === 0 ? { servername: host } : {};
    const socket = secureContext === undefined ? net.connect(place) : tls.connect({ ...place, ...name, secureContext });
    const { timeoutMs } = scaledTimeout(etcdLimits.connectTimeoutMs);
    const timer = setTimeout(() => socket.destroy(noResponse(false)), timeoutMs);
    this.#opening.add(socket);
    try {
      await once(socket, isSecure ? 'secureConnect' : 'connect');
      return socket.setNoDelay().setKeepAlive(true, etcdLimits.keepAliveMs);
    } finally {
      clearTimeout(timer);
      this.#opening.delete(socket);
    }
  }

  /** When one connection has gone silent, the others may be dead too. */
  dropIdle(): void {
    for (const socket of Object.values(this.freeSockets).flat()) socket?.destroy();
  }

  override destroy(): void {
    this.#isClosed = true;
    for (const socket of this.#opening) socket.destroy(new Error('the client is closed'));
    super.destroy();
  }
}
