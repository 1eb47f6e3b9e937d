/**
 * Builds the data folder of a joining machine. A state file holds the generated keys, so an interrupted join resumes
 * with the same ones and the cluster recognises the machine. The configuration is written last and makes the folder a
 * host's. The state file is removed once the machine is a node.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import * as v from 'valibot';
import { assert } from '../../base/assert.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { type RequestedKey, requestKey } from '../../platform/certificates/certificates.ts';
import { type Identity, writeIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { type HostConfig, loadConfig, parseConfig } from '../../platform/config/config.ts';
import { writeKeyRing } from '../../platform/config/secrets-key.ts';
import { FOLDER_LOCK_NAME } from '../../platform/disk/folder-lock.ts';
import { removeFile } from '../../platform/disk/folders.ts';
import { replaceFile } from '../../platform/disk/synced-files.ts';
import { makeHostFolder } from '../../service/formation/form-cluster.ts';
import { refuseEvicted } from '../../service/host-config/host-list.ts';
import { type AddedHost, addedSchema, type CertifiedHost } from '../../service/join/join-protocol.ts';

const requestedKey = v.strictObject({ key: v.string(), proof: v.string() });
const noteSchema = v.strictObject({
  format: v.literal(1),
  host: requestedKey,
  clients: requestedKey,
  added: v.optional(addedSchema),
});

export interface JoinKeys {
  readonly host: RequestedKey;
  readonly clients: RequestedKey;
  /** The cluster's last response. With it a join resumes without the token, which may expire during the seed. */
  readonly added?: AddedHost | undefined;
}

/**
 * The keys of an interrupted join in this folder, or new ones. Changes nothing.
 * Problem('DataFolderInUse' | 'HostEvicted' | 'JoinNoteUnreadable')
 */
export async function keysFor(dataFolder: string): Promise<JoinKeys> {
  if (isBegun(dataFolder)) return readNote(hostFiles.joining(dataFolder));
  refuseUsed(dataFolder);
  return { host: await requestKey(), clients: await requestKey() };
}

/** Call this before sending the keys to the cluster, so that an interrupted join resumes with the same ones. */
export function saveKeys(dataFolder: string, { host, clients, added }: JoinKeys): void {
  replaceFile(hostFiles.joining(dataFolder), JSON.stringify({ format: 1, host, clients, added }));
}

export function isBegun(dataFolder: string): boolean {
  return existsSync(hostFiles.joining(dataFolder));
}

function readNote(path: string): JoinKeys {
  try {
    return v.parse(noteSchema, JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    throw new Problem(
      'JoinNoteUnreadable',
      `Cannot continue joining: ${path} cannot be used (${messageOf(error).split('\n')[0]}). Remove its folder, or give another one with --data.`,
      { cause: error },
    );
  }
}

function refuseUsed(dataFolder: string): void {
  const found = existsSync(dataFolder) ? readdirSync(dataFolder) : [];
  const others = found.filter((name) => name !== 'lost+found' && !name.startsWith(FOLDER_LOCK_NAME));
  if (others.length === 0) return;
  const host = hostIn(dataFolder);
  if (host !== undefined) refuseEvicted(dataFolder, host.host);
  const state =
    host === undefined
      ? `it is not empty (${others.slice(0, 3).join(', ')})`
      : `${host.host} of the cluster ${host.cluster.name} has its data there`;
  throw new Problem('DataFolderInUse', `Cannot join in ${dataFolder}: ${state}. Give another folder with --data.`);
}

function hostIn(dataFolder: string): HostConfig | undefined {
  return existsSync(hostFiles.config(dataFolder)) ? loadConfig(dataFolder) : undefined;
}

/** This machine's configuration, if an interrupted join has already written it. */
export function joinedHost(dataFolder: string): HostConfig | undefined {
  return isBegun(dataFolder) ? hostIn(dataFolder) : undefined;
}

/** Problem('ConfigInvalid') when the other side runs a version that this one does not understand. */
export async function fillJoinFolder(dataFolder: string, keys: JoinKeys, certified: CertifiedHost): Promise<void> {
  const { certificates, authority, configuration, heartbeatKey, votes, tokenSha256 } = certified;
  writeFileSync(hostFiles.heartbeatKey(dataFolder), Buffer.from(heartbeatKey, 'hex'), { mode: 0o600 });
  if (certified.secretsKeys) writeKeyRing(hostFiles.secretsKey(dataFolder), certified.secretsKeys);
  writeFileSync(hostFiles.votes(dataFolder), votes, { mode: 0o600 });
  const config = parseConfig(JSON.stringify(configuration), hostFiles.config(dataFolder));
  const issue = async ({ role }: { readonly role: string }): Promise<Identity> => {
    assert(role === 'host' || role === 'clients', 'A host has two identities');
    return { certificate: certificates[role], key: keys[role].key, ca: authority };
  };
  if (certified.administration !== undefined) {
    const { certificate, key, authorityKey } = certified.administration;
    writeIdentity(clusterFiles.administrator(dataFolder), { certificate, key, ca: authority });
    writeIdentity(clusterFiles.authority(dataFolder), { certificate: authority, key: authorityKey, ca: authority });
  }
  await makeHostFolder(dataFolder, config, issue, tokenSha256);
}

/** Call it when the machine is a node or was refused, so that there is nothing to resume. */
export function forgetKeys(dataFolder: string): void {
  removeFile(hostFiles.joining(dataFolder));
}
