/**
 * The `Network` port on mutual TLS. Both ends present a certificate of the cluster's CA, whose name identifies them,
 * and the client refuses a server other than the host that it called. Requests are authorised in base/wire/callers.ts;
 * this layer only refuses hosts that have left or are outdated. TLS protects the frames, so they have no CRC.
 *
 * A joining machine has no certificate yet. If the endpoint accepts guests, the machine selects the guest protocol
 * (ALPN) and gets a channel that reaches nothing else.
 *
 * An endpoint without its own port is named in the handshake. The service that owns the port hands the connection to
 * the endpoint's process before it responds (client-hello.ts, socket-pipe.ts).
 *
 * A frame is its length (u32, little endian) and its bytes. Length 0 is a heartbeat, sent on an idle connection. A side
 * that receives nothing for too long closes, which detects a peer that lost power and never sent a FIN.
 */

import type { X509Certificate } from 'node:crypto';
import type { Server, Socket } from 'node:net';
import { createSecureContext, createServer, type SecureContext, type TLSSocket, connect as tlsConnect } from 'node:tls';
import { assert } from '../../../base/assert.ts';
import { type ScaledClock, scaledMs } from '../../../base/async/timeout-scale.ts';
import { asBuffer } from '../../../base/bytes.ts';
import { HIGHEST_LEVEL } from '../../../base/format-levels.ts';
import type { Logger } from '../../../base/logger.ts';
import { errorCode, messageOf, Problem, temporaryProblem } from '../../../base/problem.ts';
import type { Channel, ConnectOptions, EndpointName, Network } from '../../../base/wire/network.ts';
import { hostOf } from '../../../cluster/copy-name.ts';
import { isIssuedBy } from '../../certificates/identity.ts';
import { backgroundClock } from '../../process/background-clock.ts';
import { createHelloReader, serverNameIn } from './client-hello.ts';
import { namesEndpoint, type Place } from './endpoints.ts';
import { firstToConnect } from './first-to-connect.ts';
import { FrameDecoder } from './frame-decoder.ts';
import { limitHandshakes } from './handshake-limit.ts';
import { commonLevel, levelOptions } from './level-protocols.ts';
import { RefusalLog } from './refusal-log.ts';
import type { Arrival } from './socket-pipe.ts';
import { type Holder, keyOf, TlsChannel } from './tls-channel.ts';

const HANDSHAKE_LIMIT_MS = 5_000;
/** The next route is tried in parallel if a route has not connected within this time. */
const NEXT_ROUTE_DELAY_MS = 250;
/** How often a channel to a host of the previous version is compared with the cluster's format level. */
const LEVEL_CHECK_MS = 500;
const MAX_CHANNELS_PER_ENDPOINT = 4_096;
/** The ALPN protocol of machines that have no certificate yet. */
export const GUEST_PROTOCOL = 'holdfast-join';
/** Guests send only short requests. */
const MAX_GUEST_FRAME_BYTES = 64 * 1024;

type Accept = (channel: Channel) => void;

/** Handlers for callers other than the endpoint's authenticated peers. */
export interface OtherCallers {
  /** Accepts callers without a certificate. Absent: they are refused. */
  readonly acceptGuest?: Accept | undefined;
  /** Takes callers that name another process's endpoint. The handler must close the socket. */
  readonly handOver?: (serverName: string, arrival: Arrival) => void;
}

export interface TlsIdentity {
  /** PEM. */
  readonly certificate: string;
  readonly key: string;
  readonly ca: string;
  /** The authorities whose administrators are accepted. Absent: all of `ca`. */
  readonly administratorsCa?: string;
}

export interface TlsNetworkOptions {
  /** A function is called for each new connection, and returns the same object until the identity changes. */
  readonly identity: TlsIdentity | (() => TlsIdentity);
  /** The addresses of an endpoint, best first; for a local one, where it listens. Empty if it is unknown. */
  readonly locate: (endpoint: EndpointName) => readonly Place[];
  /**
   * Whether the host is a member and, if `key` is given, has that key. Checked at both ends of a connection, and again
   * by `placesChanged`. Absent: every host is a member.
   */
  readonly belongs?: (host: string, key?: string) => boolean;
  /** The cluster's format level. Hosts that do not run at it are refused (level-protocols.ts). Absent: none is. */
  readonly formatLevel?: () => number;
  readonly logger: Logger;
  /** Scales the timeouts. Absent: the machine's clock. */
  readonly clock?: ScaledClock;
  /** Called when an endpoint cannot listen; the process cannot do its work then. */
  readonly onListenError: (endpoint: EndpointName, problem: Problem) => void;
}

interface DialOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Skips the check of the server's key. */
  readonly isAnyKey: boolean;
}

export class TlsNetwork implements Network {
  readonly #options: TlsNetworkOptions;
  readonly #clock: ScaledClock;
  readonly #refusals: RefusalLog;
  readonly #channels = new Set<TlsChannel>();
  /** Outgoing channels that were not pinned to a network, with the networks available then, best first. */
  readonly #freelyMade = new WeakMap<
    TlsChannel,
    { readonly endpoint: EndpointName; readonly networks: readonly string[] }
  >();
  readonly #listeners = new Set<Listener>();
  /** The handlers of connections that are handed over, by server name and address. */
  readonly #portless = new Map<string, (socket: Socket) => void>();
  /** Created once for each identity: reading the keys costs more than a handshake. */
  readonly #callerContexts = new WeakMap<TlsIdentity, SecureContext>();
  readonly #administrators = new WeakMap<TlsChannel, X509Certificate | undefined>();
  readonly #handshakeLimitMs = (): number => scaledMs(this.#clock, HANDSHAKE_LIMIT_MS);

  constructor(options: TlsNetworkOptions) {
    this.#options = options;
    this.#clock = options.clock ?? backgroundClock;
    this.#refusals = new RefusalLog(options.logger);
  }

  /** Tries the routes in order, overlapping, so that a network that drops packets does not use up the timeout. */
  async connect(
    endpoint: EndpointName,
    usualMs: number,
    options: ConnectOptions & { readonly signal?: AbortSignal } = {},
  ): Promise<Channel> {
    const timeoutMs = scaledMs(this.#clock, usualMs);
    const all = this.#options.locate(endpoint);
    if (all.length === 0) throw unreachable(endpoint, 'it is not in the configuration');
    const places = options.network === undefined ? all : all.filter(({ network }) => network === options.network);
    if (places.length === 0) throw unreachable(endpoint, `it has no address on ${options.network}`);
    const attempts = new AbortController();
    options.signal?.addEventListener('abort', () => attempts.abort(), { once: true });
    try {
      const isAnyKey = options.anyKey === true;
      const ways = places.map(
        (place) => (signal: AbortSignal) => this.#dial(endpoint, place, { timeoutMs, signal, isAnyKey }),
      );
      const channel = await firstToConnect(ways, NEXT_ROUTE_DELAY_MS, attempts.signal);
      if (options.network === undefined) {
        this.#freelyMade.set(channel, { endpoint, networks: all.map(({ network }) => network) });
      }
      return channel;
    } finally {
      attempts.abort();
    }
  }

  /** Drops the channels to a host over one network, so that their users reconnect over the next. */
  closeOver(remoteHost: string, network: string, reason: string): void {
    for (const channel of this.#channels)
      if (channel.remoteHost === remoteHost && channel.network === network) channel.abandon(reason);
  }

  /** Closes unpinned outgoing channels to a host over worse networks, so that they reconnect over this one. */
  returnTo(remoteHost: string, network: string): void {
    for (const channel of this.#channels) {
      const made = this.#freelyMade.get(channel);
      if (made === undefined || channel.remoteHost !== remoteHost) continue;
      const names = this.#networksTo(made.endpoint);
      const isBetter = names.includes(network) && names.indexOf(network) < names.indexOf(channel.network);
      if (isBetter) channel.close(`${network} is back`);
    }
  }

  /**
   * Applies a change of hosts or networks: updates the listeners, disconnects removed hosts, and closes channels that
   * should now use another network. Other channels stay open.
   */
  placesChanged(): void {
    for (const listener of this.#listeners) listener.settle();
    // Deferred, so that a host that reported its own eviction still gets the response.
    setImmediate(() => this.closeStrangers());
    for (const channel of this.#channels) {
      const made = this.#freelyMade.get(channel);
      if (made === undefined) continue;
      const names = this.#networksTo(made.endpoint);
      const isSame = names.length === made.networks.length && names.every((name, at) => name === made.networks[at]);
      if (!isSame && names[0] !== channel.network) channel.close('the networks have changed');
    }
  }

  /** Disconnects hosts that have left the cluster, and administrators whose authority is no longer accepted. */
  closeStrangers(): void {
    const { belongs = () => true } = this.#options;
    for (const channel of this.#channels) {
      const { remoteHost, remoteKey, isAdministrator } = channel;
      if (!isAdministrator && !belongs(remoteHost, remoteKey)) channel.close('it is no longer in the cluster');
      if (isAdministrator && !this.#acceptsAdministrator(this.#administrators.get(channel)))
        channel.close('its certificate was replaced');
    }
  }

  get #identity(): TlsIdentity {
    const { identity } = this.#options;
    return typeof identity === 'function' ? identity() : identity;
  }

  #acceptsAdministrator(certificate: X509Certificate | undefined): boolean {
    const { ca, administratorsCa = ca } = this.#identity;
    return certificate !== undefined && isIssuedBy(certificate, administratorsCa);
  }

  #callerContext(): SecureContext {
    const identity = this.#identity;
    const context = this.#callerContexts.get(identity) ?? createSecureContext(contextOptions(identity));
    this.#callerContexts.set(identity, context);
    return context;
  }

  /** Rejects a member's name with the wrong key. An evicted host may still connect, to learn of its eviction. */
  #impostureOf({ host }: Holder, key: string): string | undefined {
    const { belongs = () => true } = this.#options;
    const isImpostor = host !== undefined && belongs(host) && !belongs(host, key);
    return isImpostor ? `the key of its certificate is not the one registered for ${host}` : undefined;
  }

  /**
   * Returns the authenticated peer, or the reason to refuse it: with guests, the handshake itself refuses nothing. Node
   * reports a session resumed without a certificate as authorised, so resumed sessions are refused. Ours never resume.
   */
  #provenHolder(socket: TLSSocket, level: number): Holder | string {
    if (!socket.authorized || socket.isSessionReused())
      return `its certificate is not of this cluster (${String(socket.authorizationError)})`;
    const holder = holderOf(socket.getPeerCertificate());
    if (holder === undefined) return 'its certificate names no host and no administrator';
    if (holder.administrator !== undefined && !this.#acceptsAdministrator(socket.getPeerX509Certificate()))
      return "its administrator's certificate was replaced";
    return this.#impostureOf(holder, keyOf(socket)) ?? this.#outdated(holder.host ?? 'the caller', level) ?? holder;
  }

  #networksTo(endpoint: EndpointName): readonly string[] {
    return this.#options.locate(endpoint).map((place) => place.network);
  }

  #dial(endpoint: EndpointName, place: Place, { timeoutMs, signal, isAnyKey }: DialOptions): Promise<TlsChannel> {
    const expectedHost = hostAt(endpoint);
    return new Promise((resolve, reject) => {
      const socket = tlsConnect({
        host: place.address,
        port: place.port,
        secureContext: this.#callerContext(),
        servername: place.serverName ?? '',
        ...levelOptions(endpoint),
        checkServerIdentity: (_name, shown) =>
          holderOf(shown)?.host === expectedHost
            ? undefined
            : new Error(`it showed the certificate of ${String(shown.subject.CN)}`),
      });
      const timer = setTimeout(() => fail(`no connection within ${timeoutMs} ms`), timeoutMs);
      const onAbort = (): void => fail('another route connected first');
      const fail = (state: string): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', onAbort);
        socket.destroy();
        reject(unreachable(endpoint, state));
      };
      signal.addEventListener('abort', onAbort);
      const onError = (error: Error): void => fail(dialError(place, error));
      socket.once('error', onError);
      socket.once('secureConnect', () => {
        const imposture = isAnyKey ? undefined : this.#impostureOf({ host: expectedHost }, keyOf(socket));
        const level = commonLevel(endpoint, socket);
        const refusal = imposture ?? this.#outdated(expectedHost, level);
        if (refusal !== undefined) return fail(refusal);
        clearTimeout(timer);
        signal.removeEventListener('abort', onAbort);
        socket.off('error', onError);
        resolve(this.#channel(socket, { host: expectedHost }, place.network, level));
      });
    });
  }

  #channel(socket: TLSSocket, holder: Holder, network: string, level: number): TlsChannel {
    const channel = new TlsChannel(socket, holder, network, { clock: this.#clock });
    this.#channels.add(channel);
    if (channel.isAdministrator) this.#administrators.set(channel, socket.getPeerX509Certificate());
    socket.once('close', () => this.#channels.delete(channel));
    if (level < HIGHEST_LEVEL) this.#closeWhenOutdated(channel, level);
    return channel;
  }

  /** The cluster's level may rise while the channel is open. */
  #closeWhenOutdated(channel: TlsChannel, level: number): void {
    if (!this.#channels.has(channel)) return;
    const reason = this.#outdated(channel.remoteHost, level);
    if (reason === undefined) backgroundClock.after(LEVEL_CHECK_MS, () => this.#closeWhenOutdated(channel, level));
    else channel.close(reason);
  }

  /** Why a host that runs at no level above `level` is refused. */
  #outdated(host: string, level: number): string | undefined {
    const needed = this.#options.formatLevel?.() ?? level;
    return level < needed ? `${host} runs a version that does not read format level ${needed}` : undefined;
  }

  listen(endpoint: EndpointName, accept: Accept, others: OtherCallers = {}): () => void {
    assert(this.#options.locate(endpoint).length > 0, `Cannot listen on ${endpoint}: it is not in the configuration`);
    const listener = new Listener({
      places: () => this.#options.locate(endpoint),
      open: (place) => this.#listenAt(endpoint, place, accept, others),
    });
    this.#listeners.add(listener);
    listener.settle();
    return () => {
      this.#listeners.delete(listener);
      listener.stop();
    };
  }

  /** Takes a connection that the service has handed over, or closes it if no endpoint listens for it. */
  take({ socket, hello, address }: Arrival): void {
    const take = this.#portless.get(`${serverNameIn(asBuffer(hello))} ${address}`);
    if (take === undefined) return void socket.destroy();
    socket.unshift(hello);
    take(socket);
  }

  #listenAt(endpoint: EndpointName, place: Place, accept: Accept, others: OtherCallers): () => void {
    const sockets = new Set<Socket>();
    const server = this.#serverFor(endpoint, place, accept, others);
    server.on('secureConnection', (socket: TLSSocket) => {
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket));
    });
    const close =
      place.serverName === undefined ? this.#bind(endpoint, place, server, others) : this.#await(place, server);
    return () => {
      close();
      for (const socket of sockets) socket.destroy();
    };
  }

  #await({ serverName, address }: Place, server: Server): () => void {
    const key = `${serverName} ${address}`;
    let open = 0;
    this.#portless.set(key, (socket) => {
      if (open >= MAX_CHANNELS_PER_ENDPOINT) return void socket.destroy();
      open += 1;
      socket.once('close', () => {
        open -= 1;
      });
      server.emit('connection', socket);
    });
    return () => this.#portless.delete(key);
  }

  #bind(endpoint: EndpointName, place: Place, server: Server, { handOver }: OtherCallers): () => void {
    const onHello = (socket: Socket, hello: Buffer): void => {
      const name = serverNameIn(hello);
      if (name !== undefined && namesEndpoint(name)) handOver?.(name, { socket, hello, address: place.address });
      else if (bound.listening) server.emit('connection', socket);
      else socket.destroy();
    };
    const onFault = (address: string, reason: string): void => this.#refusals.note(endpoint, address, reason);
    const bound = handOver ? createHelloReader({ limitMs: this.#handshakeLimitMs, onHello, onFault }) : server;
    bound.maxConnections = MAX_CHANNELS_PER_ENDPOINT;
    bound.on('error', (error) => this.#options.onListenError(endpoint, listenProblem(endpoint, place, error)));
    bound.listen(place.port, place.address);
    return () => bound.close();
  }

  #serverFor(endpoint: EndpointName, place: Place, accept: Accept, { acceptGuest }: OtherCallers): Server {
    let identity = this.#identity;
    const server = createServer({
      ...contextOptions(identity),
      requestCert: true,
      rejectUnauthorized: acceptGuest === undefined,
      ...(acceptGuest === undefined ? levelOptions(endpoint) : { ALPNProtocols: [GUEST_PROTOCOL] }),
    });
    limitHandshakes(server, this.#handshakeLimitMs);
    server.prependListener('connection', () => {
      const latest = this.#identity;
      if (latest !== identity) server.setSecureContext(contextOptions(latest));
      identity = latest;
    });
    server.on('secureConnection', (socket) => {
      if (acceptGuest !== undefined && socket.alpnProtocol === GUEST_PROTOCOL)
        return acceptGuest(
          new TlsChannel(socket, undefined, place.network, { decoder: new FrameDecoder(MAX_GUEST_FRAME_BYTES) }),
        );
      const level = commonLevel(endpoint, socket);
      const holder = this.#provenHolder(socket, level);
      if (typeof holder === 'string') {
        this.#refusals.note(endpoint, socket.remoteAddress ?? '', holder);
        return void socket.destroy();
      }
      accept(this.#channel(socket, holder, place.network, level));
    });
    server.on('tlsClientError', (error, socket) => {
      this.#refusals.note(endpoint, socket.remoteAddress ?? '', messageOf(error));
      socket.destroy();
    });
    return server;
  }
}

/** Listens for one endpoint on all of its addresses, which may change. */
class Listener {
  readonly #options: { readonly places: () => readonly Place[]; readonly open: (place: Place) => () => void };
  /** The function that stops each listener, by network and address. */
  readonly #open = new Map<string, () => void>();

  constructor(options: { readonly places: () => readonly Place[]; readonly open: (place: Place) => () => void }) {
    this.#options = options;
  }

  /** Closes before it opens, because an address that moved to another network must be bound again. */
  settle(): void {
    const places = new Map(this.#options.places().map((place) => [JSON.stringify(place), place] as const));
    for (const [key, end] of this.#open) {
      if (places.has(key)) continue;
      end();
      this.#open.delete(key);
    }
    for (const [key, place] of places) if (!this.#open.has(key)) this.#open.set(key, this.#options.open(place));
  }

  stop(): void {
    for (const end of this.#open.values()) end();
    this.#open.clear();
  }
}

/** The OU gives the role (certificates.ts): a certificate for mail clients may carry any name, even a host's. */
export function holderOf({
  subject,
}: {
  readonly subject?: { readonly CN?: unknown; readonly OU?: unknown };
}): Holder | undefined {
  const { CN: name, OU: unit } = subject ?? {};
  if (typeof name !== 'string' || name === '') return undefined;
  if (unit === 'host') return { host: name };
  // No host name has this prefix, so later code can identify hosts by name alone.
  return unit === 'administrator' && name.startsWith('administrator of ') ? { administrator: name } : undefined;
}

function contextOptions({ certificate, key, ca }: TlsIdentity) {
  return { cert: certificate, key, ca, minVersion: 'TLSv1.3' } as const;
}

function hostAt(endpoint: EndpointName): string {
  return hostOf(endpoint.slice(0, endpoint.indexOf('/')));
}

/** A service resets the connection if the named process is not running. */
function dialError({ serverName }: Place, error: Error): string {
  const isHungUp = serverName !== undefined && errorCode(error) === 'ECONNRESET';
  return isHungUp ? 'its host answers, but its process does not' : messageOf(error);
}

function unreachable(endpoint: EndpointName, state: string): Problem {
  return temporaryProblem('Unreachable', `Cannot reach ${endpoint}: ${state}`);
}

function listenProblem(endpoint: EndpointName, place: { address: string; port: number }, error: Error): Problem {
  const where = `${place.address}:${place.port}`;
  if ('code' in error && error.code === 'EADDRINUSE') {
    return new Problem(
      'PortInUse',
      `Cannot listen on ${where} for ${endpoint}: the port is in use. Stop what uses it, or change the port.`,
    );
  }
  return new Problem('CannotListen', `Cannot listen on ${where} for ${endpoint}: ${messageOf(error)}`);
}
