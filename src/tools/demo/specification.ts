/**
 * The demo's cluster: two or more mailbox nodes and a hub, each with its own address and a front end. The witness is a
 * directory, nominally the hub's, or a dedicated host; with an odd number of nodes it is held in reserve. The nodes
 * also have an address on a private network, so that either network may fail.
 */
import { defaultHeartbeat } from '../../cluster/networks/cluster-network.ts';
import type { ClusterSpecification } from '../../service/formation/cluster-specification.ts';
import { demoEtcdSettings, etcdPortFrom } from './demo-etcd.ts';

export const MAIL_DOMAIN = 'example.test';
export const PASSWORD = 'demo';
export const SERVER_NAME = 'mbx01';
export const STORAGE_GROUP = 'First Storage Group';
export const DEFAULT_NODES = 2;
/** The limit with the register in etcd. More nodes would need more memory than most machines have. */
export const MAX_NODES = 16;

/** The server's floating address, held by the node that serves clients. */
export const SERVER_ADDRESS = '127.0.0.10';

export const HUB_NAME = 'hub1';
const HUB = { name: HUB_NAME, address: '127.0.0.1' } as const;
const WITNESS_HOST = { name: 'witness1', roles: ['witness'], address: '127.0.0.4' } as const;

export interface DemoShape {
  readonly mode: ClusterSpecification['mode'];
  readonly witness?: ClusterSpecification['witness'] | undefined;
  readonly nodes?: number | undefined;
  readonly storageGroups?: number | undefined;
  readonly copies?: number | undefined;
  /** The last node has standby copies. */
  readonly hasStandby?: boolean;
  /** The nodes have front ends too, not only the hub. */
  readonly hasNodeFrontEnds?: boolean;
}

const STANDBY_LAG = { replayLagMs: 120_000, truncationLagMs: 0 };

export function demoSpecification(basePort: number, shape: DemoShape): ClusterSpecification {
  const { mode, witness = 'share', storageGroups = 1, copies } = shape;
  const nodes = Array.from({ length: shape.nodes ?? DEFAULT_NODES }, (_, index) => demoNode(index + 1));
  const nodeRoles = shape.hasNodeFrontEnds === true ? (['mailbox', 'hub', 'access'] as const) : (['mailbox'] as const);
  const others = [HUB, ...(witness === 'process' ? [WITNESS_HOST] : [])];
  return {
    clusterName: 'demo',
    server: SERVER_NAME,
    storageGroups: Array.from({ length: storageGroups }, (_, index) => storageGroupName(index + 1)),
    ...(copies !== undefined && { copies }),
    mode,
    basePort,
    acceptedDomains: [MAIL_DOMAIN],
    postmaster: userAddress(1),
    ...(shape.hasNodeFrontEnds === true ? { addresses: [SERVER_ADDRESS] } : {}),
    allowPlaintextLogin: true,
    allowsShortPasswords: true,
    pop3: true,
    witness,
    ...(witness === 'etcd' && { etcd: demoEtcdSettings(etcdPortFrom(basePort)) }),
    hosts: [
      ...nodes.map(({ name, address }, index) => ({
        name,
        roles: nodeRoles,
        address,
        ...(shape.hasStandby === true && index === nodes.length - 1 ? { standby: STANDBY_LAG } : {}),
      })),
      { ...HUB, roles: witness === 'process' ? ['hub', 'access'] : ['hub', 'access', 'witness'] },
      ...(witness === 'process' ? [WITNESS_HOST] : []),
    ],
    networks: [
      network(
        'Private',
        nodes.map(({ name, privateAddress }) => [name, privateAddress]),
      ),
      network(
        'Public',
        [...nodes, ...others].map(({ name, address }) => [name, address]),
      ),
    ],
  };
}

/**
 * The same cluster for a machine whose only loopback address is 127.0.0.1, as on macOS. The hosts differ by their
 * ports, so there is one network, no floating address, and only the hub serves clients.
 */
export function onOneAddress(specification: ClusterSpecification): ClusterSpecification {
  const { addresses: _addresses, networks: _networks, ...others } = specification;
  const hosts = specification.hosts.map((host) => {
    if (host.name === HUB_NAME) return host;
    const roles = host.roles.filter((role) => role !== 'hub' && role !== 'access');
    return { ...host, roles, address: HUB.address, portsBelow: portsBelowHub(host.address) };
  });
  return { ...others, hosts };
}

/** For the host that would otherwise have `address`. The port just below the hub's belongs to its queue. */
export function portsBelowHub(address: string): number {
  return Number(address.split('.').at(-1));
}

/** `number` starts at 1. */
export function storageGroupName(number: number): string {
  return number === 1 ? STORAGE_GROUP : `Storage Group ${number}`;
}

export interface DemoNode {
  readonly name: string;
  readonly address: string;
  readonly privateAddress: string;
}

/** `number` starts at 1. 127.0.0.4 is the witness's, and 127.0.0.10 the server's. */
export function demoNode(number: number): DemoNode {
  const last = number + (number < 3 ? 1 : number < 8 ? 2 : 3);
  return { name: `mbx01-node${number}`, address: `127.0.0.${last}`, privateAddress: `127.0.1.${last}` };
}

/** The node with this name. Undefined if the name does not follow the demo's pattern. */
export function demoNodeCalled(name: string): DemoNode | undefined {
  const number = Number(/^mbx01-node([1-9]\d?)$/.exec(name)?.[1]);
  return number <= MAX_NODES ? demoNode(number) : undefined;
}

function network(
  name: 'Private' | 'Public',
  addresses: readonly (readonly [string, string])[],
): NonNullable<ClusterSpecification['networks']>[number] {
  const kind =
    name === 'Private' ? ({ role: 'private', priority: 1 } as const) : ({ role: 'mixed', priority: 2 } as const);
  return { name, ...kind, prefixLength: 24, heartbeat: defaultHeartbeat, addresses: Object.fromEntries(addresses) };
}

export function userAddress(number: number): string {
  return `user${number}@${MAIL_DOMAIN}`;
}
