/**
 * Edits holdfast.yaml while its host runs, when nodes, networks or domains change. Only the changed parts are
 * rewritten, so comments and order are preserved. The result is validated before it is written.
 */
import { Document, parseDocument, visit } from 'yaml';
import { Problem } from '../../base/problem.ts';
import type { ClusterNetwork } from '../../cluster/networks/cluster-network.ts';
import { changeNetworks, type NetworkChange } from '../../cluster/networks/network-changes.ts';
import type { HostLocation } from '../../cluster/register/register-document.ts';
import type { Witness } from '../../cluster/votes/acceptor-places.ts';
import {
  type HostConfig,
  type HostEntry,
  needsWitness,
  networkErrors,
  parseConfig,
  parseWrittenConfig,
} from './config.ts';

export interface NewHost {
  readonly entry: HostEntry;
  /** The host's address on each network, if the cluster has a list of networks. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** The witness from now on. Undefined leaves it unchanged. */
type NextWitness = Witness | undefined;

/** An entry of the same name is replaced. Problem('ConfigInvalid' | 'NetworksUnfit') */
export function textWithHost(text: string, path: string, { entry, addresses }: NewHost, witness: NextWitness): string {
  return edited(text, path, entry.name, witness, (config, document) => {
    document.addIn(['hosts'], document.createNode(entry));
    for (const [index, network] of (config.networks ?? []).entries()) {
      const address = addresses[network.name];
      if (address !== undefined) document.setIn(['networks', index, 'addresses', entry.name], address);
    }
  });
}

/** Problem('ConfigInvalid' | 'NetworksUnfit') */
export function textWithoutHost(text: string, path: string, name: string, witness: NextWitness): string {
  return edited(text, path, name, witness, (config, document) => {
    const { witness: before } = config;
    if (before !== undefined && 'host' in before && before.host === name) document.delete('witness');
  });
}

/** Problem('ConfigInvalid' | 'NetworksUnfit' | 'NetworksNotListed') */
export function textWithNetworks(text: string, path: string, ...changes: readonly NetworkChange[]): string {
  const config = parseWrittenConfig(text, path);
  const before = config.networks;
  if (before === undefined) throw networksNotListed(path);
  const document = editable(text, config);
  const after = changes.reduce<readonly ClusterNetwork[]>(changeNetworks, before);
  for (const [index, network] of [...before.entries()].reverse()) {
    const next = after.find(({ name }) => name === network.name);
    if (next === undefined) document.deleteIn(['networks', index]);
    else writeNetwork(document, index, network, next);
  }
  const added = after.filter(({ name }) => before.every((network) => network.name !== name));
  for (const network of added) document.addIn(['networks'], document.createNode(network));
  return readable(document, config, path);
}

/** Sets the key of each host's certificate. Problem('ConfigInvalid') */
export function textWithKeys(text: string, path: string, keys: ReadonlyMap<string, string>): string {
  const config = parseWrittenConfig(text, path);
  const document = editable(text, config);
  for (const [index, { name }] of config.hosts.entries()) {
    const key = keys.get(name);
    if (key !== undefined) document.setIn(['hosts', index, 'key'], key);
  }
  return readable(document, config, path);
}

/** Problem('ConfigInvalid') */
export function textWithLocation(text: string, path: string, location: HostLocation): string {
  const config = parseWrittenConfig(text, path);
  const document = editable(text, config);
  if (Object.keys(location).length === 0) document.delete('location');
  else document.set('location', document.createNode(location));
  return readable(document, config, path);
}

/** Problem('ConfigInvalid') */
export function textWithAccessProcesses(text: string, path: string, count: number): string {
  const config = parseWrittenConfig(text, path);
  const document = editable(text, config);
  document.set('accessProcesses', count);
  return readable(document, config, path);
}

export interface NewStorageGroups {
  readonly storageGroups: readonly string[];
  /** All ports of each host's copies. */
  readonly copyPorts: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** Problem('ConfigInvalid') */
export function textWithStorageGroups(text: string, path: string, list: NewStorageGroups): string {
  const config = parseWrittenConfig(text, path);
  const document = editable(text, config);
  document.setIn(['clusteredMailboxServer', 'storageGroups'], document.createNode([...list.storageGroups]));
  for (const [index, { name }] of config.hosts.entries()) {
    const ports = list.copyPorts[name];
    if (ports !== undefined) document.setIn(['hosts', index, 'copyPorts'], document.createNode({ ...ports }));
  }
  return readable(document, config, path);
}

export interface ChangedDomains {
  readonly add?: readonly string[];
  readonly remove?: readonly string[];
  /** Maps all spellings of a domain to one. */
  readonly canonical: (domain: string) => string;
}

/** Adding an existing domain or removing a missing one is not an error. Problem('ConfigInvalid') */
export function textWithDomains(
  text: string,
  path: string,
  { add = [], remove = [], canonical }: ChangedDomains,
): string {
  const config = parseWrittenConfig(text, path);
  const listed = config.acceptedDomains.map(canonical);
  const unwanted = new Set(remove.map(canonical));
  const going = listed.flatMap((domain, index) => (unwanted.has(domain) ? [index] : []));
  const coming = add.filter((domain) => !listed.includes(canonical(domain)));
  if (going.length + coming.length === 0) return text;
  const document = editable(text, config);
  for (const index of going.toReversed()) document.deleteIn(['acceptedDomains', index]);
  for (const domain of coming) document.addIn(['acceptedDomains'], domain);
  return readable(document, config, path);
}

function writeNetwork(document: Document, index: number, before: ClusterNetwork, next: ClusterNetwork): void {
  for (const field of ['role', 'priority', 'heartbeat', 'addresses', 'hostNames'] as const) {
    const at = ['networks', index, field];
    if (next[field] === before[field]) continue;
    if (next[field] === undefined) document.deleteIn(at);
    else document.setIn(at, document.createNode(next[field]));
  }
}

function networksNotListed(path: string): Problem {
  return new Problem(
    'NetworksNotListed',
    `Cannot change the networks in ${path}: there is no list of them. Write networks into holdfast.yaml of every host first, and restart the hosts one after the other.`,
  );
}

function edited(
  text: string,
  path: string,
  name: string,
  witness: NextWitness,
  add: (config: HostConfig, document: Document) => void,
): string {
  const config = parseWrittenConfig(text, path);
  const document = editable(text, config);
  const index = config.hosts.findIndex((host) => host.name === name);
  if (index !== -1) document.deleteIn(['hosts', index]);
  for (const number of (config.networks ?? []).keys()) document.deleteIn(['networks', number, 'addresses', name]);
  add(config, document);
  if (witness !== undefined && 'etcd' in witness) document.delete('quorumDisk');
  if (witness !== undefined && !document.has('quorumDisk')) document.set('witness', document.createNode(witness));
  // Accept a missing witness, since the register decides the votes. A forced quorum evicts several hosts, which are
  // removed one by one, and a replacement adds a node before it evicts one.
  if (needsWitness(document.toJS() as HostConfig)) document.set('lacksWitness', true);
  else document.delete('lacksWitness');
  return readable(document, config, path);
}

/** Tolerates networks that were already invalid, since they are ignored (service/host-config/config-edits.ts). */
function readable(document: Document, before: HostConfig, path: string): string {
  const text = document.toString();
  if (networkErrors(before).length === 0) parseConfig(text, path);
  else parseWrittenConfig(text, path);
  return text;
}

/** A YAML node that an alias refers to cannot be removed, so a file with aliases is rewritten completely. */
function editable(text: string, config: HostConfig): Document {
  const document = parseDocument(text);
  let hasAliases = false;
  visit(document, {
    Alias: () => {
      hasAliases = true;
      return visit.BREAK;
    },
  });
  return hasAliases ? new Document(config, { aliasDuplicateObjects: false }) : document;
}
