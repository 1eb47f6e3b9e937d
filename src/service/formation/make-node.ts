/**
 * Creates the folder of a host that is added later: a configuration derived from an up-to-date host's, a certificate
 * from the cluster's authority, the shared keys and the set of votes. The host starts without a vote or a copy.
 */
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { Problem } from '../../base/problem.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import type { Identity } from '../../platform/certificates/identity.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { type HostConfig, type HostEntry, needsWitness } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { holdsSecretsKey } from '../../platform/config/secrets-key.ts';
import { clientPortsOf } from './cluster-specification.ts';
import { issuedBy, makeHostFolder } from './form-cluster.ts';
import { etcdIn, presentEtcd, withEtcd } from './reach-etcd.ts';

export interface NewNode {
  readonly name: string;
  readonly address: string;
  /** Defaults to the port of the existing nodes. */
  readonly clusterPort?: number;
  /** The node's address on each network, if the cluster has a list of networks. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Defaults to the roles of the existing nodes. */
  readonly roles?: HostEntry['roles'];
  /** Whether this host becomes the witness. Its own configuration must say so before a second node is added. */
  readonly isWitness?: boolean;
}

export interface NodeOrigin {
  /** The configuration and the folder of an up-to-date host. */
  readonly known: HostConfig;
  readonly knownFolder: string;
  readonly authority: Identity;
}

/** Creates `dataFolder`, which must not exist yet. Problem('ConfigInvalid' | 'NetworksUnfit' | 'NoNodeToBeLike') */
export async function makeNodeFolder(dataFolder: string, node: NewNode, origin: NodeOrigin): Promise<void> {
  const token = hostFiles.apiTokenSha256(origin.knownFolder);
  const tokenSha256 = existsSync(token) ? readFileSync(token, 'utf8').trim() : undefined;
  const config = nodeConfiguration(withEtcd(origin.known, presentEtcd(origin.knownFolder)), node);
  await makeHostFolder(dataFolder, config, issuedBy(origin.authority), tokenSha256);
  for (const file of [hostFiles.heartbeatKey, hostFiles.votes])
    copyFileSync(file(origin.knownFolder), file(dataFolder));
  const secretsKey = hostFiles.secretsKey(origin.knownFolder);
  if (holdsSecretsKey(hostEntry(config, config.host)) && existsSync(secretsKey))
    copyFileSync(secretsKey, hostFiles.secretsKey(dataFolder));
}

/** Derives the new node's configuration from that of an up-to-date host. Problem('NoNodeToBeLike') */
export function nodeConfiguration(known: HostConfig, node: NewNode): HostConfig {
  const config = withFrontEnd(withNode(known, node), known);
  const hasOneVote = known.quorumDisk !== undefined || etcdIn(known) !== undefined;
  if (node.isWitness && !hasOneVote) return { ...config, witness: { host: node.name } };
  return needsWitness(config) ? { ...config, lacksWitness: true } : config;
}

/** A new front end gets the same client ports as the host from which its configuration is derived. */
function withFrontEnd(config: HostConfig, { clients }: HostConfig): HostConfig {
  const entry = hostEntry(config, config.host);
  if (!isFrontEnd(entry)) return config;
  return { ...config, clients: clients === undefined ? clientPortsOf(entry) : { ...clients, address: entry.address } };
}

function withRoles(like: HostEntry, roles = like.roles): HostEntry {
  return { ...like, roles, copyPorts: roles.includes('mailbox') ? like.copyPorts : {} };
}

function withoutKey({ key: _key, ...host }: HostEntry): HostEntry {
  return host;
}

/** A host that the cluster already knows has lost its folder, and is recreated from its existing entry. */
function withNode(known: HostConfig, node: NewNode): HostConfig {
  const { clients: _clients, location: _location, accessProcesses: _count, ...config } = structuredClone(known);
  const { name, address, addresses, roles } = node;
  const { hosts } = config;
  // The host gets a new key, so its old pin is dropped. Otherwise it would refuse itself.
  if (hosts.some((host) => host.name === name))
    return { ...config, host: name, hosts: hosts.map((host) => (host.name === name ? withoutKey(host) : host)) };
  const like = config.hosts.find(({ roles }) => roles.includes('mailbox'));
  if (like === undefined) {
    throw new Problem('NoNodeToBeLike', `Cannot create ${name}: the cluster has no node to use as a template.`);
  }
  const { clusterPort = like.clusterPort } = node;
  const networks = config.networks?.map((network) => {
    const there = addresses[network.name];
    return there === undefined ? network : { ...network, addresses: { ...network.addresses, [name]: there } };
  });
  return {
    ...config,
    host: name,
    hosts: [...hosts, { ...withRoles(withoutKey(like), roles), name, address, clusterPort }],
    ...(networks === undefined ? {} : { networks }),
  };
}
