/** Resolves the names of endpoints and copies to addresses, using the configuration. */
import { createHash } from 'node:crypto';
import type { EndpointName } from '../../../base/wire/network.ts';
import { copyName, hostOf, placeOf } from '../../../cluster/copy-name.ts';
import { addressOn, type ClusterNetwork, networksBetween } from '../../../cluster/networks/cluster-network.ts';
import type { HostConfig, HostEntry } from '../../config/config.ts';
import { networkHosts, networksOf } from '../../config/config-lookups.ts';

/** One route to an endpoint. */
export interface Place {
  readonly address: string;
  readonly port: number;
  /** The cluster network that the address belongs to. */
  readonly network: string;
  /** Set if another process owns the port, and hands over the connections that ask for this name (client-hello.ts). */
  readonly serverName?: string;
}

type Port = Pick<Place, 'port' | 'serverName'>;

/** In `copyPorts`: the copy is reached through its host's cluster port. */
export const NO_OWN_PORT = 0;

/** RFC 6761 6.4: no caller uses such a name for the service itself. */
const SERVER_NAME_END = '.holdfast.invalid';

/** A hash, because names of storage groups may have any characters and length, but TLS server names may not. */
export function serverNameOf(endpoint: EndpointName): string {
  return `${createHash('sha256').update(endpoint).digest('hex').slice(0, 32)}${SERVER_NAME_END}`;
}

export function namesEndpoint(serverName: string): boolean {
  return serverName.endsWith(SERVER_NAME_END);
}

/** Whether the heartbeats show that the route to a host over a network is down. */
export type IsDown = (host: string, network: ClusterNetwork) => boolean;

const nothingIsDown: IsDown = () => false;

/** A host's first copy has its port under the storage group's name, a further one under `STORAGE GROUP:PLACE`. */
export function copyPortName(storageGroup: string, copy: string): string {
  return copyName(storageGroup, placeOf(copy));
}

/**
 * The port on which a hub accepts shadow copies from other hubs is one below the cluster port. It is derived, so that
 * clusters that were formed before this port existed have it too.
 */
const QUEUE_PORT_OFFSET = -1;

/** The hosts with the hub role, except this one. */
export function otherHubs({ host, hosts }: Pick<HostConfig, 'host' | 'hosts'>): readonly string[] {
  return hosts.filter(({ name, roles }) => name !== host && roles.includes('hub')).map(({ name }) => name);
}

/** This hub's position among all hubs, by name, so that each of them computes the same order. */
export function hubRank(config: Pick<HostConfig, 'host' | 'hosts'>): {
  readonly index: number;
  readonly count: number;
} {
  const others = otherHubs(config);
  return { index: others.filter((name) => name < config.host).length, count: others.length + 1 };
}

/** Every copy of the storage group that is listed in `copyPorts`. */
export function copiesIn({ hosts }: Pick<HostConfig, 'hosts'>, storageGroup: string): readonly string[] {
  return hosts.flatMap(({ name, copyPorts }) =>
    Object.keys(copyPorts)
      .filter((port) => hostOf(port) === storageGroup)
      .map((port) => copyName(name, placeOf(port))),
  );
}

/**
 * The routes to an endpoint, best first. Empty if it is not in the configuration. `HOST/cluster` is a host's cluster
 * service, `HOST/queue` its hub, `HOST/access` its first access process, `HOST/keeper` its keeper, and
 * `COPY/copy/STORAGE GROUP` the process of a copy. For an endpoint of this host, these are the addresses on which it
 * listens.
 */
export function locateEndpoint(
  config: HostConfig,
  endpoint: EndpointName,
  isDown: IsDown = nothingIsDown,
): readonly Place[] {
  const slash = endpoint.indexOf('/');
  const copy = endpoint.slice(0, slash);
  const host = config.hosts.find((entry) => entry.name === hostOf(copy));
  const port = host && portOf(host, copy, endpoint.slice(slash + 1));
  if (host === undefined || port === undefined) return [];
  const at = port === NO_OWN_PORT ? { port: host.clusterPort, serverName: serverNameOf(endpoint) } : { port };
  return host.name === config.host ? ownPlaces(config, host, at) : placesAt(config, host, at, isDown);
}

function portOf(host: HostEntry, copy: string, service: string): number | undefined {
  if (service === 'cluster') return host.clusterPort;
  if (service === 'queue') return host.roles.includes('hub') ? host.clusterPort + QUEUE_PORT_OFFSET : undefined;
  if (service === 'access') return host.roles.includes('access') ? NO_OWN_PORT : undefined;
  if (service === 'keeper') return host.roles.includes('witness') ? NO_OWN_PORT : undefined;
  if (!service.startsWith('copy/')) return undefined;
  const name = copyPortName(service.slice('copy/'.length), copy);
  return Object.hasOwn(host.copyPorts, name) ? host.copyPorts[name] : undefined;
}

function placesAt(config: HostConfig, host: HostEntry, at: Port, isDown: IsDown): readonly Place[] {
  const hosts = networkHosts(config);
  const from = hosts.find(({ name }) => name === config.host);
  const to = hosts.find(({ name }) => name === host.name);
  if (from === undefined || to === undefined) return [];
  return networksBetween(networksOf(config), from, to, (network) => isDown(host.name, network)).flatMap((network) => {
    const address = addressOn(network, host.name);
    return address === undefined ? [] : [{ address, ...at, network: network.name }];
  });
}

/** Every address of this host, and the one that administrators know it by, if that is on no network. */
function ownPlaces(config: HostConfig, host: HostEntry, at: Port): readonly Place[] {
  const places = networksOf(config).flatMap((network) => {
    const address = addressOn(network, host.name);
    return address === undefined ? [] : [{ address, ...at, network: network.name }];
  });
  const isListed = places.some(({ address }) => address === host.address);
  return isListed ? places : [...places, { address: host.address, ...at, network: '' }];
}

/** The ports on which this host's processes listen, apart from its service. */
export function portsOf(config: HostConfig): readonly number[] {
  const own = config.hosts.filter(({ name }) => name === config.host);
  const queue = own.flatMap(({ roles, clusterPort }) => (roles.includes('hub') ? clusterPort + QUEUE_PORT_OFFSET : []));
  const clients = Object.values(config.clients ?? {}).filter((port) => typeof port === 'number');
  return [...clients, ...queue, ...own.flatMap(ownCopyPorts)];
}

/** The ports of the host's copies that listen on a port of their own. */
export function ownCopyPorts({ copyPorts }: HostEntry): readonly number[] {
  return Object.values(copyPorts).filter((port) => port !== NO_OWN_PORT);
}
