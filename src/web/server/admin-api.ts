/**
 * Opens the HTTP ports. The API uses TLS at the client address, with the certificate that mail clients see. Plain HTTP
 * is served on loopback, and elsewhere only if the configuration allows it. If the cluster has a public name, the plain
 * port is also open at the client address, for the public routes only. The self-service page has its own TLS port.
 */

import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import type { Counts } from '../../base/shared/counts.ts';
import type { Identity } from '../../platform/certificates/identity.ts';
import type { ClientPorts, HostConfig } from '../../platform/config/config.ts';
import type { ListeningPort } from '../../platform/network/extra-listeners.ts';
import { protocolLabels, switchedPortsOf } from '../../settings/switched-protocols.ts';
import type { AdminApiOptions } from './http.ts';
import { HttpPort, type HttpPortOptions } from './http-port.ts';
import type { BoundedServer } from './http-server.ts';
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
  /** Reports the self-service port if it should be open and is not. */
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
  /** Absent in all but the first access process of a host. The others open only the users' port. */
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

/** A port that is in use is retried in the background, so that mail clients and the other ports do not wait. */
export async function startAdminApi(options: StartOptions): Promise<AdminApi> {
  const { config, clients, clock, certificate: first, prepare, listen, onChange, selfService } = options;
  const { administration, logger, site, certificateFor } = options;
  const common = administration && { ...administration, logger, ...(site && { site }) };
  let certificate = first;
  let isCertified = namesIn(first.certificate);
  const tls = () => ({ certificate, ...(certificateFor && { certificateFor }) });
  let further: readonly string[] = [];
  const isOursAt = (address: string) => (name: string) =>
    ['localhost', address, config.host.toLowerCase(), ...further].includes(name) || isCertified(name);
  const ports = apiEndpoints(clients, config).flatMap((place) => {
    if (common === undefined) return [];
    const { address, port, isTls } = place;
    if (!isTls && !isLoopback(address)) {
      logger.warn(
        { address, port },
        'the HTTP interface is open without TLS: an eavesdropper can read the token. Set clients.apiTls, then allowPlaintextApi: false in holdfast.yaml',
      );
    }
    const isOurs = isOursAt(address);
    const loadApp = async (shared: BoundedServer) =>
      (await import('./http.ts')).createAdminApi({ ...common, port, isOurs, shared, ...(isTls && tls()) });
    return new HttpPort({ place, tls: isTls ? tls : undefined, loadApp, prepare, listen, clock, logger });
  });
  if (common !== undefined && site !== undefined && ports[0]?.place.address !== clients.address) {
    const place = { address: clients.address, port: clients.api, isTls: false };
    const isWanted = (): boolean => site.settings().fqdn !== '';
    const loadApp = async (shared: BoundedServer) =>
      (await import('./http.ts')).createPublicApi({ site, logger, shared });
    ports.push(new HttpPort({ place, loadApp, isWanted, prepare, listen, clock, logger }));
  }
  const pagePlace = { address: clients.address, port: switchedPortsOf(clients).selfService };
  const page =
    selfService &&
    new HttpPort({
      place: pagePlace,
      tls,
      connections: selfServiceLimits.connections,
      counts: options.counts,
      loadApp: async (shared) => {
        const { createSelfService } = await import('./self-service/self-service-app.ts');
        return createSelfService(selfService, { ...pagePlace, shared, isOurs: isOursAt(clients.address) });
      },
      isWanted: () => selfService.settings().isEnabled,
      prepare: options.prepareForUsers,
      listen,
      onChange,
      clock,
      logger,
    });
  if (page !== undefined) ports.push(page);
  const followSettings = async (): Promise<void> => void (await Promise.all(ports.map((each) => each.follow())));
  await followSettings();
  return {
    followSettings,
    faults: () => (page === undefined ? [] : selfServiceProblems(page)),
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

function selfServiceProblems({ place: { address, port }, fault }: HttpPort): readonly string[] {
  const next = 'Free it, or run Set-SelfServiceSettings -Enabled:false';
  return fault === undefined ? [] : [`${protocolLabels.selfService} at ${address}:${port}: ${fault}. ${next}`];
}

/** Accepts the certificate's names, so that an administrator does not have to configure them a second time. */
function namesIn(certificate: string): (name: string) => boolean {
  const parsed = new X509Certificate(certificate);
  return (name) => (isIP(name) === 0 ? parsed.checkHost(name) : parsed.checkIP(name)) !== undefined;
}
