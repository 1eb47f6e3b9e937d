/**
 * Adds a copy of a storage group. It enters the register suspended, so that it does not follow a log whose start no
 * longer exists. After seeding, it joins the in-sync set automatically.
 */
import { isDeepStrictEqual } from 'node:util';
import { Problem } from '../../base/problem.ts';
import { copyName, hostOf, LOCAL_PLACE } from '../../cluster/copy-name.ts';
import { addCopy } from '../../cluster/register/configuration/configuration-changes.ts';
import { countingLog, isVacant } from '../../cluster/register/failover/witness-log.ts';
import { traitsOf } from '../../cluster/register/register-document.ts';
import type { AdminContext } from '../context.ts';
import { findStorageGroup, quoted, type StorageGroup, sameName } from '../objects.ts';
import { hasSecondMachine } from '../protection/protection.ts';
import { type NewCopy, prepareLocalCopy } from './local-copy.ts';
import type { PassiveCopy } from './passive-copy.ts';
import { requestSeed, type SeedParameters } from './seed-request.ts';
import { lagOf } from './standby-lag.ts';
import { prepareHost, shareWithHost } from './storage-group-list.ts';

const NOT_SEEDED = 'It is new and not seeded yet: Update-StorageGroupCopy';

export async function makeCopy(context: AdminContext, order: CopyRequest): Promise<void> {
  const group = findStorageGroup(await context.register(), order.Identity);
  const begun = copyBegun(group, order);
  if (begun !== undefined) return await seedNew(context, { group, host: begun }, order);
  const present = copyInFolder(group, order);
  if (present !== undefined) return context.reportProgress(`${present} already exists in this folder`);
  if (group.record.sharedStorage) return await shareFiles(context, group, order);
  const { copy, traits } = await newCopy(context, group, order);
  const isAdded = await context.changeRegister((document) => addCopy(document, group.name, copy, NOT_SEEDED, traits));
  if (!isAdded) throw cannot(group, copy, 'it has one. Update-StorageGroupCopy reseeds it');
  await seedNew(context, { group, host: copy }, order);
}

async function seedNew(context: AdminContext, copy: PassiveCopy, order: CopyRequest): Promise<void> {
  context.reportProgress(`${copy.host} has a copy of ${copy.group.identity}`);
  if (order.SeedingPostponed) return;
  await requestSeed(context, copy, { ...order, deleteExistingFiles: false, manualResume: false });
}

/**
 * The requested copy, if an earlier command has created it but was interrupted before the seed, or postponed the seed.
 */
function copyBegun(group: StorageGroup, order: CopyRequest): string | undefined {
  const { StandbyMachine: machine, CopyLogFolderPath: folder } = order;
  const copy = folder === undefined ? sameName(group.record.copies, machine ?? '') : copyInFolder(group, order);
  if (copy === undefined || group.record.suspended[copy] !== NOT_SEEDED) return undefined;
  return isDeepStrictEqual(traitsOf(group.record, copy).standby, lagOf(order)) ? copy : undefined;
}

/** On shared storage there is one set of files, so this only adds a host that may open them. */
async function shareFiles(context: AdminContext, group: StorageGroup, order: CopyRequest): Promise<void> {
  const { StandbyMachine: machine = ownerOf(group) ?? '', CopyLogFolderPath: folder } = order;
  if (folder !== undefined || lagOf(order) !== undefined) {
    const next = 'Create another storage group with copies, and move the mailboxes with Move-Mailbox';
    throw cannot(group, machine, `its files are on shared storage, which has no copies. ${next}`);
  }
  const host = await nodeCalled(context, group, machine, true);
  if (group.record.copies.includes(host)) throw cannot(group, host, 'it already shares the files. Name another host');
  await shareWithHost(context, group, host);
  context.reportProgress(`${host} may serve ${group.identity} from now on`);
}

/**
 * Exchange has two commands for a second copy, one for the database and one for the log. The second one finds that the
 * copy exists.
 */
function copyInFolder(group: StorageGroup, { StandbyMachine: machine, CopyLogFolderPath: folder }: CopyRequest) {
  const host = machine ?? ownerOf(group);
  const copy = copyName(host ?? '', LOCAL_PLACE);
  return folder !== undefined && group.record.traits?.[copy]?.folder === folder ? copy : undefined;
}

export interface CopyRequest extends Pick<SeedParameters, 'MaxBytesPerSecond' | 'DataHostNames'> {
  readonly Identity: string;
  readonly SeedingPostponed: boolean;
  readonly StandbyMachine?: string | undefined;
  readonly CopyLogFolderPath?: string | undefined;
  readonly CopySystemFolderPath?: string | undefined;
  readonly ReplayLagTime?: string | undefined;
  readonly TruncationLagTime?: string | undefined;
  readonly AutomaticActivation: boolean;
}

async function newCopy(context: AdminContext, group: StorageGroup, place: CopyRequest): Promise<NewCopy> {
  const { StandbyMachine: machine, CopyLogFolderPath: folder, CopySystemFolderPath: system = folder } = place;
  if (system !== folder) {
    throw new Problem(
      'FolderUnfit',
      `Cannot create a copy of ${group.identity}: all files of a copy are in one folder. Give -CopyLogFolderPath, and the same for -CopySystemFolderPath or nothing.`,
    );
  }
  const host = machine ?? (folder === undefined ? undefined : ownerOf(group));
  if (host === undefined) {
    throw new Problem(
      'PlaceMissing',
      `Cannot create a copy of ${group.identity}: no location was given. -StandbyMachine names another host, -CopyLogFolderPath a folder on another disk of the active host.`,
    );
  }
  const standby = lagOf(place);
  if (folder === undefined) {
    const copy = await hostForCopy(context, group, host, standby !== undefined);
    await prepareHost(context, group, copy);
    return standby === undefined ? { copy } : { copy, traits: { standby } };
  }
  if (standby !== undefined) {
    throw cannot(group, host, 'a standby copy needs a host of its own. Leave out the folder, or the lag');
  }
  const known = await nodeCalled(context, group, host);
  if (!group.record.copies.includes(known)) {
    throw cannot(group, known, "a host's first copy must be in its data folder. Leave out the folder");
  }
  return await prepareLocalCopy(context, { group, host: known, folder, activatesItself: place.AutomaticActivation });
}

function ownerOf({ record }: StorageGroup): string | undefined {
  const owner = record.active ?? record.givenUpBy;
  return owner === undefined ? undefined : hostOf(owner);
}

/** Problem('CopyRefused' | 'HostNotFound') */
async function hostForCopy(
  context: AdminContext,
  group: StorageGroup,
  machine: string,
  isStandby: boolean,
): Promise<string> {
  const host = await nodeCalled(context, group, machine, isStandby);
  if (!group.record.copies.includes(host)) return host;
  const next = isStandby
    ? 'A standby copy is on another host; Add-ClusterNode adds one'
    : 'Update-StorageGroupCopy reseeds it; -CopyLogFolderPath names a folder on another disk for a second one';
  throw cannot(group, host, `it has one. ${next}`);
}

/** The named node, if it may get a copy now. Problem('CopyRefused' | 'HostNotFound') */
async function nodeCalled(
  context: AdminContext,
  group: StorageGroup,
  machine: string,
  isStandby = false,
): Promise<string> {
  const hosts = await context.hostReports();
  const names = hosts.map(({ host }) => host);
  const host = sameName(names, machine);
  const report = hosts.find((each) => each.host === host);
  if (host === undefined || report === undefined) {
    throw new Problem(
      'HostNotFound',
      `Cannot find host ${quoted(machine)}: the known hosts are ${names.join(', ')}. Add-ClusterNode adds it.`,
    );
  }
  if (!report.roles.includes('mailbox'))
    throw cannot(group, host, 'it does not have the mailbox role. Name another host');
  if (!report.reachable) throw cannot(group, host, 'it does not answer. Start it first', true);
  // Once a second machine has a copy or a witness log that counts, sync-strict needs no further one.
  const { record } = group;
  const hasSecond = isVacant(record) ? countingLog(record) !== undefined : hasSecondMachine(record);
  if (record.mode === 'sync-strict' && !isStandby && !hasSecond) {
    throw cannot(
      group,
      host,
      'the mode is sync-strict, and mail would be refused until the new copy has caught up. Set-StorageGroup -ReplicationMode sync first, sync-strict again when it is Healthy',
    );
  }
  return host;
}

function cannot(group: StorageGroup, host: string, state: string, temporary = false): Problem {
  return new Problem('CopyRefused', `Cannot create a copy of ${group.identity} on ${host}: ${state}.`, { temporary });
}
