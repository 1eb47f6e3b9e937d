/**
 * The specification of a new cluster, and each host's configuration, copies and ports that follow from it. Nothing here
 * touches a disk, so a plan can be checked before anything is created (form-cluster.ts).
 */
import { assert, present } from '../../base/assert.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import { isOn } from '../../cluster/copy-name.ts';
import type { EtcdSettings } from '../../cluster/etcd/etcd.ts';
import type { HostLocation, ReplicationMode, StandbyLag } from '../../cluster/register/register-document.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import type { ClusterMarker } from '../../platform/config/cluster-marker.ts';
import type { ClientPorts, HostConfig } from '../../platform/config/config.ts';
import { copyPortName, NO_OWN_PORT } from '../../platform/network/endpoints.ts';
import { firstCopies } from './first-copies.ts';

export interface HostSpecification {
  readonly name: string;
  readonly roles: readonly HostConfig['hosts'][number]['roles'][number][];
  readonly address: string;
  /** For hosts that share an address: how far its cluster port lies below the usual one. */
  readonly portsBelow?: number;
  readonly location?: HostLocation;
  /** Its copies are standby ones. */
  readonly standby?: StandbyLag;
  /** A folder on another disk of it, for a second copy of each storage group. */
  readonly secondDisk?: string;
}

export interface SharedStoragePlan {
  /** With a folder for each storage group. */
  readonly folder: string;
  readonly fenceCommand?: string;
}

export interface ClusterSpecification {
  readonly clusterName: string;
  /** The clustered mailbox server. */
  readonly server: string;
  readonly storageGroups: readonly string[];
  readonly mode: ReplicationMode;
  /** Every port is this plus the well-known one. */
  readonly basePort: number;
  readonly acceptedDomains: readonly string[];
  /** That move to the node where people reach the mail (Set-ClusteredMailboxServer); absent: none. */
  readonly addresses?: readonly string[];
  readonly addressCommand?: string;
  /** The address that takes mail for postmaster; its mailbox may be made later. */
  readonly postmaster?: string;
  /** As Set-Cluster -TakeoverTime; absent: the default. */
  readonly takeoverMs?: number;
  readonly allowPlaintextLogin: boolean;
  /** Whether it is on from the start (Set-PopSettings); absent: no. */
  readonly pop3?: boolean;
  /** The same (Set-ManageSieveSettings); absent: yes. */
  readonly manageSieve?: boolean;
  /** The same (Set-SelfServiceSettings). */
  readonly selfService?: boolean;
  /** The HTTP interface without TLS beyond loopback; absent: no. */
  readonly allowPlaintextApi?: boolean;
  /**
   * The vote beside the nodes': a directory of the cluster's folder, or the host that has the role witness. With `disk`
   * a directory is the only vote, and with `etcd` the register is there.
   */
  readonly witness: ClusterMarker['witness'];
  /**
   * The directory of a witness `share`, where every host and this machine reach it;
   * without it one in the cluster's folder.
   */
  readonly witnessShare?: string;
  /** The same of a `disk`. */
  readonly quorumDisk?: string;
  readonly etcd?: EtcdSettings;
  /** One set of files for each storage group, which all mailbox hosts reach by this path, instead of copies. */
  readonly sharedStorage?: SharedStoragePlan;
  /** On how many nodes each storage group has a copy, standby ones aside; absent: on all. */
  readonly copies?: number;
  /** The mailbox hosts in their order of preference. */
  readonly hosts: readonly HostSpecification[];
  /** Without it there is one mixed network, on the hosts' addresses. */
  readonly networks?: NonNullable<HostConfig['networks']>;
}

/** Offsets from the base port. The copies are reached through the cluster's. */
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
