/** The HTTP or HTTPS server of one port, with its timeouts and connection limits. It needs no Fastify. */
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { SecureContext, SecureContextOptions } from 'node:tls';
import { callbackify } from 'node:util';
import { adminLimits } from '../../admin/limits.ts';
import { Counts } from '../../base/shared/counts.ts';
import { afterFirstBytes, onlyProtocol, writeInPieces } from '../../base/wire/tls-memory.ts';
import { ConnectionBounds, type ConnectionLimits } from './connection-bounds.ts';

export interface ServerCertificate {
  readonly certificate: string;
  readonly key: string;
}

/** The TLS options, used at startup and after each renewal of the certificate. */
export function secureOptions({ certificate: cert, key }: ServerCertificate): SecureContextOptions {
  return { cert, key, minVersion: 'TLSv1.2' };
}

export interface TlsOptions {
  /** In PEM format. Without it, the port serves plain HTTP. */
  readonly certificate?: ServerCertificate;
  /** Selects a certificate by the SNI name. If it returns undefined, `certificate` is used. */
  readonly certificateFor?: (name: string) => Promise<SecureContext | undefined>;
}

export interface PortLimits extends ConnectionLimits {
  readonly total: number;
}

export interface BoundedServer {
  readonly server: Server;
  readonly bounds: ConnectionBounds;
}

/** Replaces Fastify's own server, which would wait a minute for a silent client. The caller handles `request`. */
export function openServer(
  { certificate, certificateFor }: TlsOptions,
  connections: PortLimits = adminLimits.httpConnections,
  counts = new Counts(),
  bounds = new ConnectionBounds(connections, counts),
): BoundedServer {
  const { httpSilenceMs, httpRequestTimeoutMs } = adminLimits;
  const timeouts = {
    headersTimeout: httpSilenceMs,
    requestTimeout: httpRequestTimeoutMs,
    keepAliveTimeout: httpSilenceMs,
    connectionsCheckingInterval: httpSilenceMs / 10,
  };
  const server: Server =
    certificate === undefined
      ? createServer(timeouts)
      : createTlsServer({
          ...timeouts,
          handshakeTimeout: httpSilenceMs,
          ALPNCallback: onlyProtocol('http/1.1'),
          ...secureOptions(certificate),
          ...(certificateFor && { SNICallback: callbackify(certificateFor) }),
        });
  if (certificate !== undefined) keepSocketsSmall(server);
  server.maxConnections = connections.total;
  // This event has the TCP socket, so connections count even before their TLS handshake.
  server.on('connection', (socket: Socket) => {
    if (!counts.take('open', connections.total)) return void socket.destroy();
    const key = connectionKey(socket);
    bounds.opened({ key, address: socket.remoteAddress ?? '', end: () => socket.destroy() });
    socket.once('close', () => {
      counts.release('open');
      bounds.closed(key);
    });
  });
  return { server, bounds };
}

/** Call it while the server's only `connection` listener is Node's, which starts TLS. */
function keepSocketsSmall(server: Server): void {
  const [startTls] = server.listeners('connection');
  server.removeAllListeners('connection').on('connection', (socket: Socket) => {
    const close = (): void => void socket.destroy();
    socket.on('error', close).setTimeout(adminLimits.httpSilenceMs, close);
    afterFirstBytes(socket, () => startTls?.call(server, socket.setTimeout(0, close)));
  });
  server.prependListener('secureConnection', writeInPieces);
}

/** The key is the same for a TCP socket and for the TLS socket on top of it. */
export function connectionKey({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
