/**
 * The storage groups and the port of each copy. They are stored in the register, which every holdfast.yaml follows.
 */
import { randomUUID } from 'node:crypto';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import {
  addCopy,
  addStorageGroup,
  setFenceCommand,
  setTraits,
} from '../../cluster/register/configuration/configuration-changes.ts';
import { forgetPorts, setPorts } from '../../cluster/register/configuration/description.ts';
import { organisationOf } from '../../cluster/register/configuration/organisation.ts';
import { compose } from '../../cluster/register/failover/changes.ts';
import {
  type Attachment,
  type RegisterDocument,
  type ReplicationMode,
  traitsOf,
} from '../../cluster/register/register-document.ts';
import { spreadDescription } from '../cluster-nodes.ts';
import type { AdminContext } from '../context.ts';
import { hostNotFound, isCalled, type StorageGroup, sameName, storageGroupsOf } from '../objects.ts';
import { spreadOrganisation } from '../organisation.ts';
import { storageMethods } from '../storage-methods.ts';
import { untilReplicated } from '../until-applied.ts';
import { localFolders } from './local-copy.ts';
import { mustKeepLocks } from './storage-locks.ts';

/** By host. */
type Ports = Readonly<Record<string, number>>;

/**
 * Prepares a copy of a new storage group on each of `hosts`, or one set of files in `place`. Each host reports a free
 * port.
 * Problem('HostNotFound' | 'PortInUse' | 'FolderUnfit' | 'StorageNotShared' | 'StorageForgetsLocks' | …)
 */
async function prepareHosts(
  context: AdminContext,
  storageGroup: string,
  hosts: readonly string[],
  place?: SharedStorage,
): Promise<Ports> {
  if (place?.attachment !== undefined)
    return await prepareAttached(context, storageGroup, hosts, place.folder, place.attachment.detach);
  const shared = place === undefined ? {} : { folder: place.folder, sharedToken: randomUUID() };
  const ports: Record<string, number> = {};
  const document = await context.register();
  for (const host of hosts) {
    const order = { storageGroup, copy: host, ...shared, ...(place && { others: localFolders(document, host) }) };
    const { port, isShared } = await context.askHost(host, storageMethods.prepare, order);
    if (place !== undefined && host !== hosts[0] && isShared !== true) {
      const state = `${host} sees a different folder there than ${hosts[0] ?? ''}. Mount the same storage on both`;
      throw new Problem('StorageNotShared', `Cannot share ${place.folder}: ${state}.`);
    }
    ports[host] = port;
  }
  if (place !== undefined) await mustKeepLocks(context, { folder: place.folder, hosts }, place.fence);
  return ports;
}

/**
 * The administrator has mounted the storage on the first host. That host is asked last, so that the storage is still
 * mounted if another host refuses.
 */
async function prepareAttached(
  context: AdminContext,
  storageGroup: string,
  hosts: readonly string[],
  folder: string,
  detach: string,
): Promise<Ports> {
  const ports: Record<string, number> = {};
  const document = await context.register();
  for (const copy of hosts.toReversed()) {
    const attached = copy === hosts[0] ? { detach } : {};
    const order = { storageGroup, copy, folder, attached, others: localFolders(document, copy) };
    const { port } = await context.askHost(copy, storageMethods.prepare, order);
    ports[copy] = port;
  }
  return ports;
}

/**
 * Lets one more host serve a storage group on shared storage, after checking that it reaches the files. A folder of the
 * same name with nothing mounted would be an empty storage group.
 * Problem('HostsSilent' | 'StorageNotShared' | 'StorageForgetsLocks')
 */
export async function shareWithHost(context: AdminContext, group: StorageGroup, host: string): Promise<void> {
  const { copies, active, fenceCommand = null, attachment } = group.record;
  // Only the owner sees an attached file system. A host that mounts another one finds no files, and gives it up.
  const isOnAll = attachment === undefined;
  const owner = active ?? copies[0] ?? '';
  const { folder = '' } = traitsOf(group.record, owner);
  const ask = async (copy: string, inUse: 'leave' | 'find') => {
    const order = { storageGroup: group.name, copy, folder, sharedToken, ...(isOnAll ? { inUse } : { attached: {} }) };
    return await context.askHost(copy, storageMethods.prepare, order);
  };
  const sharedToken = randomUUID();
  if (isOnAll) await ask(owner, 'leave');
  const { port, isShared } = await ask(host, 'find');
  if (isOnAll && isShared !== true) {
    const state = `${host} does not see the files of ${owner} there. Mount the same storage on both`;
    throw new Problem('StorageNotShared', `Cannot share ${folder}: ${state}.`);
  }
  if (isOnAll) await mustKeepLocks(context, { folder, hosts: [owner, host] }, fenceCommand);
  await notePort(context, group.name, host, port);
  await context.changeRegister((document) => addCopy(document, group.name, host, undefined, { folder }));
}

/** A host that was left out when the storage group was created has neither a folder nor a port for it. */
export async function prepareHost(context: AdminContext, { name, record }: StorageGroup, host: string): Promise<void> {
  const isListed = context.configuration.hosts.find((each) => each.name === host)?.copyPorts[name] !== undefined;
  if (isListed && (record.ports === undefined || Object.hasOwn(record.ports, host))) return;
  const { port } = await context.askHost(host, storageMethods.prepare, { storageGroup: name, copy: host });
  await notePort(context, name, host, port);
}

async function notePort(context: AdminContext, storageGroup: string, host: string, port: number): Promise<void> {
  await context.changeRegister((document) => setPorts(document, storageGroup, { [host]: port }));
  await spreadDescription(context);
}

export interface MadeStorageGroup {
  readonly name: string;
  /** The hosts with a copy. The first one gets the active copy. */
  readonly copies: readonly string[];
  readonly mode: ReplicationMode;
  readonly shared: SharedStorage | undefined;
}

/** A new folder that all hosts of the storage group reach. */
export interface SharedStorage {
  readonly folder: string;
  readonly fence: string | null;
  /** If absent, all hosts have the storage mounted. */
  readonly attachment?: Attachment;
}

type Change = (document: RegisterDocument) => RegisterDocument | undefined;

/** Creates the storage group in the register, together with `changes`. */
export async function makeStorageGroup(
  context: AdminContext,
  { name, copies, mode, shared }: MadeStorageGroup,
  changes: readonly Change[],
): Promise<void> {
  // Synchronise the settings first, or the new storage group would count as one whose settings differ.
  if (organisationOf(await context.register()).version === 0) await spreadOrganisation(context);
  await mustAnswer(context, name, copies);
  const ports = await prepareHosts(context, name, copies, shared);
  const group = { name, copies, mode, sharedStorage: shared !== undefined, circularLogging: true };
  await context.changeRegister((current) =>
    compose(current, [
      (each) => forgetPorts(each, name),
      (each) => addStorageGroup(each, { ...group, attachment: shared?.attachment }),
      (each) => setPorts(each, name, ports),
      ...changes,
      ...(shared === undefined ? [] : placeFiles(name, copies, shared)),
    ]),
  );
  if (await spreadDescription(context)) context.reportProgress(`every host knows ${name}`);
  await untilReplicated(context, name);
  await spreadOrganisation(context);
}

/** Only a host itself can create the folder of its copy, and say which port is free. Problem('HostsSilent') */
async function mustAnswer(context: AdminContext, name: string, hosts: readonly string[]): Promise<void> {
  const silent = (await context.hostReports()).filter(({ host, reachable }) => hosts.includes(host) && !reachable);
  if (silent.length === 0) return;
  throw temporaryProblem(
    'HostsSilent',
    `Cannot create storage group ${name}: no answer from ${silent.map(({ host }) => host).join(', ')}, which would get a copy. Start the hosts that are down, or name only running machines; Enable-StorageGroupCopy adds the others later.`,
  );
}

function placeFiles(name: string, copies: readonly string[], { folder, fence }: SharedStorage): readonly Change[] {
  const places = copies.map(
    (copy): Change =>
      (each) =>
        setTraits(each, name, copy, { folder }),
  );
  return [(each) => setFenceCommand(each, name, fence), ...places];
}

/**
 * Refuses an existing name, after completing what an interrupted command has left undone for that storage group.
 * Problem('StorageGroupRefused')
 */
export async function refuseTaken(context: AdminContext, document: RegisterDocument, name: string): Promise<void> {
  const taken = storageGroupsOf(document).find((other) => isCalled(other, name));
  if (taken === undefined) return;
  await spreadOrganisation(context);
  throw refused(
    name,
    'create',
    `${taken.identity} ${sameName([taken.shownName], name) ? 'already exists' : 'was created with this name'}`,
  );
}

/** The names as the configuration spells them, without duplicates. Problem('HostNotFound') */
export function machinesNamed({ configuration }: AdminContext, wanted: readonly string[]): readonly string[] {
  const known = configuration.hosts.filter(({ roles }) => roles.includes('mailbox')).map((host) => host.name);
  const machines = wanted.map((machine) => {
    const found = sameName(known, machine);
    if (found === undefined) throw hostNotFound(machine, known);
    return found;
  });
  return [...new Set(machines)];
}

/** A storage group's name is also the name of a folder on every host. */
export const STORAGE_GROUP_NAME = /^[\p{L}\p{N}][\p{L}\p{M}\p{N} _-]{0,62}[\p{L}\p{M}\p{N}]$|^[\p{L}\p{N}]$/u;

export function refused(name: string, verb: string, state: string): Problem {
  return new Problem('StorageGroupRefused', `Cannot ${verb} storage group ${name}: ${state}.`);
}
