/**
 * The network port on mutual TLS. Both ends show a certificate of the cluster's own CA; the name in it is who
 * they are, and a server that is not the host it was called as is refused. What a caller may ask is decided
 * behind the port (base/wire/callers.ts); here a host that belongs no more loses its connections. A CRC is for disks,
 * never for peers: TLS protects the frames.
 *
 * A machine that wants to join has no certificate yet. Where an endpoint takes guests, it names their protocol in the
 * handshake (ALPN) and gets a channel of its own kind, which leads to nothing else.
 *
 * An endpoint without a port of its own is named in the handshake. The service that has the port hands the connection
 * to its process before anything is answered (client-hello.ts, socket-pipe.ts).
 *
 * A frame is its length (u32, little endian) and its bytes. Length 0 is a heartbeat: a side that has sent nothing for a
 * while sends one, and a side that has heard nothing for longer closes, so that a machine whose plug was pulled is
 * noticed although no FIN ever comes.
 */
import type { Server, Socket } from 'node:net';
import { createSecureContext, createServer, type SecureContext, type TLSSocket, connect as tlsConnect } from 'node:tls';
import { assert } from '../../base/assert.ts';
import { asBuffer } from '../../base/bytes.ts';
import type { Logger } from '../../base/logger.ts';
import { errorCode, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import type { Channel, ConnectOptions, EndpointName, Network } from '../../base/wire/network.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { createHelloReader, serverNameIn } from './client-hello.ts';
import { namesEndpoint, type Place } from './endpoints.ts';
import { firstToConnect } from './first-to-connect.ts';
import { FrameDecoder } from './frame-decoder.ts';
import { RefusalLog } from './refusal-log.ts';
import type { Arrival } from './socket-pipe.ts';
import { type Holder, keyOf, TlsChannel } from './tls-channel.ts';

const HANDSHAKE_LIMIT_MS = 5_000;
/** A way that has not come about for this long gets company from the next one. */
const NEXT_ROUTE_DELAY_MS = 250;
const MAX_CHANNELS_PER_ENDPOINT = 4_096;
/** Of the handshake, for those who have no certificate yet. */
export const GUEST_PROTOCOL = 'holdfast-join';
/** Questions of guests are short. */
const MAX_GUEST_FRAME_BYTES = 64 * 1024;

type Accept = (channel: Channel) => void;

/** Who else comes to an endpoint's port. */
export interface OtherCallers {
  /** Those without a certificate; absent: there are none. */
  readonly acceptGuest?: Accept | undefined;
  /** Those who name an endpoint of another process. The socket is the callee's to close. */
  readonly handOver?: (serverName: string, arrival: Arrival) => void;
}

export interface TlsIdentity {
  /** PEM. */
  readonly certificate: string;
  readonly key: string;
  readonly ca: string;
}

export interface TlsNetworkOptions {
  readonly identity: TlsIdentity;
  /** The ways to an endpoint, best first, or where one of this host listens; none = not known. */
  readonly locate: (endpoint: EndpointName) => readonly Place[];
  /**
   * Whether a host of this name is one of the cluster; with `key`: and that is the one that it is known by. Asked of
   * both ends of a connection, and again when `placesChanged` is called. Absent: all are.
   */
  readonly belongs?: (host: string, key?: string) => boolean;
  readonly logger: Logger;
  /** Called when an endpoint cannot listen; the process cannot do its work then. */
  readonly onListenError: (endpoint: EndpointName, problem: Problem) => void;
}

interface DialOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Whatever key it shows. */
  readonly isAnyKey: boolean;
}

export class TlsNetwork implements Network {
  readonly #options: TlsNetworkOptions;
  readonly #refusals: RefusalLog;
  readonly #channels = new Set<TlsChannel>();
  /** What connected to where, without a network named for it, and which networks led there then, best first. */
  readonly #freelyMade = new WeakMap<
    TlsChannel,
    { readonly endpoint: EndpointName; readonly networks: readonly string[] }
  >();
  readonly #listeners = new Set<Listener>();
  /** For connections that are handed over, by server name and address. */
  readonly #portless = new Map<string, (socket: Socket) => void>();
  /** Made once: reading the keys costs more than a handshake. */
  #callerContext: SecureContext | undefined;

  constructor(options: TlsNetworkOptions) {
    this.#options = options;
    this.#refusals = new RefusalLog(options.logger);
  }

  /**
   * Tries the ways in their order. The next one begins when one fails, or has not come about for a moment: a network
   * that swallows everything must not cost the whole time. The first to come about is taken.
   */
  async connect(endpoint: EndpointName, timeoutMs: number, options: ConnectOptions = {}): Promise<Channel> {
    const all = this.#options.locate(endpoint);
    if (all.length === 0) throw unreachable(endpoint, 'it is not in the configuration');
    const places = options.network === undefined ? all : all.filter(({ network }) => network === options.network);
    if (places.length === 0) throw unreachable(endpoint, `it has no address on ${options.network}`);
    const attempts = new AbortController();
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

  /** Closes what runs over one network between this host and another, so that it is formed again over the next one. */
  closeOver(remoteHost: string, network: string, reason: string): void {
    for (const channel of this.#channels)
      if (channel.remoteHost === remoteHost && channel.network === network) channel.abandon(reason);
  }

  /**
   * Closes what this process connected to another host over a network that comes after `network` there, so that it is
   * formed again over the better one. What was to take a network by name stays.
   */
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
   * Hosts or networks are others than before: listens where it is to be listened now, ends what runs to
   * hosts that are gone, and forms again what would take another network from now on, in this order. What
   * runs where it still belongs is not touched.
   */
  placesChanged(): void {
    for (const listener of this.#listeners) listener.settle();
    // After the answer, when it was the host itself that told of its eviction.
    setImmediate(() => this.#closeStrangers());
    for (const channel of this.#channels) {
      const made = this.#freelyMade.get(channel);
      if (made === undefined) continue;
      const names = this.#networksTo(made.endpoint);
      const isSame = names.length === made.networks.length && names.every((name, at) => name === made.networks[at]);
      if (!isSame && names[0] !== channel.network) channel.close('the networks have changed');
    }
  }

  #closeStrangers(): void {
    const { belongs = () => true } = this.#options;
    for (const channel of this.#channels) {
      const { remoteHost, remoteKey, isAdministrator } = channel;
      if (!isAdministrator && !belongs(remoteHost, remoteKey)) channel.close('it is no longer in the cluster');
    }
  }

  /**
   * Why the holder of a certificate with this name is not that host. A host that is none of ours any more may ask why;
   * somebody with another key than one that is ours may not.
   */
  #impostureOf({ host }: Holder, key: string): string | undefined {
    const { belongs = () => true } = this.#options;
    const isImpostor = host !== undefined && belongs(host) && !belongs(host, key);
    return isImpostor ? `its certificate has another key than ${host} is known by` : undefined;
  }

  /**
   * Or why there is none. Where guests are let in, the handshake refuses nobody, so it is done here. A session that was
   * resumed without a certificate counts as authorised, and none of ours is ever resumed.
   */
  #provenHolder(socket: TLSSocket): Holder | string {
    if (!socket.authorized || socket.isSessionReused())
      return `its certificate is not of this cluster (${String(socket.authorizationError)})`;
    const holder = holderOf(socket.getPeerCertificate());
    if (holder === undefined) return 'its certificate names no host and no administrator';
    return this.#impostureOf(holder, keyOf(socket)) ?? holder;
  }

  #networksTo(endpoint: EndpointName): readonly string[] {
    return this.#options.locate(endpoint).map((place) => place.network);
  }

  #dial(endpoint: EndpointName, place: Place, { timeoutMs, signal, isAnyKey }: DialOptions): Promise<TlsChannel> {
    const expectedHost = hostAt(endpoint);
    return new Promise((resolve, reject) => {
      const { certificate, key, ca } = this.#options.identity;
      this.#callerContext ??= createSecureContext({ cert: certificate, key, ca, minVersion: 'TLSv1.3' });
      const socket = tlsConnect({
        host: place.address,
        port: place.port,
        secureContext: this.#callerContext,
        servername: place.serverName ?? '',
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
        if (imposture !== undefined) return fail(imposture);
        clearTimeout(timer);
        signal.removeEventListener('abort', onAbort);
        socket.off('error', onError);
        resolve(this.#channel(socket, { host: expectedHost }, place.network));
      });
    });
  }

  #channel(socket: TLSSocket, holder: Holder, network: string): TlsChannel {
    const channel = new TlsChannel(socket, holder, network);
    this.#channels.add(channel);
    socket.once('close', () => this.#channels.delete(channel));
    return channel;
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

  /** A connection that the service has handed over. It is closed where nobody listens for it. */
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
    const bound = handOver ? createHelloReader({ limitMs: HANDSHAKE_LIMIT_MS, onHello, onFault }) : server;
    bound.maxConnections = MAX_CHANNELS_PER_ENDPOINT;
    bound.on('error', (error) => this.#options.onListenError(endpoint, listenProblem(endpoint, place, error)));
    bound.listen(place.port, place.address);
    return () => bound.close();
  }

  #serverFor(endpoint: EndpointName, place: Place, accept: Accept, { acceptGuest }: OtherCallers): Server {
    const { certificate, key, ca } = this.#options.identity;
    const server = createServer({
      cert: certificate,
      key,
      ca,
      minVersion: 'TLSv1.3',
      requestCert: true,
      rejectUnauthorized: acceptGuest === undefined,
      ...(acceptGuest === undefined ? {} : { ALPNProtocols: [GUEST_PROTOCOL] }),
      handshakeTimeout: HANDSHAKE_LIMIT_MS,
    });
    server.on('secureConnection', (socket) => {
      if (acceptGuest !== undefined && socket.alpnProtocol === GUEST_PROTOCOL)
        return acceptGuest(new TlsChannel(socket, undefined, place.network, new FrameDecoder(MAX_GUEST_FRAME_BYTES)));
      const holder = this.#provenHolder(socket);
      if (typeof holder === 'string') {
        this.#refusals.note(endpoint, socket.remoteAddress ?? '', holder);
        return void socket.destroy();
      }
      accept(this.#channel(socket, holder, place.network));
    });
    server.on('tlsClientError', (error, socket) => {
      this.#refusals.note(endpoint, socket.remoteAddress ?? '', messageOf(error));
      socket.destroy();
    });
    return server;
  }
}

/** One endpoint on all the places where it is to be reached; they may change. */
class Listener {
  readonly #options: { readonly places: () => readonly Place[]; readonly open: (place: Place) => () => void };
  /** By network and address, what ends it. */
  readonly #open = new Map<string, () => void>();

  constructor(options: { readonly places: () => readonly Place[]; readonly open: (place: Place) => () => void }) {
    this.#options = options;
  }

  /** What is gone first: a place that has another network now is opened again. */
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

/** The unit keeps the kinds apart (certificates.ts): what clients are shown may carry any name, also a host's. */
export function holderOf({
  subject,
}: {
  readonly subject?: { readonly CN?: unknown; readonly OU?: unknown };
}): Holder | undefined {
  const { CN: name, OU: unit } = subject ?? {};
  if (typeof name !== 'string' || name === '') return undefined;
  if (unit === 'host') return { host: name };
  // No host can be called so: hosts are told by their names from here on.
  return unit === 'administrator' && name.startsWith('administrator of ') ? { administrator: name } : undefined;
}

function hostAt(endpoint: EndpointName): string {
  return hostOf(endpoint.slice(0, endpoint.indexOf('/')));
}

/** A service hangs up on whoever names a process that is not there. */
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
