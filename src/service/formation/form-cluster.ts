/**
 * Creates a new cluster's folders and files on this machine: the certificate authority and its certificates, each
 * host's configuration and empty copy folders, the witness's share, and the register.
 *
 * The folder is marked first and again at the end (cluster-marker.ts), so an interrupted formation leaves a folder that
 * is known to hold nothing of value, and can be repeated.
 */

import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { stringify } from 'yaml';
import { assert, present } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import { setAddresses } from '../../cluster/addresses/address-changes.ts';
import { HEARTBEAT_KEY_BYTES } from '../../cluster/heartbeat/heartbeat-codec.ts';
import { checkNetworks, type NetworkFindings } from '../../cluster/networks/check-networks.ts';
import { setLocation } from '../../cluster/placement/placement-changes.ts';
import {
  addServer,
  addStorageGroup,
  setFenceCommand,
  setPostmaster,
  setTraits,
} from '../../cluster/register/configuration/configuration-changes.ts';
import { setKey } from '../../cluster/register/configuration/host-keys.ts';
import { compose, formCluster } from '../../cluster/register/failover/changes.ts';
import { setTakeoverTime } from '../../cluster/register/failover/takeover-times.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { withDefaultProtections } from '../../cluster/register/upgrade.ts';
import {
  type CertificateAuthority,
  type CertificateRequest,
  createAuthority,
  issueCertificate,
} from '../../platform/certificates/certificates.ts';
import {
  type Identity,
  identityFolders,
  keyOfCertificate,
  readIdentity,
  writeIdentity,
} from '../../platform/certificates/identity.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { type ClusterMarker, readMarker, writeMarker } from '../../platform/config/cluster-marker.ts';
import { type HostConfig, parseConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { writeLevelNote } from '../../platform/config/level-note.ts';
import { holdsSecretsKey, keyId, newKey, writeKeyRing } from '../../platform/config/secrets-key.ts';
import { writeTakeoverNote } from '../../platform/config/takeover-note.ts';
import { FOLDER_LOCK_NAME } from '../../platform/disk/folder-lock.ts';
import { replaceFile } from '../../platform/disk/synced-files.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { ADVISED_PASSWORD_LENGTH } from '../../settings/account-policy.ts';
import { type ClusterSpecification, configurationsOf, firstCopies } from './cluster-specification.ts';
import { makeRegister } from './first-register.ts';

const TOKEN_BYTES = 32;
const CLUSTER_ID_BYTES = 16;

/**
 * Returns the marker of the cluster in `folder`, if any. Problem('DataFolderForeign') if the folder holds files that
 * Holdfast did not create; it is then left untouched. Problem('RestoreUnfinished')
 */
export function inspectFolder(folder: string): ClusterMarker | undefined {
  const marker = readMarker(folder);
  if (marker?.formed !== true && existsSync(clusterFiles.restoring(folder))) {
    const next = 'Run restore-cluster again, or delete the folder';
    throw new Problem('RestoreUnfinished', `Cannot use ${folder}: a restore into it is not finished. ${next}.`);
  }
  if (marker !== undefined || !existsSync(folder)) return marker;
  const strangers = readdirSync(folder).filter((name) => !name.startsWith(FOLDER_LOCK_NAME));
  if (strangers.length === 0) return undefined;
  throw new Problem(
    'DataFolderForeign',
    `Cannot form a cluster in ${folder}: the folder is not empty (${strangers.slice(0, 3).join(', ')}) and was not made by Holdfast. Use another folder with --data.`,
  );
}

/** Removes the files that formation creates, and nothing else. The caller holds the folder's lock. */
export function forgetCluster(folder: string, marker: ClusterMarker): void {
  writeMarker(folder, { ...marker, formed: false });
  removeOwnFiles(folder, marker);
}

/** The marker is removed last, so that after an interruption the folder is still recognised as Holdfast's. */
function removeOwnFiles(folder: string, marker: ClusterMarker): void {
  const { demo, administrator, authority, witness, quorumDisk, etcd, secondDisk, sharedStorage } = clusterFiles;
  const own = [demo, administrator, authority, witness, quorumDisk, etcd, secondDisk, sharedStorage];
  const paths = [...own.map((path) => path(folder)), ...marker.hosts.map((host) => clusterFiles.host(folder, host))];
  for (const path of paths) rmSync(path, { recursive: true, force: true });
  for (const file of [clusterFiles.newCredentials, clusterFiles.marker]) rmSync(file(folder), { force: true });
}

/** The input from which a cluster's folders are created. */
export interface Founding {
  readonly marker: ClusterMarker;
  readonly configurations: readonly HostConfig[];
  /** The first register, without the hosts' keys. */
  readonly document: RegisterDocument;
  /** If absent, a new authority is created. */
  readonly authority?: CertificateAuthority | undefined;
  readonly heartbeatKey?: Buffer | undefined;
  /** In hex. Default: a new one. */
  readonly secretsKey?: string | undefined;
}

/** Forms the cluster in `folder`, an absolute path that is empty or belongs to Holdfast. The caller holds its lock. */
export async function formClusterIn(folder: string, specification: ClusterSpecification): Promise<ClusterMarker> {
  return await foundCluster(folder, foundingOf(folder, specification));
}

/** Computes the input of `foundCluster` without creating anything. Problem('NetworksUnfit') */
export function foundingOf(folder: string, specification: ClusterSpecification): Founding {
  refuseUnfitNetworks(specification);
  const marker = markerOf(specification);
  const { clusterId } = marker;
  const configurations = configurationsOf(folder, specification, clusterId);
  return { marker, configurations, document: firstDocument(specification, clusterId) };
}

/** Like formClusterIn, from a prepared `founding`. `complete` runs just before the folder is marked as formed. */
export async function foundCluster(folder: string, founding: Founding, complete?: () => void): Promise<ClusterMarker> {
  assert(isAbsolute(folder), 'Hosts run in folders of their own, so the path is absolute');
  const { marker } = founding;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeMarker(folder, marker);
  try {
    await fill(folder, founding);
    complete?.();
    writeMarker(folder, { ...marker, formed: true });
  } catch (error) {
    removeOwnFiles(folder, marker);
    throw error;
  }
  return { ...marker, formed: true };
}

/** Call it before anything is created. Problem('NetworksUnfit') */
function refuseUnfitNetworks(specification: ClusterSpecification): void {
  const { refused } = networkFindings(specification);
  if (refused.length === 0) return;
  throw new Problem(
    'NetworksUnfit',
    `Cannot form the cluster ${specification.clusterName}: ${refused.join('; ')}. Correct its networks and form it again.`,
  );
}

/** Checks the networks of a planned cluster. The warnings are for the administrator who forms it. */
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
    clusterId: newClusterId(),
    clusterName: specification.clusterName,
    formed: false,
    mode: specification.mode,
    basePort: specification.basePort,
    witness: specification.witness,
    hosts: specification.hosts.map((host) => host.name),
  };
}

export function newClusterId(): string {
  return randomBytes(CLUSTER_ID_BYTES).toString('hex');
}

async function fill(folder: string, founding: Founding): Promise<void> {
  const { marker, configurations, document } = founding;
  const { clusterName, clusterId } = marker;
  const authority = founding.authority ?? (await createAuthority(clusterName, clusterId, machineClock.wallMs()));
  const token = newApiToken();
  const heartbeatKey = founding.heartbeatKey ?? randomBytes(HEARTBEAT_KEY_BYTES);
  const { secretsKey = newKey() } = founding;
  await makeAuthorityAndAdministrator(folder, clusterName, authority, token);
  const { witness, quorumDisk } = present(configurations[0], 'A cluster has hosts');
  const votes = witness !== undefined && 'share' in witness ? witness.share : quorumDisk;
  if (votes === clusterFiles.witness(folder) || votes === clusterFiles.quorumDisk(folder))
    mkdirSync(votes, { recursive: true, mode: 0o700 });
  const tokenSha256 = sha256Of(token);
  const addresses = Object.values(document.clusteredMailboxServers)
    .flatMap((server) => server.addresses ?? [])
    .map((address) => address.replace(/\/.*$/, ''));
  const issue = issuedBy(authority);
  const keys = new Map<string, string>();
  for (const config of configurations) {
    const dataFolder = clusterFiles.host(folder, config.host);
    await makeHost(dataFolder, config, { issue, tokenSha256, addresses });
    writeFileSync(hostFiles.heartbeatKey(dataFolder), heartbeatKey, { mode: 0o600 });
    if (holdsSecretsKey(hostEntry(config, config.host)))
      writeKeyRing(hostFiles.secretsKey(dataFolder), { current: secretsKey, others: [] });
    writeTakeoverNote(dataFolder, document.takeoverMs);
    writeLevelNote(dataFolder, formatLevelOf(document));
    if (document.selfService?.usesPort443) writePort443Note(dataFolder);
    keys.set(config.host, keyIn(dataFolder));
  }
  for (const config of configurations) writeConfiguration(folder, withKeys(config, keys));
  const keyed = [...keys].reduce((current, [host, key]) => setKey(current, host, key) ?? current, document);
  const named = secretsKey !== undefined && { secretsKeyId: keyId(secretsKey) };
  await makeRegister(folder, configurations, { ...keyed, ...named, version: document.version });
}

/**
 * Pins the hosts' keys in the configuration. The register has them too, but until a host has reached a majority, it
 * would otherwise accept any certificate with a known host's name.
 */
function withKeys(config: HostConfig, keys: ReadonlyMap<string, string>): HostConfig {
  const hosts = config.hosts.map((host) => ({ ...host, key: present(keys.get(host.name), 'Every host was made') }));
  return { ...config, hosts };
}

/** Gets a certificate and its key from a certificate authority. */
export type IssueIdentity = (request: CertificateRequest) => Promise<Identity>;

export function issuedBy(authority: CertificateAuthority): IssueIdentity {
  return (request) => issueCertificate(authority, request, machineClock.wallMs());
}

/**
 * Creates the folder of a host that is added later. That host starts without a vote. `tokenSha256` is the digest of the
 * HTTP interface's token. The default is the digest of a random token that nobody has.
 */
export async function makeHostFolder(
  dataFolder: string,
  config: HostConfig,
  issue: IssueIdentity,
  tokenSha256 = sha256Of(newApiToken()),
): Promise<void> {
  parseConfig(stringify(config), hostFiles.config(dataFolder));
  await makeHost(dataFolder, config, { issue, tokenSha256, addresses: [] });
  writeConfigurationIn(dataFolder, config);
}

export function newApiToken(): string {
  return randomBytes(TOKEN_BYTES).toString('base64url');
}

export function sha256Of(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}

async function makeAuthorityAndAdministrator(
  folder: string,
  clusterName: string,
  authority: CertificateAuthority,
  token: string,
): Promise<void> {
  writeIdentity(clusterFiles.authority(folder), { ...authority, ca: authority.certificate });
  const request = administratorRequest(clusterName);
  writeIdentity(clusterFiles.administrator(folder), await issueCertificate(authority, request, machineClock.wallMs()));
  replaceFile(clusterFiles.token(folder), `${token}\n`);
}

export function administratorRequest(clusterName: string): CertificateRequest {
  return { name: `administrator of ${clusterName}`, role: 'administrator', alternativeNames: [] };
}

interface HostSecrets {
  readonly issue: IssueIdentity;
  readonly tokenSha256: string;
  /** Additional addresses at which clients reach the host. */
  readonly addresses: readonly string[];
}

/** Creates all of a host's files except its configuration. */
async function makeHost(dataFolder: string, config: HostConfig, secrets: HostSecrets): Promise<void> {
  mkdirSync(hostFiles.logFolder(dataFolder), { recursive: true, mode: 0o700 });
  const names = { name: config.host, role: 'host', alternativeNames: [] } as const;
  writeIdentity(resolve(dataFolder, identityFolders.host), await secrets.issue(names));
  const entry = config.hosts.find((host) => host.name === config.host);
  for (const storageGroup of Object.keys(entry?.copyPorts ?? {})) {
    mkdirSync(hostFiles.copy(dataFolder, storageGroup), { recursive: true, mode: 0o700 });
  }
  if (config.clients !== undefined) await makeClientSide(dataFolder, config, config.clients.address, secrets);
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

/** The request for a front end's client-facing certificate. `addresses` are additional ones that clients use. */
export function clientsRequest(
  { host, clusteredMailboxServer }: HostConfig,
  address: string,
  addresses: readonly string[],
): CertificateRequest {
  const alternativeNames = ['localhost', address, ...addresses, host];
  return { name: clusteredMailboxServer.name, role: 'clients', alternativeNames };
}

/** Writes holdfast.yaml of one host. Only a configuration that can be read back is written. */
export function writeConfiguration(folder: string, config: HostConfig): void {
  writeConfigurationIn(clusterFiles.host(folder, config.host), config);
}

function writeConfigurationIn(dataFolder: string, config: HostConfig): void {
  const path = hostFiles.config(dataFolder);
  const text = stringify(config);
  parseConfig(text, path);
  replaceFile(path, text);
}

/** Keeps the console off port 443 until the host has read the register. */
export function writePort443Note(dataFolder: string): void {
  replaceFile(hostFiles.selfService(dataFolder), JSON.stringify({ usesPort443: true }));
}

/** The key of the certificate that was issued for the host. */
function keyIn(dataFolder: string): string {
  const { certificate } = readIdentity(resolve(dataFolder, identityFolders.host));
  return keyOfCertificate(new X509Certificate(certificate));
}

function firstDocument(specification: ClusterSpecification, clusterId: string): RegisterDocument {
  const formed = present(formCluster(clusterId)(undefined), 'There is no document yet');
  const { hosts, server, mode, storageGroups, postmaster, sharedStorage, usesPort443 } = specification;
  const { addresses = [], addressCommand: command, spreadAddresses: isSpread = true, takeoverMs } = specification;
  const copies = firstCopies(specification);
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
    ...hosts.map((host) => (current: RegisterDocument) => setLocation(current, host.name, host.location ?? {})),
    (current) => addServer(current, { name: server, storageGroups, redundantMachines }),
    (current) => (takeoverMs === undefined ? undefined : setTakeoverTime(current, takeoverMs)),
    (current) => (postmaster === undefined ? undefined : setPostmaster(current, server, postmaster)),
    (current) => (addresses.length === 0 ? undefined : setAddresses(current, server, { addresses, command, isSpread })),
  ]);
  const settings = {
    accountPolicy: {
      allowsPublishing: true,
      ...(!specification.allowsShortPasswords && { minPasswordLength: ADVISED_PASSWORD_LENGTH }),
    },
    ...(specification.manageSieve !== false && { manageSieve: { isEnabled: true } }),
    ...(specification.selfService !== false && {
      selfService: { isEnabled: true, isJmapEnabled: true, isDavEnabled: true, ...(usesPort443 && { usesPort443 }) },
    }),
    ...(specification.pop3 === true && { pop: { isEnabled: true } }),
  };
  // All these settings belong to the register's first change, so its version stays that of formation.
  return { ...withDefaultProtections(decided ?? formed), ...settings, version: formed.version };
}
