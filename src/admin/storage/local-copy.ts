/**
 * Prepares a second copy on another disk of a host (Local Continuous Replication). The host validates the folder and
 * chooses the port. Every host is notified of the port, and the register stores the folder.
 */
import { Problem } from '../../base/problem.ts';
import { copyName, isOn, LOCAL_PLACE } from '../../cluster/copy-name.ts';
import { placeNode } from '../../cluster/register/configuration/configuration-changes.ts';
import type { CopyTraits, RegisterDocument } from '../../cluster/register/register-document.ts';
import { notifyReachableHosts } from '../cluster-nodes.ts';
import type { AdminContext } from '../context.ts';
import { descriptionMethods } from '../host-methods.ts';
import type { StorageGroup } from '../objects.ts';
import { storageMethods } from '../storage-methods.ts';

export interface LocalCopyRequest {
  readonly group: StorageGroup;
  readonly host: string;
  readonly folder: string;
  readonly activatesItself: boolean;
}

export interface NewCopy {
  readonly copy: string;
  readonly traits?: CopyTraits;
}

/**
 * Prepares everything except the copy's entry in the register.
 * Problem('CopyRefused' | 'FolderUnfit' | 'PortInUse')
 */
export async function prepareLocalCopy(context: AdminContext, order: LocalCopyRequest): Promise<NewCopy> {
  const { group, host, activatesItself } = order;
  const copy = copyName(host, LOCAL_PLACE);
  const cannot = `Cannot create a second copy of ${group.identity} on ${host}`;
  const document = await context.register();
  if (group.record.copies.includes(copy)) {
    throw new Problem('CopyRefused', `${cannot}: it has one, ${copy}. Update-StorageGroupCopy reseeds it.`);
  }
  const request = { storageGroup: group.name, copy, folder: order.folder, others: localFolders(document, host) };
  const { folder, port, isSameDisk } = await context.askHost(host, storageMethods.prepare, request);
  if (isSameDisk) {
    context.reportProgress(
      `Warning: ${folder} is on the same disk as the first copy: a disk failure would destroy both. Use another disk`,
    );
  }
  await tellPort(context, host, copyName(group.name, LOCAL_PLACE), port);
  return { copy, traits: activatesItself ? { folder } : { folder, isManual: true } };
}

/** The folders of this host's copies that are outside its data folder. */
export function localFolders(document: RegisterDocument, host: string): readonly string[] {
  return Object.values(document.storageGroups)
    .flatMap(({ traits = {} }) => Object.entries(traits))
    .flatMap(([copy, { folder }]) => (folder !== undefined && isOn(copy, host) ? [folder] : []));
}

/** An unreachable host reads it from the register later, like the address of a new node. */
async function tellPort(context: AdminContext, host: string, name: string, port: number): Promise<void> {
  const { hosts } = context.configuration;
  const present = hosts.find((each) => each.name === host);
  if (present === undefined || present.copyPorts[name] === port) return;
  const entry = { ...present, copyPorts: { ...present.copyPorts, [name]: port } };
  const addresses = Object.fromEntries(
    context.networks.networks.flatMap(({ name: network, addresses: known }) => {
      const address = known[host];
      return address === undefined ? [] : [[network, address]];
    }),
  );
  const { version } = await context.register();
  const names = hosts.map((each) => each.name);
  const told = await notifyReachableHosts(context, names, descriptionMethods.addHost, { entry, addresses, version });
  if (told.length === names.length) return;
  const { name: _name, ...place } = { ...entry, addresses };
  await context.changeRegister((document) => placeNode(document, host, place));
}
