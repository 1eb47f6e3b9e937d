/**
 * Computes from the register what a host must update after it missed the addition or eviction of nodes. The list of
 * hosts never affects a decision: a host with an old list only reaches fewer of them.
 */
import { hostOf } from '../copy-name.ts';
import { keyOfHost } from './host-keys.ts';
import { type HostPlace, isEvicted, type RegisterDocument } from './register-document.ts';

/** As the host's own list has it. */
export interface KnownHost {
  readonly name: string;
  readonly address: string;
  readonly clusterPort: number;
  readonly copyPorts?: Readonly<Record<string, number>>;
  readonly key?: string;
  /** By network. */
  readonly addresses?: Readonly<Record<string, string>>;
}

export interface HostsToLearn {
  readonly add: readonly { readonly name: string; readonly place: HostPlace }[];
  readonly remove: readonly string[];
  /** The listed hosts whose key in the register differs from the one in the list. */
  readonly keys: readonly { readonly name: string; readonly key: string }[];
}

/**
 * `self`: it learns elsewhere that it was evicted itself. `addedOver`: by host, the version of the
 * register over which an order added it here. A node that comes back is told of before the register
 * readmits it, and one that forgot it again by an older document might never reach it: the newcomer may be
 * the vote without which no newer document is read.
 */
export function hostsToLearn(
  document: RegisterDocument,
  known: readonly KnownHost[],
  self: string,
  addedOver: ReadonlyMap<string, number>,
): HostsToLearn {
  const isGone = (name: string): boolean =>
    name !== self && isEvicted(document, name) && document.version > (addedOver.get(name) ?? 0);
  const places = Object.entries(document.places ?? {}).map(([name, place]) => ({ name, place }));
  const keyed = known.filter(({ name }) => places.every((place) => place.name !== name));
  return {
    add: places.filter(({ name, place }) => !known.some((host) => isAt(host, name, withPorts(document, place)))),
    remove: known.map(({ name }) => name).filter(isGone),
    keys: keyed.flatMap(({ name, key: before }) => {
      const key = keyOfHost(document, name);
      return key === undefined || key === before ? [] : [{ name, key }];
    }),
  };
}

function isAt(host: KnownHost, name: string, place: HostPlace): boolean {
  const { address, clusterPort, copyPorts, key, addresses, isOwn = false } = place;
  const isSame = host.name === name && host.address === address && host.clusterPort === clusterPort && host.key === key;
  const { copyPorts: known = copyPorts } = host;
  if (!isSame || !Object.entries(copyPorts).every(([copy, port]) => known[copy] === port)) return false;
  // On some network it may have got an address by command since, or lost it.
  const isThere = ([network, there]: readonly [string, string]): boolean => (addresses[network] ?? there) === there;
  return !isOwn || Object.entries(host.addresses ?? {}).every(isThere);
}

/** Without the ports of storage groups that were removed since. */
export function withPorts({ storageGroups }: RegisterDocument, place: HostPlace): HostPlace {
  const ports = Object.entries(place.copyPorts).filter(([copy]) => Object.hasOwn(storageGroups, hostOf(copy)));
  return { ...place, copyPorts: Object.fromEntries(ports) };
}

/** All that `host` is told of the register once it was evicted; undefined when it was not. */
export function evictionOf(document: RegisterDocument, host: string): RegisterDocument | undefined {
  return isEvicted(document, host) ? evictionNotice(document, host) : undefined;
}

export function evictionNotice({ clusterId, version }: RegisterDocument, host: string): RegisterDocument {
  return { clusterId, version, nodes: {}, storageGroups: {}, clusteredMailboxServers: {}, evicted: [host] };
}
