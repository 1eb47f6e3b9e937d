/**
 * Opens the HTTP ports. The API uses TLS at the client address, with the certificate that mail clients see. Plain HTTP
 * is served on loopback, and elsewhere only if the configuration allows it. If the cluster has a public name, the plain
 * port is also open at the client address, for the public routes only. The self-service page has its own TLS port.
 * With `usesPort443` it also takes the API's, and the API moves to a port that need not be open to the internet.
 */

import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { FastifyInstance } from 'fastify';
import type { Clock } from '../../base/clock.ts';
import { Counts } from '../../base/shared/counts.ts';
import type { Identity } from '../../platform/certificates/identity.ts';
import type { ClientPorts, HostConfig } from '../../platform/config/config.ts';
import type { ListeningPort } from '../../platform/network/extra-listeners.ts';
import {
  consolePortOf,
  protocolLabels,
  separateConsolePort,
  switchedPortsOf,
} from '../../settings/switched-protocols.ts';
import { ConnectionBounds } from './connection-bounds.ts';
import type { AdminApiOptions } from './http.ts';
import { HttpPort, type HttpPortOptions } from './http-port.ts';
import type { BoundedServer, TlsOptions } from './http-server.ts';
import { selfServiceLimits } from './self-service/limits.ts';
import type { SelfServiceOptions } from './self-service/self-service-app.ts';

const LOOPBACK = '127.0.0.1';

export interface ApiEndpoint {
  readonly address: string;
  readonly port: number;
  readonly isTls: boolean;
}

export function apiEndpoints(
  { address, api, apiTls }: ClientPorts,
  { allowPlaintextApi = false }: Pick<HostConfig, 'allowPlaintextApi'>,
): readonly ApiEndpoint[] {
  const plain = { address: allowPlaintextApi || isLoopback(address) ? address : LOOPBACK, port: api, isTls: false };
  return apiTls === undefined ? [plain] : [plain, { address, port: apiTls, isTls: true }];
}

export function isLoopback(address: string): boolean {
  return address === 'localhost' || address === '::1' || (isIP(address) === 4 && address.startsWith('127.'));
}

export interface AdminApi {
  /** Presents this certificate on new connections. */
  showCertificate(certificate: Identity): void;
  /** The ports that may also be opened at further addresses. */
  readonly ports: readonly ListeningPort[];
  /** Replaces the further addresses that are accepted in the Host header. */
  isAlsoAt(addresses: readonly string[]): void;
  /** Reports the ports that the self-service settings ask for, and that are not open. */
  faults(): readonly string[];
  /** Opens or closes ports after the public name or the self-service setting has changed. */
  followSettings(): Promise<void>;
  close(): Promise<void>;
}

export type Administration = Pick<
  AdminApiOptions,
  'execute' | 'catalog' | 'administrators' | 'picture' | 'live' | 'history' | 'console' | 'tokenSha256'
>;

type StartOptions = Pick<AdminApiOptions, 'logger' | 'site' | 'certificateFor'> & {
  /** Absent in all but the first access process of a host. The others open only the users' ports. */
  readonly administration: Administration | undefined;
  /** For the connections of the users' port. */
  readonly counts?: Counts;
  readonly config: HostConfig;
  readonly clients: ClientPorts;
  readonly certificate: Identity;
  readonly clock: Clock;
  /** Called with each server before it listens. */
  readonly prepare?: HttpPortOptions['prepare'];
  /** Replaces `prepare` for the users' port. */
  readonly prepareForUsers?: HttpPortOptions['prepare'];
  readonly listen?: HttpPortOptions['listen'];
  /** Called when the self-service port was opened or closed. */
  readonly onChange?: () => void;
  readonly selfService?: SelfServiceOptions;
};

/** What the ports of one process have in common. */
interface PortParts extends StartOptions {
  readonly tls: () => TlsOptions;
  readonly isOursAt: (address: string) => (name: string) => boolean;
  /** The console's port over TLS, by the present settings. */
  readonly consolePort: () => number | undefined;
  readonly open: (own: Pick<HttpPortOptions, 'place' | 'loadApp'> & Partial<HttpPortOptions>) => HttpPort;
}

/** A port that is in use is retried in the background, so that mail clients and the other ports do not wait. */
export async function startAdminApi(options: StartOptions): Promise<AdminApi> {
  const { config, clients, clock, prepare, listen, onChange, selfService, logger, certificateFor } = options;
  let { certificate } = options;
  let isCertified = namesIn(certificate.certificate);
  let further: readonly string[] = [];
  const parts: PortParts = {
    ...options,
    tls: () => ({ certificate, ...(certificateFor && { certificateFor }) }),
    isOursAt: (address) => (name) =>
      ['localhost', address, config.host.toLowerCase(), ...further].includes(name) || isCertified(name),
    consolePort: () => consolePortOf(clients, { ...(selfService && { selfService: selfService.settings() }) }),
    open: (own) => {
      const rivals = () => ports.filter((other) => other !== port && isDeepStrictEqual(other.place, own.place));
      const port: HttpPort = new HttpPort({ prepare, listen, onChange, clock, logger, rivals, ...own });
      return port;
    },
  };
  const users = selfService && usersPorts(parts, selfService);
  const administration = administrationPorts(parts);
  const ports: readonly HttpPort[] = [...administration, ...publicPorts(parts), ...(users?.ports ?? [])];
  const moved = administration.filter(({ place }) => ![clients.api, clients.apiTls].includes(place.port));
  const followSettings = async (): Promise<void> => void (await Promise.all(ports.map((each) => each.follow())));
  await followSettings();
  return {
    followSettings,
    faults: () => [...(users?.ports ?? []), ...moved].flatMap((port) => faultOf(port, parts)),
    showCertificate: (renewed) => {
      certificate = renewed;
      isCertified = namesIn(renewed.certificate);
      for (const each of ports) each.showCertificate(renewed);
    },
    ports: ports.filter(({ place }) => place.address === clients.address).map((each) => each.port),
    isAlsoAt: (addresses) => {
      further = addresses;
    },
    close: async () => {
      await Promise.all(ports.map((each) => each.close()));
      await users?.close();
    },
  };
}

function administrationPorts(parts: PortParts): readonly HttpPort[] {
  const { administration, clients, config, site, logger, tls } = parts;
  if (administration === undefined) return [];
  return apiEndpoints(clients, config).flatMap(({ address, port: usual, isTls }) => {
    if (!isTls && !isLoopback(address)) {
      logger.warn(
        { address, port: usual },
        'the HTTP interface is open without TLS: an eavesdropper can read the token. Set clients.apiTls, then allowPlaintextApi: false in holdfast.yaml',
      );
    }
    const common = { ...administration, logger, isOurs: parts.isOursAt(address), ...(site && { site }) };
    const numbers = new Set([usual, isTls ? (separateConsolePort(clients) ?? usual) : usual]);
    return [...numbers].map((port) =>
      parts.open({
        place: { address, port },
        ...(isTls && { tls, isWanted: () => parts.consolePort() === port }),
        loadApp: async (shared) =>
          (await import('./http.ts')).createAdminApi({ ...common, port, shared, ...(isTls && tls()) }),
      }),
    );
  });
}

/** Port 80 beyond loopback, and port 443 while it has neither the console nor the users' page. */
function publicPorts(parts: PortParts): readonly HttpPort[] {
  const { administration, clients, config, site, selfService, logger, tls, open } = parts;
  if (administration === undefined || site === undefined) return [];
  const { address, api, apiTls } = clients;
  const loadApp = async (shared: BoundedServer) =>
    (await import('./http.ts')).createPublicApi({ site, logger, shared });
  const ports: HttpPort[] = [];
  if (apiEndpoints(clients, config)[0]?.address !== address)
    ports.push(open({ place: { address, port: api }, loadApp, isWanted: () => site.settings().fqdn !== '' }));
  const isVacant = (): boolean => parts.consolePort() !== apiTls && !selfService?.settings().isEnabled;
  if (apiTls !== undefined) ports.push(open({ place: { address, port: apiTls }, tls, loadApp, isWanted: isVacant }));
  return ports;
}

/** Both ports serve one app, so that its limits and caches exist once. */
function usersPorts(parts: PortParts, selfService: SelfServiceOptions) {
  const { clients, tls, counts = new Counts(), prepareForUsers: prepare } = parts;
  const { address, apiTls } = clients;
  const own = { port: switchedPortsOf(clients).selfService, otherPort: apiTls, isOurs: parts.isOursAt(address) };
  const { connections } = selfServiceLimits;
  const commonBounds = new ConnectionBounds(connections, counts);
  let app: FastifyInstance | undefined;
  const loadApp = async (shared: BoundedServer): Promise<FastifyInstance> => {
    const { createSelfService } = await import('./self-service/self-service-app.ts');
    app ??= createSelfService(selfService, { ...own, shared });
    return app;
  };
  const open = (port: number, isFree: () => boolean): HttpPort => {
    const isWanted = (): boolean => selfService.settings().isEnabled && isFree();
    return parts.open({ place: { address, port }, tls, connections, counts, commonBounds, loadApp, isWanted, prepare });
  };
  const numbers = new Set([own.port, apiTls ?? own.port]);
  return {
    ports: [...numbers].map((port) => open(port, () => parts.consolePort() !== port)),
    close: async () => await app?.close(),
  };
}

function faultOf({ place: { address, port }, fault }: HttpPort, { clients, consolePort }: PortParts): string[] {
  if (fault === undefined) return [];
  const [what, next] =
    port === consolePort()
      ? ["'s separate console", 'set clients.console in holdfast.yaml']
      : ['', `run Set-SelfServiceSettings -${port === clients.apiTls ? 'UsePort443' : 'Enabled'}:false`];
  return [`${protocolLabels.selfService}${what} at ${address}:${port}: ${fault}. Free it, or ${next}`];
}

/** Accepts the certificate's names, so that an administrator does not have to configure them a second time. */
function namesIn(certificate: string): (name: string) => boolean {
  const parsed = new X509Certificate(certificate);
  return (name) => (isIP(name) === 0 ? parsed.checkHost(name) : parsed.checkIP(name)) !== undefined;
}
