/**
 * Changes of a running cluster's networks, as functions of their list: a network's role and priority, and replication
 * host names (further addresses of a node for traffic between nodes). Each host applies a change to its own list.
 * Changes are idempotent, so a command may be repeated.
 */

import { isSameSubnet, parseIpAddress } from '../../base/wire/ip-address.ts';
import type { ClusterNetwork, HeartbeatSettings, NetworkRole } from './cluster-network.ts';

export type NetworkChange =
  | {
      readonly what: 'set';
      readonly network: string;
      readonly role?: NetworkRole | undefined;
      readonly priority?: number | undefined;
      readonly heartbeat?: HeartbeatSettings | undefined;
    }
  | {
      readonly what: 'enable-name';
      readonly host: string;
      readonly hostName: string;
      readonly address: string;
      /** The network to create if there is none of this name. */
      readonly network: Pick<ClusterNetwork, 'name' | 'priority' | 'prefixLength' | 'heartbeat'>;
    }
  | { readonly what: 'disable-name'; readonly hostName: string };

export function changeNetworks(networks: readonly ClusterNetwork[], change: NetworkChange): readonly ClusterNetwork[] {
  if (change.what === 'set') return withSettings(networks, change);
  return change.what === 'enable-name' ? withName(networks, change) : withoutName(networks, change.hostName);
}

/** If another network has the requested priority, the two swap priorities. */
function withSettings(
  networks: readonly ClusterNetwork[],
  { network: name, role, priority, heartbeat }: Extract<NetworkChange, { what: 'set' }>,
): readonly ClusterNetwork[] {
  const before = networks.find((each) => each.name === name);
  if (before === undefined) return networks;
  const next = {
    ...before,
    role: role ?? before.role,
    priority: priority ?? before.priority,
    heartbeat: heartbeat ?? before.heartbeat,
  };
  return networks.map((each) => {
    if (each === before) return next;
    return each.priority === next.priority ? { ...each, priority: before.priority } : each;
  });
}

function withName(
  networks: readonly ClusterNetwork[],
  { host, hostName, address, network }: Extract<NetworkChange, { what: 'enable-name' }>,
): readonly ClusterNetwork[] {
  const known = networks.find(({ name }) => name === network.name);
  const changed: ClusterNetwork = {
    ...(known ?? { ...network, role: 'private' }),
    addresses: { ...known?.addresses, [host]: address },
    hostNames: { ...known?.hostNames, [host]: hostName },
  };
  return known === undefined ? [...networks, changed] : networks.map((each) => (each === known ? changed : each));
}

/** Removes the host name with its address. A network that has no address left is removed too. */
function withoutName(networks: readonly ClusterNetwork[], hostName: string): readonly ClusterNetwork[] {
  return networks.flatMap((network) => {
    const host = hostCalled(network, hostName);
    if (host === undefined) return [network];
    const { hostNames: _all, ...others } = network;
    const hostNames = without(network.hostNames ?? {}, host);
    const addresses = without(network.addresses, host);
    if (Object.keys(addresses).length === 0) return [];
    return [{ ...others, addresses, ...(Object.keys(hostNames).length === 0 ? {} : { hostNames }) }];
  });
}

/** The host that has this replication host name on the network. */
export function hostCalled(network: ClusterNetwork, hostName: string): string | undefined {
  const wanted = hostName.toLowerCase();
  return Object.entries(network.hostNames ?? {}).find(([, called]) => called.toLowerCase() === wanted)?.[0];
}

export function networkOfSubnet(networks: readonly ClusterNetwork[], address: string): ClusterNetwork | undefined {
  const parsed = parseIpAddress(address);
  if (parsed === undefined) return undefined;
  return networks.find(({ addresses, prefixLength }) =>
    Object.values(addresses).some((text) => {
      const other = parseIpAddress(text);
      return other !== undefined && isSameSubnet(parsed, other, prefixLength);
    }),
  );
}

/** Undefined if all priorities are taken. */
export function freePriority(networks: readonly ClusterNetwork[], highest: number): number | undefined {
  for (let priority = 1; priority <= highest; priority += 1) {
    if (networks.every((network) => network.priority !== priority)) return priority;
  }
  return undefined;
}

function without<T>(record: Readonly<Record<string, T>>, key: string): Record<string, T> {
  const { [key]: _gone, ...rest } = record;
  return rest;
}
