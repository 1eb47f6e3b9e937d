/**
 * The specification of a new cluster, and each host's configuration, copies and ports that follow from it. Nothing here
 * touches a disk, so a plan can be checked before anything is created (form-cluster.ts).
 */

import { join } from 'node:path';
import { assert, present } from '../../base/assert.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import { copyName, isOn, LOCAL_PLACE } from '../../cluster/copy-name.ts';
import { chooseNodes } from '../../cluster/placement/choose-nodes.ts';
import { addCopy, addStorageGroup } from '../../cluster/register/configuration/configuration-changes.ts';
import type { EtcdSettings } from '../../cluster/register/etcd-settings.ts';
import { compose, formCluster } from '../../cluster/register/failover/changes.ts';
import type {
  CopyTraits,
  HostLocation,
  RegisterDocument,
  ReplicationMode,
  StandbyLag,
} from '../../cluster/register/register-document.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import type { ClusterMarker } from '../../platform/config/cluster-marker.ts';
import type { ClientPorts, HostConfig } from '../../platform/config/config.ts';
import { copyPortName, NO_OWN_PORT } from '../../platform/network/channels/endpoints.ts';

export interface HostSpecification {
  readonly name: string;
  readonly roles: readonly HostConfig['hosts'][number]['roles'][number][];
  readonly address: string;
  /** For hosts that share an address: the amount by which this host's cluster port is lower than the usual one. */
  readonly portsBelow?: number;
  readonly location?: HostLocation;
  /** If set, this host's copies are standby copies with these lags. */
  readonly standby?: StandbyLag;
  /** A folder on another disk of this host, for a second copy of each storage group. */
  readonly secondDisk?: string;
}

export interface SharedStoragePlan {
  /** Contains a subfolder for each storage group. */
  readonly folder: string;
  readonly fenceCommand?: string;
}

export interface ClusterSpecification {
  readonly clusterName: string;
  /** The name of the clustered mailbox server. */
  readonly server: string;
  readonly storageGroups: readonly string[];
  readonly mode: ReplicationMode;
  /** An offset that is added to every well-known port. */
  readonly basePort: number;
  readonly acceptedDomains: readonly string[];
  /** Floating addresses, which move to the node at which clients reach their mail (Set-ClusteredMailboxServer). */
  readonly addresses?: readonly string[];
  readonly addressCommand?: string;
  /** Whether different nodes hold them, if there are two of one family. Absent: yes. */
  readonly spreadAddresses?: boolean;
  /** The recipient of mail for postmaster. The mailbox may be created later. */
  readonly postmaster?: string;
  /** As in Set-Cluster -TakeoverTime. If absent, the default applies. */
  readonly takeoverMs?: number;
  readonly allowPlaintextLogin: boolean;
  /** Whether POP3 is enabled from the start (Set-PopSettings). Defaults to false. */
  readonly pop3?: boolean;
  /** Whether ManageSieve is enabled from the start (Set-ManageSieveSettings). Defaults to true. */
  readonly manageSieve?: boolean;
  /** Whether self-service is enabled from the start (Set-SelfServiceSettings). Defaults to true. */
  readonly selfService?: boolean;
  /** As in Set-SelfServiceSettings -UsePort443. Defaults to false. */
  readonly usesPort443?: boolean;
  /** For a demo: passwords have no minimum length. */
  readonly allowsShortPasswords?: boolean;
  /** Allows the HTTP interface without TLS on addresses other than loopback. Defaults to false. */
  readonly allowPlaintextApi?: boolean;
  /**
   * The vote in addition to those of the nodes: a directory in the cluster's folder, or the host with the witness role.
   * With `disk` a directory is the only vote, and with `etcd` the register is stored in etcd.
   */
  readonly witness: ClusterMarker['witness'];
  /**
   * The directory of a `share` witness, at a path that every host and this machine can reach. Defaults to a directory
   * in the cluster's folder.
   */
  readonly witnessShare?: string;
  /** Like `witnessShare`, for a `disk` witness. */
  readonly quorumDisk?: string;
  readonly etcd?: EtcdSettings;
  /** One set of files for each storage group, which all mailbox hosts reach by this path, instead of copies. */
  readonly sharedStorage?: SharedStoragePlan;
  /** The number of nodes on which each storage group has a copy, not counting standby copies. Defaults to all nodes. */
  readonly copies?: number;
  /** The mailbox hosts in their order of preference. */
  readonly hosts: readonly HostSpecification[];
  /** Without it there is one mixed network, on the hosts' addresses. */
  readonly networks?: NonNullable<HostConfig['networks']>;
}

/** Ports are offsets from the base port. The copies are reached through the cluster port. */
const CLUSTER_PORT = 3343;
const clientPortOffsets = {
  smtp: 25,
  lmtp: 24,
  submission: 587,
  submissions: 465,
  imap: 143,
  imaps: 993,
  api: 80,
  apiTls: 443,
} as const;

export const HIGHEST_PORT_OFFSET = CLUSTER_PORT;

/** Each host's configuration, for this folder and these ports. */
export function configurationsOf(
  folder: string,
  specification: ClusterSpecification,
  clusterId: string,
): readonly HostConfig[] {
  const { basePort, storageGroups } = specification;
  const copies = firstCopies(specification);
  const hosts = specification.hosts.map((host) => ({
    name: host.name,
    roles: [...host.roles],
    address: host.address,
    clusterPort: basePort + CLUSTER_PORT - (host.portsBelow ?? 0),
    copyPorts: Object.fromEntries(
      copies
        .filter(({ copy }) => isOn(copy, host.name))
        .map(({ copy, storageGroup }) => [copyPortName(storageGroup, copy), NO_OWN_PORT]),
    ),
  }));
  return specification.hosts.map((host) => ({
    format: 1,
    cluster: { id: clusterId, name: specification.clusterName },
    host: host.name,
    hosts,
    ...(specification.networks === undefined ? {} : { networks: structuredClone(specification.networks) }),
    ...witnessOf(folder, specification),
    clusteredMailboxServer: { name: specification.server, storageGroups: [...storageGroups] },
    ...(isFrontEnd(host) ? { clients: clientPorts(host.address, basePort) } : {}),
    acceptedDomains: [...specification.acceptedDomains],
    allowPlaintextLogin: specification.allowPlaintextLogin,
    allowPlaintextApi: specification.allowPlaintextApi ?? false,
  }));
}

function witnessOf(
  folder: string,
  { witness, witnessShare, quorumDisk, etcd, hosts }: ClusterSpecification,
): Pick<HostConfig, 'witness' | 'quorumDisk'> {
  if (witness === 'none') return {};
  if (witness === 'etcd') return { witness: { etcd: present(etcd, 'The settings of etcd are given') } };
  if (witness === 'disk') return { quorumDisk: quorumDisk ?? clusterFiles.quorumDisk(folder) };
  if (witness === 'share') return { witness: { share: witnessShare ?? clusterFiles.witness(folder) } };
  const host = hosts.find(({ roles }) => roles.includes('witness'))?.name;
  assert(host !== undefined, 'A witness process runs on a host with the role witness');
  return { witness: { host } };
}

export function basePortOf({ clusterPort }: HostConfig['hosts'][number]): number {
  return Math.max(0, clusterPort - CLUSTER_PORT);
}

/** The ports that a host got at formation, for when its configuration is lost. */
export function clientPortsOf({ address, clusterPort }: HostConfig['hosts'][number]): ClientPorts {
  return clientPorts(address, clusterPort - CLUSTER_PORT);
}

function clientPorts(address: string, basePort: number): ClientPorts {
  const { smtp, lmtp, submission, submissions, imap, imaps, api, apiTls } = clientPortOffsets;
  return {
    address,
    smtp: basePort + smtp,
    lmtp: basePort + lmtp,
    submission: basePort + submission,
    submissions: basePort + submissions,
    imap: basePort + imap,
    imaps: basePort + imaps,
    api: basePort + api,
    apiTls: basePort + apiTls,
  };
}

export interface FormedCopy {
  readonly storageGroup: string;
  readonly copy: string;
  readonly traits?: CopyTraits;
}

/** Within each storage group, the active copy comes first. */
export function firstCopies(specification: ClusterSpecification): readonly FormedCopy[] {
  const { hosts, storageGroups, copies } = specification;
  const nodes = hosts.filter(({ roles }) => roles.includes('mailbox'));
  const [serving, late] = [nodes.filter(({ standby }) => !standby), nodes.filter(({ standby }) => standby)];
  const spread = copies === undefined ? undefined : spreadOver(serving, storageGroups, copies);
  return storageGroups.flatMap((name) => {
    const chosen = spread?.storageGroups[name]?.copies.flatMap((copy) => serving.filter((node) => node.name === copy));
    return (chosen === undefined ? nodes : [...chosen, ...late]).flatMap((node) => copiesOn(node, name, specification));
  });
}

/**
 * The active copies are assigned to the nodes round-robin. The other copies are placed as New-StorageGroup would place
 * them on empty disks.
 */
function spreadOver(
  nodes: readonly HostSpecification[],
  storageGroups: readonly string[],
  copies: number,
): RegisterDocument {
  const names = nodes.map(({ name }) => name);
  const ringFrom = (index: number) => [...names.slice(index % names.length), ...names.slice(0, index % names.length)];
  const locations = Object.fromEntries(nodes.map(({ name, location = {} }) => [name, location]));
  const empty = { ...present(formCluster('')(undefined), 'There is no document yet'), locations };
  const measures = { nodes: new Map(names.map((name) => [name, { freeBytes: null }])), groups: new Map() };
  const usual = { mode: 'sync', sharedStorage: false, circularLogging: true } as const;
  const served = storageGroups.map(
    (name, index) => (document: RegisterDocument) =>
      addStorageGroup(document, { ...usual, name, copies: ringFrom(index).slice(0, 1) }),
  );
  const copied = storageGroups.map((name, index) => (document: RegisterDocument) => {
    const among = ringFrom(index);
    const chosen = chooseNodes(document, measures, {
      count: copies - 1,
      among,
      beside: among.slice(0, 1),
      sizeBytes: 0,
    });
    return chosen.nodes.reduce((current, node) => addCopy(current, name, node) ?? current, document);
  });
  return compose(empty, [...served, ...copied]) ?? empty;
}

function copiesOn(
  { name, standby, secondDisk }: HostSpecification,
  storageGroup: string,
  { sharedStorage }: ClusterSpecification,
): readonly FormedCopy[] {
  if (sharedStorage !== undefined)
    return [{ storageGroup, copy: name, traits: { folder: join(sharedStorage.folder, storageGroup) } }];
  const first = { storageGroup, copy: name, ...(standby === undefined ? {} : { traits: { standby } }) };
  if (secondDisk === undefined) return [first];
  const traits = { folder: join(secondDisk, storageGroup), isManual: true };
  return [first, { storageGroup, copy: copyName(name, LOCAL_PLACE), traits }];
}
