/** Computes a restored cluster's hosts and the locations of its copies and votes, from the description or a plan. */
import { join } from 'node:path';
import { stringify } from 'yaml';
import { present } from '../../base/assert.ts';
import { hostOf, placeOf } from '../../cluster/copy-name.ts';
import { member, type RegisterDocument, type StorageGroupRecord } from '../../cluster/register/register-document.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import type { ClusterMarker } from '../../platform/config/cluster-marker.ts';
import { type HostConfig, parseConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { type ClusterDescription, mapValues } from '../description/cluster-description.ts';
import type { HostDescription } from '../description/host-descriptions.ts';
import { basePortOf, type ClusterSpecification } from '../formation/cluster-specification.ts';
import { type Founding, foundingOf, newClusterId } from '../formation/form-cluster.ts';
import { nodeConfiguration } from '../formation/make-node.ts';
import { etcdIn } from '../formation/reach-etcd.ts';
import { updatesOf } from '../host-config/config-updates.ts';
import {
  asPlanned,
  forDrill,
  forNewMachines,
  spreadsAfterRestore,
  withoutFloatingAddresses,
} from './restored-register.ts';

export interface SiteRequest {
  /** An absolute path. */
  readonly folder: string;
  /** Without a plan, the same hosts are restored at the same addresses. */
  readonly plan: ClusterSpecification | undefined;
  readonly isDrill: boolean;
}

export interface RestoredSite extends Founding {
  readonly isDemo: boolean;
}

type Votes = Pick<HostConfig, 'witness' | 'quorumDisk'>;

const DESCRIBED = "of the cluster's description";

export function writerOf({ hosts, writtenBy }: ClusterDescription): HostDescription {
  return present(member(hosts, writtenBy), 'A description includes the host that wrote it');
}

/** Problem('ConfigInvalid' | 'NetworksUnfit') */
export function restoredSite(description: ClusterDescription, wish: SiteRequest): RestoredSite {
  const known = commonConfig(description);
  const site = wish.plan === undefined ? sameSite(description, known, wish) : plannedSite(description, known, wish);
  const { heartbeatKey } = writerOf(description);
  const configurations = site.configurations.map(({ alerts, ...config }) =>
    parseConfig(stringify({ ...config, ...(!wish.isDrill && { alerts }) }), `of ${config.host}`),
  );
  return {
    ...site,
    configurations,
    document: wish.isDrill ? forDrill(site.document) : site.document,
    heartbeatKey: heartbeatKey === undefined ? undefined : Buffer.from(heartbeatKey, 'hex'),
  };
}

export function wasInEtcd(description: ClusterDescription): boolean {
  return etcdIn(votesOf(description.register, writerOf(description).config)) !== undefined;
}

/** The register may be slightly newer than the configuration of the host that wrote the description. */
function commonConfig(description: ClusterDescription): HostConfig {
  const { config } = writerOf(description);
  const lessons = updatesOf(description.register, config, []);
  const text = lessons.reduce((before, { change }) => change(before, DESCRIBED), stringify(config));
  const learned = parseConfig(text, DESCRIBED);
  return { ...learned, hosts: learned.hosts.map(({ key: _key, ...host }) => host) };
}

/** Names, domains and storage groups come from the description. The plan only determines where the cluster runs. */
function plannedSite(description: ClusterDescription, known: HostConfig, { folder, plan }: SiteRequest): RestoredSite {
  const { cluster, clusteredMailboxServer, acceptedDomains } = known;
  const storageGroups = Object.keys(description.register.storageGroups);
  const own = { clusterName: cluster.name, server: clusteredMailboxServer.name, acceptedDomains, storageGroups };
  const given = present(plan, 'There is a plan');
  const spreadAddresses = spreadsAfterRestore(description.register, own.server, given.spreadAddresses);
  const planned = foundingOf(folder, { ...given, ...own, spreadAddresses });
  const described = Object.values(description.hosts).map(({ config }) => config);
  const configurations = planned.configurations.map((config) => {
    const like = [...described.filter(({ host }) => host === config.host), ...described];
    const { tagSeparator } = like.find((each) => each.tagSeparator !== undefined) ?? {};
    const { alerts } = like.find((each) => each.alerts !== undefined) ?? {};
    return { ...config, ...(tagSeparator !== undefined && { tagSeparator }), ...(alerts && { alerts }) };
  });
  const document = asPlanned(forNewMachines(description.register, planned.marker.clusterId), planned.document);
  return { marker: planned.marker, configurations, document, isDemo: false };
}

/**
 * A demo keeps its storage and votes inside the new folder. So does a drill, which must not use the real cluster's
 * storage or address.
 */
function sameSite(description: ClusterDescription, known: HostConfig, { folder, isDrill }: SiteRequest): RestoredSite {
  const isDemo = writerOf(description).isDemo === true;
  const cluster = { id: newClusterId(), name: known.cluster.name };
  const described = forNewMachines(description.register, cluster.id);
  const isInside = isDemo || isDrill;
  const before = votesOf(description.register, known);
  const votes = isInside ? votesInside(before, folder) : before;
  const { hosts, networks, clusteredMailboxServer, acceptedDomains } = known;
  const common = { cluster, hosts, networks, clusteredMailboxServer, acceptedDomains };
  const configurations = hosts.map(({ name, address }) => ({
    ...(member(description.hosts, name)?.config ?? nodeConfiguration(known, { name, address, addresses: {} })),
    ...common,
    ...votes,
  }));
  const storageGroups = mapValues(described.storageGroups, (group, name) =>
    isInside ? groupInside(group, name, folder) : group,
  );
  const document = { ...(isDrill && !isDemo ? withoutFloatingAddresses(described) : described), storageGroups };
  return { marker: markerOf({ ...known, cluster, ...votes }, document), configurations, document, isDemo };
}

/**
 * Prefers the register's votes, because Set-ClusterQuorum changes no file. But a witness that does not vote, with an
 * odd number of nodes, is named only in the configuration.
 */
function votesOf({ votes }: RegisterDocument, { witness, quorumDisk }: HostConfig): Votes {
  if (votes === undefined) return { witness, quorumDisk };
  const place = votes.places.find(({ kind }) => kind !== 'host');
  if (place === undefined)
    return { witness: etcdIn({ witness }) === undefined ? witness : undefined, quorumDisk: undefined };
  if (place.kind === 'etcd') return { witness: { etcd: place.etcd }, quorumDisk: undefined };
  if (!('path' in place)) return { witness: { host: place.name }, quorumDisk: undefined };
  return place.kind === 'disk'
    ? { witness: undefined, quorumDisk: place.path }
    : { witness: { share: place.path }, quorumDisk: undefined };
}

/** Moves the votes into `folder`. etcd is replaced by a quorum disk, which also works with any number of nodes. */
function votesInside({ witness, quorumDisk }: Votes, folder: string): Votes {
  if (etcdIn({ witness }) !== undefined) return { witness: undefined, quorumDisk: clusterFiles.quorumDisk(folder) };
  return {
    witness: witness !== undefined && 'share' in witness ? { share: clusterFiles.witness(folder) } : witness,
    quorumDisk: quorumDisk && clusterFiles.quorumDisk(folder),
  };
}

function groupInside(
  { fenceCommand: _fence, attachment: _attachment, ...group }: StorageGroupRecord,
  name: string,
  folder: string,
): StorageGroupRecord {
  if (group.traits === undefined) return group;
  const traits = mapValues(group.traits, ({ folder: before, ...others }, copy) => {
    if (group.sharedStorage) return { ...others, folder: join(clusterFiles.sharedStorage(folder), name) };
    if (before === undefined || placeOf(copy) === undefined) return others;
    return { ...others, folder: join(clusterFiles.secondDisk(folder), hostOf(copy), name) };
  });
  return { ...group, traits };
}

function markerOf(config: HostConfig, { storageGroups }: RegisterDocument): ClusterMarker {
  const { cluster, hosts, witness, quorumDisk } = config;
  const ofWitness =
    witness === undefined ? 'none' : 'share' in witness ? 'share' : 'host' in witness ? 'process' : 'etcd';
  return {
    format: 1,
    what: 'holdfast cluster',
    clusterId: cluster.id,
    clusterName: cluster.name,
    formed: false,
    mode: Object.values(storageGroups)[0]?.mode ?? 'sync',
    basePort: basePortOf(hostEntry(config, config.host)),
    witness: quorumDisk === undefined ? ofWitness : 'disk',
    hosts: hosts.map(({ name }) => name),
  };
}
