/**
 * The register describes what all hosts share: accepted domains, storage groups with their ports, and network
 * settings. A host's file caches this for its start, and supplies what the register does not have yet.
 */

import type { DomainLimits } from '../../../settings/domain-limits.ts';
import { hostOf } from '../../copy-name.ts';
import { MAX_ACCEPTED_DOMAINS_BYTES } from '../../limits.ts';
import type { ClusterNetwork } from '../../networks/cluster-network.ts';
import type { NetworkChange } from '../../networks/network-changes.ts';
import { member, type RegisterDocument } from '../register-document.ts';

type Changed = RegisterDocument | undefined;
type Ports = Readonly<Record<string, number>>;

export function domainsFit(domains: readonly string[]): boolean {
  return Buffer.byteLength(JSON.stringify(domains)) <= MAX_ACCEPTED_DOMAINS_BYTES;
}

export function setDomains(document: RegisterDocument, acceptedDomains: readonly string[]): Changed {
  if (JSON.stringify(acceptedDomains) === JSON.stringify(document.acceptedDomains)) return undefined;
  return { ...document, version: document.version + 1, acceptedDomains };
}

/** `domain` must be canonical. `limits` replaces all its limits. */
export function setDomainLimits(document: RegisterDocument, domain: string, limits: DomainLimits): Changed {
  const { [domain]: before = {}, ...others } = document.domainLimits ?? {};
  if (JSON.stringify(before) === JSON.stringify(limits)) return undefined;
  const domainLimits = Object.keys(limits).length === 0 ? others : { ...others, [domain]: limits };
  return { ...document, version: document.version + 1, domainLimits };
}

/** `ports`: by host. Those of other hosts stay. */
export function setPorts(document: RegisterDocument, storageGroup: string, ports: Ports): Changed {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined) return undefined;
  const storageGroups = {
    ...document.storageGroups,
    [storageGroup]: { ...group, ports: { ...group.ports, ...ports } },
  };
  return { ...document, version: document.version + 1, storageGroups };
}

/**
 * Call it before creating a storage group: the hosts' places may still have the ports of an earlier one of that name.
 */
export function forgetPorts(document: RegisterDocument, storageGroup: string): Changed {
  if (document.places === undefined || Object.hasOwn(document.storageGroups, storageGroup)) return undefined;
  const places = Object.entries(document.places).map(([host, place]) => {
    const others = Object.entries(place.copyPorts).filter(([name]) => hostOf(name) !== storageGroup);
    return [host, { ...place, copyPorts: Object.fromEntries(others) }];
  });
  return { ...document, version: document.version + 1, places: Object.fromEntries(places) };
}

/**
 * The ports of `host`, by storage group. A port in its place is newer and wins: the host has moved, or was added again.
 */
export function portsOf({ storageGroups, places = {} }: RegisterDocument, host: string): Ports {
  const placed = member(places, host)?.copyPorts ?? {};
  return Object.fromEntries(
    Object.entries(storageGroups).flatMap(([name, { ports = {} }]) => {
      const port = member(ports, host);
      return port === undefined ? [] : [[name, member(placed, name) ?? port]];
    }),
  );
}

export function setNetworks(document: RegisterDocument, all: readonly ClusterNetwork[]): Changed {
  const networks = all.map(({ name, role, priority, heartbeat }) => ({ name, role, priority, heartbeat }));
  if (JSON.stringify(networks) === JSON.stringify(document.networks)) return undefined;
  return { ...document, version: document.version + 1, networks };
}

/**
 * The changes that give `known` the register's settings. Equal settings are left out, so that an edit of such a setting
 * in the host's configuration is not overwritten.
 */
export function networksToLearn(
  document: RegisterDocument,
  known: readonly ClusterNetwork[],
): readonly NetworkChange[] {
  return (document.networks ?? []).flatMap(({ name, role, priority, heartbeat }) => {
    const before = known.find((network) => network.name === name);
    if (before === undefined) return [];
    const { intervalMs, toleratedMissed } = before.heartbeat;
    const settings = {
      ...(role !== before.role && { role }),
      ...(priority !== before.priority && { priority }),
      ...((heartbeat.intervalMs !== intervalMs || heartbeat.toleratedMissed !== toleratedMissed) && { heartbeat }),
    };
    return Object.keys(settings).length === 0 ? [] : [{ what: 'set', network: name, ...settings }];
  });
}
