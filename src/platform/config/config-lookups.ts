/** Looks up hosts and networks in a configuration. Separate from the parser, which a copy's process need not load. */
import { Problem } from '../../base/problem.ts';
import { type ClusterNetwork, type NetworkHost, onlyNetwork } from '../../cluster/networks/cluster-network.ts';
import type { HostConfig, HostEntry } from './config.ts';

export function networksOf(config: HostConfig): readonly ClusterNetwork[] {
  return config.networks ?? [onlyNetwork(Object.fromEntries(config.hosts.map(({ name, address }) => [name, address])))];
}

export function networkHosts(config: HostConfig): readonly NetworkHost[] {
  return config.hosts.map(({ name, roles }) => ({ name, isNode: roles.includes('mailbox') }));
}

export function hostEntry(config: HostConfig, hostName: string): HostEntry {
  const entry = config.hosts.find((host) => host.name === hostName);
  if (entry === undefined)
    throw new Problem('HostUnknown', `Cannot find host ${hostName}: it is not in the configuration`);
  return entry;
}
