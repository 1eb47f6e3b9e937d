/**
 * Where the HTTP interface listens. Inside TLS at the clients' address, with the certificate that mail clients see;
 * plain on loopback, where nobody listens in, and beyond it only while the configuration allows that. With a
 * public name, the plain port is open at the clients' address for the public routes alone.
 */
import { X509Certificate } from 'node:crypto';
import { Server as TlsServer } from 'node:https';
import { isIP, type Server } from 'node:net';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { Identity } from '../../host/certificates/identity.ts';
import type { ClientPorts, HostConfig } from '../../host/config/config.ts';
import type { ListeningPort } from '../../host/network/further-listeners.ts';
import { type AdminApiOptions, createAdminApi, createPublicApi, secureOptions } from './http.ts';

const LOOPBACK = '127.0.0.1';
const RETRY_MS = 5_000;

export interface ApiPlace {
  readonly address: string;
  readonly port: number;
  readonly isTls: boolean;
}

/**
 * Of a host that has ports for clients. `allowPlaintextApi` is absent where the configuration is older than TLS here.
 */
export function apiPlaces(
  { address, api, apiTls }: ClientPorts,
  { allowPlaintextApi = true }: Pick<HostConfig, 'allowPlaintextApi'>,
): readonly ApiPlace[] {
  const plain = { address: allowPlaintextApi || isLoopback(address) ? address : LOOPBACK, port: api, isTls: false };
  return apiTls === undefined ? [plain] : [plain, { address, port: apiTls, isTls: true }];
}

export function isLoopback(address: string): boolean {
  return address === 'localhost' || address === '::1' || (isIP(address) === 4 && address.startsWith('127.'));
}

export interface AdminApi {
  /** To whoever connects from now on. */
  showCertificate(certificate: Identity): void;
  /** Those that may be open at further addresses. */
  readonly ports: readonly ListeningPort[];
  /** All further addresses by which people call it. */
  isAlsoAt(addresses: readonly string[]): void;
  /** The public name may have come or gone. */
  followSettings(): Promise<void>;
  close(): Promise<void>;
}

/** A port that is in use is tried again and again: mail clients and the other port do not wait for it. */
export async function startAdminApi(
  options: Pick<
    AdminApiOptions,
    | 'execute'
    | 'administrators'
    | 'picture'
    | 'live'
    | 'history'
    | 'console'
    | 'tokenSha256'
    | 'logger'
    | 'site'
    | 'certificateFor'
  > & {
    readonly config: HostConfig;
    readonly clients: ClientPorts;
    readonly certificate: Identity;
    readonly clock: Clock;
    /** Is given each server before it listens. */
    readonly prepare?: ApiPortOptions['prepare'];
  },
): Promise<AdminApi> {
  const { config, clients, clock, certificate: first, prepare, ...common } = options;
  const { logger, site } = common;
  let certificate = first;
  let isCertified = namesIn(first.certificate);
  let further: readonly string[] = [];
  const ports = apiPlaces(clients, config).map((place) => {
    const { address, port, isTls } = place;
    if (!isTls && !isLoopback(address)) {
      logger.warn(
        { address, port },
        'the HTTP interface is open without TLS: whoever listens in has its token. Set clients.apiTls, then allowPlaintextApi: false in holdfast.yaml',
      );
    }
    const own = new Set(['localhost', address, config.host.toLowerCase()]);
    const isOurs = (name: string): boolean => own.has(name) || further.includes(name) || isCertified(name);
    const open = () => createAdminApi({ ...common, port, isOurs, ...(isTls ? { certificate } : {}) });
    return new ApiPort({ place, open, prepare, clock, logger });
  });
  if (site !== undefined && ports[0]?.place.address !== clients.address) {
    const place = { address: clients.address, port: clients.api, isTls: false };
    const isWanted = (): boolean => site.settings().fqdn !== '';
    ports.push(new ApiPort({ place, open: () => createPublicApi({ site, logger }), isWanted, prepare, clock, logger }));
  }
  const followSettings = async (): Promise<void> => void (await Promise.all(ports.map((each) => each.follow())));
  await followSettings();
  return {
    followSettings,
    showCertificate: (renewed) => {
      certificate = renewed;
      isCertified = namesIn(renewed.certificate);
      for (const each of ports) each.showCertificate(renewed);
    },
    ports: ports.filter(({ place }) => place.address === clients.address).map((each) => each.port),
    isAlsoAt: (addresses) => {
      further = addresses;
    },
    close: async () => void (await Promise.all(ports.map((each) => each.close()))),
  };
}

interface ApiPortOptions {
  readonly place: ApiPlace;
  readonly open: () => ReturnType<typeof createAdminApi>;
  /** Absent: always. */
  readonly isWanted?: () => boolean;
  readonly prepare: ((server: Server) => void) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

class ApiPort {
  readonly #options: ApiPortOptions;
  #app: ReturnType<typeof createAdminApi> | undefined;
  #cancel: Cancel | undefined;
  #isClosed = false;

  constructor(options: ApiPortOptions) {
    this.#options = options;
  }

  get place(): ApiPlace {
    return this.#options.place;
  }

  get port(): ListeningPort {
    return { port: this.place.port, server: () => this.#app?.server };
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
    const { place, open, prepare, logger } = this.#options;
    const { address, port } = place;
    const app = open();
    this.#app = app;
    prepare?.(app.server);
    try {
      await app.listen({ host: address, port });
    } catch (error) {
      await app.close();
      logger.error(
        { address, port, reason: messageOf(error) },
        'cannot listen for the HTTP interface: stop what uses the port, or change it. It is tried again',
      );
      if (this.#app === app) this.#app = undefined;
    }
  }

  showCertificate(certificate: Identity): void {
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
    await app?.close();
  }
}

/**
 * What the certificate says that this server is called: so an administrator's own
 * names count without being listed twice.
 */
function namesIn(certificate: string): (name: string) => boolean {
  const parsed = new X509Certificate(certificate);
  return (name) => (isIP(name) === 0 ? parsed.checkHost(name) : parsed.checkIP(name)) !== undefined;
}
