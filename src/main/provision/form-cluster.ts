/**
 * Makes a new cluster's folders and files on this machine: the authority and its certificates, each host's
 * configuration, the empty places of its copies, the witness's share, and the register with its first decisions.
 *
 * The folder is marked before anything else and again when everything is done (cluster-marker.ts): an interrupted
 * forming leaves a folder that is known to hold nothing of value, and is begun anew.
 */

import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { assert } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import { setAddresses } from '../../cluster/addresses/address-changes.ts';
import { isDoor } from '../../cluster/addresses/door-state.ts';
import { copyName, LOCAL_PLACE } from '../../cluster/copy-name.ts';
import { HEARTBEAT_KEY_BYTES } from '../../cluster/heartbeat/datagram.ts';
import { checkNetworks, type NetworkFindings } from '../../cluster/networks/check-networks.ts';
import { compose, formCluster } from '../../cluster/register/changes.ts';
import {
  addServer,
  addStorageGroup,
  setFenceCommand,
  setPostmaster,
  setTraits,
} from '../../cluster/register/configuration-changes.ts';
import { setKey } from '../../cluster/register/host-keys.ts';
import type {
  CopyTraits,
  RegisterDocument,
  ReplicationMode,
  StandbyLag,
} from '../../cluster/register/register-document.ts';
import type { Acceptor } from '../../cluster/votes/acceptor.ts';
import { NO_BALLOT } from '../../cluster/votes/acceptor.ts';
import type { AcceptorPlace } from '../../cluster/votes/acceptor-places.ts';
import { CasPaxosRegister } from '../../cluster/votes/caspaxos-register.ts';
import {
  type CertificateAuthority,
  type CertificateRequest,
  createAuthority,
  issueCertificate,
} from '../../host/certificates.ts';
import { type ClientPorts, type HostConfig, parseConfig, placesIn } from '../../host/config.ts';
import { copyPortName } from '../../host/endpoints.ts';
import { FileAcceptor } from '../../host/file-acceptor.ts';
import { type Identity, identityFolders, keyOfCertificate, readIdentity, writeIdentity } from '../../host/identity.ts';
import { machineClock, machineRandom } from '../../host/machine.ts';
import { ShareAcceptor } from '../../host/share-acceptor.ts';
import { FOLDER_LOCK_NAME } from '../host/folder-lock.ts';
import { clusterFiles, hostFiles } from './cluster-files.ts';
import { type ClusterMarker, readMarker, replaceFile, writeMarker } from './cluster-marker.ts';

const REGISTER_TIMEOUT_MS = 10_000;
const TOKEN_BYTES = 32;
const CLUSTER_ID_BYTES = 16;

export interface HostSpecification {
  readonly name: string;
  readonly roles: readonly HostConfig['hosts'][number]['roles'][number][];
  readonly address: string;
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
  readonly allowPlaintextLogin: boolean;
  /** The HTTP interface without TLS beyond loopback; absent: no. */
  readonly allowPlaintextApi?: boolean;
  /**
   * The vote beside the nodes': a directory of the cluster's folder, or the host that has the role witness. With `disk`
   * a directory is the only vote.
   */
  readonly witness: ClusterMarker['witness'];
  /**
   * The directory of a witness `share`, where every host and this machine reach it;
   * without it one in the cluster's folder.
   */
  readonly witnessShare?: string;
  /** The same of a `disk`. */
  readonly quorumDisk?: string;
  /** One set of files for each storage group, which all mailbox hosts reach by this path, instead of copies. */
  readonly sharedStorage?: SharedStoragePlan;
  /** The mailbox hosts have a copy of every storage group, in this order of preference. */
  readonly hosts: readonly HostSpecification[];
  /** Without it there is one mixed network, on the hosts' addresses. */
  readonly networks?: NonNullable<HostConfig['networks']>;
}

/** Offsets of the cluster's own ports; the ports of further copies follow the first. */
const CLUSTER_PORT = 3343;
const FIRST_COPY_PORT = 3344;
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

export const HIGHEST_PORT_OFFSET = FIRST_COPY_PORT;

/**
 * What the folder is to us. Problem('DataFolderForeign') when it holds something that we did not make: it is never
 * touched then.
 */
export function inspectFolder(folder: string): ClusterMarker | undefined {
  const marker = readMarker(folder);
  if (marker !== undefined || !existsSync(folder)) return marker;
  const strangers = readdirSync(folder).filter((name) => !name.startsWith(FOLDER_LOCK_NAME));
  if (strangers.length === 0) return undefined;
  throw new Problem(
    'DataFolderForeign',
    `Cannot form a cluster in ${folder}: the folder is not empty (${strangers.slice(0, 3).join(', ')}) and was not made by Holdfast. Use another folder with --data.`,
  );
}

/** Removes what forming makes, and nothing else. The caller holds the folder's lock. */
export function forgetCluster(folder: string, marker: ClusterMarker): void {
  writeMarker(folder, { ...marker, formed: false });
  removeOwnFiles(folder, marker);
}

/** The mark goes last, so that an interruption leaves a folder that is still known to be ours. */
function removeOwnFiles(folder: string, marker: ClusterMarker): void {
  const { demo, administrator, authority, witness, quorumDisk, secondDisk, sharedStorage } = clusterFiles;
  const own = [demo, administrator, authority, witness, quorumDisk, secondDisk, sharedStorage];
  const paths = [...own.map((path) => path(folder)), ...marker.hosts.map((host) => clusterFiles.host(folder, host))];
  for (const path of paths) rmSync(path, { recursive: true, force: true });
  rmSync(clusterFiles.marker(folder), { force: true });
}

/** Forms the cluster in `folder`, which is absolute, and ours or empty. The caller holds the folder's lock. */
export async function formClusterIn(folder: string, specification: ClusterSpecification): Promise<ClusterMarker> {
  assert(isAbsolute(folder), 'Hosts run in folders of their own, so the path is absolute');
  refuseUnfitNetworks(specification);
  const marker = markerOf(specification);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeMarker(folder, marker);
  try {
    await fill(folder, specification, marker.clusterId);
    writeMarker(folder, { ...marker, formed: true });
  } catch (error) {
    removeOwnFiles(folder, marker);
    throw error;
  }
  return { ...marker, formed: true };
}

/** Before anything is made. Problem('NetworksUnfit') */
function refuseUnfitNetworks(specification: ClusterSpecification): void {
  const { refused } = networkFindings(specification);
  if (refused.length === 0) return;
  throw new Problem(
    'NetworksUnfit',
    `Cannot form the cluster ${specification.clusterName}: ${refused.join('; ')}. Correct its networks and form it again.`,
  );
}

/** What the rules for networks say of a cluster that is to be formed; its warnings are for whoever forms it. */
export function networkFindings({ hosts, networks }: ClusterSpecification): NetworkFindings {
  if (networks === undefined) return { refused: [], warnings: [] };
  return checkNetworks(
    networks,
    hosts.map(({ name, roles }) => ({ name, isNode: roles.includes('mailbox') })),
  );
}

function markerOf(specification: ClusterSpecification): ClusterMarker {
  return {
    format: 1,
    what: 'holdfast cluster',
    clusterId: randomBytes(CLUSTER_ID_BYTES).toString('hex'),
    clusterName: specification.clusterName,
    formed: false,
    mode: specification.mode,
    basePort: specification.basePort,
    witness: specification.witness,
    hosts: specification.hosts.map((host) => host.name),
  };
}

async function fill(folder: string, specification: ClusterSpecification, clusterId: string): Promise<void> {
  const authority = await createAuthority(specification.clusterName, clusterId, machineClock.wallMs());
  const token = randomBytes(TOKEN_BYTES).toString('base64url');
  const heartbeatKey = randomBytes(HEARTBEAT_KEY_BYTES);
  await makeAuthorityAndAdministrator(folder, specification, authority, token);
  if (specification.witness === 'share' && specification.witnessShare === undefined)
    mkdirSync(clusterFiles.witness(folder), { mode: 0o700 });
  if (specification.witness === 'disk' && specification.quorumDisk === undefined)
    mkdirSync(clusterFiles.quorumDisk(folder), { mode: 0o700 });
  const tokenSha256 = sha256Of(token);
  const addresses = (specification.addresses ?? []).map((address) => address.replace(/\/.*$/, ''));
  const configurations = configurationsOf(folder, specification, clusterId);
  const issue = issuedBy(authority);
  for (const config of configurations) {
    await makeHost(clusterFiles.host(folder, config.host), config, { issue, tokenSha256, addresses });
    writeFileSync(hostFiles.heartbeatKey(clusterFiles.host(folder, config.host)), heartbeatKey, { mode: 0o600 });
  }
  await makeRegister(folder, specification, configurations);
}

/** Its certificate and key, from whoever can sign. */
export type IssueIdentity = (request: CertificateRequest) => Promise<Identity>;

export function issuedBy(authority: CertificateAuthority): IssueIdentity {
  return (request) => issueCertificate(authority, request, machineClock.wallMs());
}

/**
 * A host that is made later. It begins without a vote. `tokenSha256`: of the HTTP interface; without it nobody has the
 * token.
 */
export async function makeHostFolder(
  dataFolder: string,
  config: HostConfig,
  issue: IssueIdentity,
  tokenSha256 = sha256Of(randomBytes(TOKEN_BYTES).toString('base64url')),
): Promise<void> {
  parseConfig(stringify(config), hostFiles.config(dataFolder));
  await makeHost(dataFolder, config, { issue, tokenSha256, addresses: [] });
}

function sha256Of(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}

async function makeAuthorityAndAdministrator(
  folder: string,
  specification: ClusterSpecification,
  authority: CertificateAuthority,
  token: string,
): Promise<void> {
  writeIdentity(clusterFiles.authority(folder), { ...authority, ca: authority.certificate });
  const request = {
    name: `administrator of ${specification.clusterName}`,
    role: 'administrator',
    alternativeNames: [],
  } as const;
  writeIdentity(clusterFiles.administrator(folder), await issueCertificate(authority, request, machineClock.wallMs()));
  replaceFile(clusterFiles.token(folder), `${token}\n`);
}

interface HostSecrets {
  readonly issue: IssueIdentity;
  readonly tokenSha256: string;
  /** Further ones by which clients find it. */
  readonly addresses: readonly string[];
}

async function makeHost(dataFolder: string, config: HostConfig, secrets: HostSecrets): Promise<void> {
  mkdirSync(hostFiles.logFolder(dataFolder), { recursive: true, mode: 0o700 });
  const names = { name: config.host, role: 'host', alternativeNames: [] } as const;
  writeIdentity(resolve(dataFolder, identityFolders.host), await secrets.issue(names));
  const entry = config.hosts.find((host) => host.name === config.host);
  for (const storageGroup of Object.keys(entry?.copyPorts ?? {})) {
    mkdirSync(hostFiles.copy(dataFolder, storageGroup), { recursive: true, mode: 0o700 });
  }
  if (config.clients !== undefined) await makeClientSide(dataFolder, config, config.clients.address, secrets);
  writeConfigurationIn(dataFolder, config);
}

async function makeClientSide(
  dataFolder: string,
  config: HostConfig,
  address: string,
  { issue, tokenSha256, addresses }: HostSecrets,
): Promise<void> {
  const request = clientsRequest(config, address, addresses);
  writeIdentity(resolve(dataFolder, identityFolders.clients), await issue(request));
  writeFileSync(hostFiles.apiTokenSha256(dataFolder), `${tokenSha256}\n`, { mode: 0o600 });
}

/** Of what a door shows to clients. `addresses`: further ones by which they find it. */
export function clientsRequest(
  { host, clusteredMailboxServer }: HostConfig,
  address: string,
  addresses: readonly string[],
): CertificateRequest {
  const alternativeNames = ['localhost', address, ...addresses, host];
  return { name: clusteredMailboxServer.name, role: 'clients', alternativeNames };
}

/** Writes holdfast.yaml of one host; what is written is what can be read. */
export function writeConfiguration(folder: string, config: HostConfig): void {
  writeConfigurationIn(clusterFiles.host(folder, config.host), config);
}

function writeConfigurationIn(dataFolder: string, config: HostConfig): void {
  const path = hostFiles.config(dataFolder);
  const text = stringify(config);
  parseConfig(text, path);
  replaceFile(path, text);
}

/** Each host's configuration, for this folder and these ports. */
export function configurationsOf(
  folder: string,
  specification: ClusterSpecification,
  clusterId: string,
): readonly HostConfig[] {
  const { basePort, storageGroups } = specification;
  const hosts = specification.hosts.map((host) => ({
    name: host.name,
    roles: [...host.roles],
    address: host.address,
    clusterPort: basePort + CLUSTER_PORT,
    copyPorts: Object.fromEntries(
      copiesOn(host, specification).map(({ copy, storageGroup }, index) => [
        copyPortName(storageGroup, copy),
        basePort + FIRST_COPY_PORT + index,
      ]),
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
    ...(isDoor(host) ? { clients: clientPorts(host.address, basePort) } : {}),
    acceptedDomains: [...specification.acceptedDomains],
    allowPlaintextLogin: specification.allowPlaintextLogin,
    allowPlaintextApi: specification.allowPlaintextApi ?? false,
  }));
}

interface FormedCopy {
  readonly storageGroup: string;
  readonly copy: string;
  readonly traits?: CopyTraits;
}

/** The first copies first, so that they have the same ports everywhere. */
function copiesOn(
  host: HostSpecification,
  { storageGroups, sharedStorage }: Pick<ClusterSpecification, 'storageGroups' | 'sharedStorage'>,
): readonly FormedCopy[] {
  const { name, roles, standby, secondDisk } = host;
  if (!roles.includes('mailbox')) return [];
  if (sharedStorage !== undefined) {
    const { folder } = sharedStorage;
    return storageGroups.map((group) => ({ storageGroup: group, copy: name, traits: { folder: join(folder, group) } }));
  }
  const first = storageGroups.map((storageGroup) => ({
    storageGroup,
    copy: name,
    ...(standby === undefined ? {} : { traits: { standby } }),
  }));
  if (secondDisk === undefined) return first;
  const second = storageGroups.map((storageGroup) => ({
    storageGroup,
    copy: copyName(name, LOCAL_PLACE),
    traits: { folder: join(secondDisk, storageGroup), isManual: true },
  }));
  return [...first, ...second];
}

function witnessOf(
  folder: string,
  { witness, witnessShare, quorumDisk, hosts }: ClusterSpecification,
): Pick<HostConfig, 'witness' | 'quorumDisk'> {
  if (witness === 'none') return {};
  if (witness === 'disk') return { quorumDisk: quorumDisk ?? clusterFiles.quorumDisk(folder) };
  if (witness === 'share') return { witness: { share: witnessShare ?? clusterFiles.witness(folder) } };
  const host = hosts.find(({ roles }) => roles.includes('witness'))?.name;
  assert(host !== undefined, 'A witness process runs on a host with the role witness');
  return { witness: { host } };
}

/** Of a host whose configuration is lost, as it was formed. */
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

/** Every acceptor gets its first state, all of them or none count: the register is formed only through a majority. */
async function makeRegister(
  folder: string,
  specification: ClusterSpecification,
  configurations: readonly HostConfig[],
): Promise<void> {
  const [config] = configurations;
  assert(config !== undefined, 'A cluster has hosts');
  const { id } = config.cluster;
  const acceptors = placesIn(config).map((place) => makeAcceptor(folder, place, id));
  for (const acceptor of acceptors) await acceptor.initialise(NO_BALLOT, undefined);
  const register = new CasPaxosRegister({
    acceptors,
    proposer: 'form-cluster',
    clock: machineClock,
    random: machineRandom,
  });
  const keys = new Map(configurations.map(({ host }) => [host, keyIn(clusterFiles.host(folder, host))]));
  const outcome = await register.change((document) => firstDocument(document, specification, id, keys), {
    timeoutMs: REGISTER_TIMEOUT_MS,
  });
  if (outcome.kind === 'changed') return;
  const reason = 'reason' in outcome ? outcome.reason : 'it holds a document already';
  throw new Problem(
    'RegisterNotFormed',
    `Cannot form the cluster in ${folder}: the register was not written (${reason}). Try again, with --fresh.`,
  );
}

/** Of the certificate that was made for the host. */
function keyIn(dataFolder: string): string {
  const { certificate } = readIdentity(resolve(dataFolder, identityFolders.host));
  return keyOfCertificate(new X509Certificate(certificate));
}

function makeAcceptor(folder: string, place: AcceptorPlace, clusterId: string): Acceptor {
  const { name } = place;
  const identity = { clusterId, incarnation: 1 };
  return 'path' in place
    ? new ShareAcceptor({ name, identity, folder: place.path })
    : new FileAcceptor({ name, identity, folder: hostFiles.acceptor(clusterFiles.host(folder, name)) });
}

function firstDocument(
  document: RegisterDocument | undefined,
  specification: ClusterSpecification,
  clusterId: string,
  keys: ReadonlyMap<string, string>,
): RegisterDocument | undefined {
  const formed = formCluster(clusterId)(document);
  if (formed === undefined) return undefined;
  const { hosts, server, mode, storageGroups, postmaster, sharedStorage } = specification;
  const { addresses = [], addressCommand: command } = specification;
  const copies = hosts.flatMap((host) => copiesOn(host, specification));
  const machines = hosts.filter((host) => host.roles.includes('mailbox') && host.standby === undefined);
  const redundantMachines = machines.map((host) => host.name);
  const decided = compose(formed, [
    ...storageGroups.map((name) => (current: RegisterDocument) => {
      const names = copies.filter(({ storageGroup }) => storageGroup === name).map(({ copy }) => copy);
      const isShared = sharedStorage !== undefined;
      return addStorageGroup(current, { name, copies: names, mode, sharedStorage: isShared, circularLogging: true });
    }),
    ...storageGroups.map(
      (name) => (current: RegisterDocument) => setFenceCommand(current, name, sharedStorage?.fenceCommand ?? null),
    ),
    ...copies.flatMap(({ storageGroup, copy, traits }) =>
      traits === undefined ? [] : [(current: RegisterDocument) => setTraits(current, storageGroup, copy, traits)],
    ),
    (current) => addServer(current, { name: server, storageGroups, redundantMachines }),
    (current) => (postmaster === undefined ? undefined : setPostmaster(current, server, postmaster)),
    (current) => (addresses.length === 0 ? undefined : setAddresses(current, server, { addresses, command })),
    ...[...keys].map(
      ([host, key]) =>
        (current: RegisterDocument) =>
          setKey(current, host, key),
    ),
  ]);
  // All of it is one change, the first one.
  return decided && { ...decided, version: formed.version };
}
