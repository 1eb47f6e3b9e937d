/**
 * Prepares the location of a new copy on this host. Its folder must be new or empty and, except for shared storage, on
 * a disk of this host. Its port, if it needs one, must be free.
 */
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import type { storageMethods } from '../../admin/storage-methods.ts';
import { errorCode, messageOf, Problem } from '../../base/problem.ts';
import type { RequestOf, ResponseOf } from '../../base/wire/method.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { markShared, SHARED_MARK } from '../../platform/disk/database/database-location.ts';
import { makeFolder } from '../../platform/disk/folders.ts';
import { remoteDiskOf } from '../../platform/disk/remote-folder.ts';
import { copyPortName, NO_OWN_PORT } from '../../platform/network/channels/endpoints.ts';
import { runStorageStep } from './attach-storage.ts';
import { LOCK_TRIAL_NAME } from './storage-lock.ts';

export type CopyLocationRequest = RequestOf<typeof storageMethods.prepare>;

export type CopyLocation = ResponseOf<typeof storageMethods.prepare>;

/** Files that do not make a folder non-empty: the file system's own, and those that an interrupted command left. */
const NOBODYS_FILES: readonly string[] = ['lost+found', SHARED_MARK, LOCK_TRIAL_NAME];

const OWN_DISK =
  'Give a folder on a disk of this host. For storage that all hosts reach there is New-StorageGroup -SharedStoragePath';

/** Problem('FolderUnfit' | 'StorageCommandFailed') */
export async function prepareCopyLocation(
  config: HostConfig,
  dataFolder: string,
  order: CopyLocationRequest,
): Promise<CopyLocation> {
  const { folder: wanted, others = [], storageGroup, sharedToken, inUse } = order;
  const usual = hostFiles.copy(dataFolder, storageGroup);
  if (wanted === undefined || sharedToken !== undefined) makeFolder(usual);
  if (wanted !== undefined && order.attached !== undefined) {
    const port = portFor(config, order);
    await prepareAttached(config.host, dataFolder, wanted, order);
    return { folder: wanted, port, isSameDisk: false, isShared: false };
  }
  if (wanted !== undefined && sharedToken !== undefined && inUse !== undefined) {
    const isShared = isInUse(wanted, sharedToken, inUse);
    return { folder: wanted, port: portFor(config, order), isSameDisk: false, isShared };
  }
  const isForAll = sharedToken !== undefined;
  const folder =
    wanted === undefined ? usual : emptyFolder(wanted, { storageGroup, isForAll }, [dataFolder, ...others]);
  const first = statSync(usual, { throwIfNoEntry: false });
  const port = portFor(config, order);
  const isShared = sharedToken !== undefined && meetsOthers(folder, sharedToken);
  return { folder, port, isSameDisk: first?.dev === statSync(folder).dev, isShared };
}

/** Does not mount the storage to inspect it. Only its owner may do that, and only the register appoints an owner. */
async function prepareAttached(
  host: string,
  dataFolder: string,
  folder: string,
  order: CopyLocationRequest,
): Promise<void> {
  const { storageGroup, others = [] } = order;
  const command = order.attached?.detach;
  const unfit = (state: string): Problem =>
    new Problem('FolderUnfit', `Cannot store ${storageGroup} in ${folder}: ${state}.`);
  if (!isAbsolute(folder)) throw unfit('it is relative. Give an absolute path');
  if (command === undefined) {
    if (!existsSync(folder)) return;
    throw unfit(
      `${host} has this folder, and is not the owner. Unmount it there, or give a folder below the mount point`,
    );
  }
  if (!existsSync(folder))
    throw unfit(`${host} has no such folder. Mount the file system there, and create the folder on it`);
  markShared(emptyFolder(folder, { storageGroup, isForAll: true }, [dataFolder, ...others]));
  const ownFolder = hostFiles.copy(dataFolder, storageGroup);
  makeFolder(ownFolder);
  await runStorageStep({ step: 'detach', command, host, storageGroup, folder, ownFolder });
}

/** Creates no file, because the storage may not be mounted here. */
function isInUse(folder: string, token: string, step: 'leave' | 'find'): boolean {
  const path = join(folder, SHARED_MARK);
  if (!existsSync(path)) return false;
  if (step === 'leave') writeFileSync(path, token, { mode: 0o600 });
  return readFileSync(path, 'utf8') === token;
}

function meetsOthers(folder: string, token: string): boolean {
  const path = join(folder, SHARED_MARK);
  if (existsSync(path) && readFileSync(path, 'utf8') === token) return true;
  writeFileSync(path, token, { mode: 0o600 });
  return false;
}

interface Use {
  readonly storageGroup: string;
  /** The folder is on shared storage, where all hosts of the storage group open the files in turn. */
  readonly isForAll: boolean;
}

function emptyFolder(folder: string, { storageGroup, isForAll }: Use, taken: readonly string[]): string {
  const unfit = (state: string): Problem =>
    new Problem('FolderUnfit', `Cannot create a copy of ${storageGroup} in ${folder}: ${state}.`);
  if (!isAbsolute(folder)) throw unfit('it is relative. Give an absolute path on that host');
  const path = realPath(resolve(folder));
  const near = taken
    .map((each) => realPath(resolve(each)))
    .find((each) => isWithin(each, path) || isWithin(path, each));
  if (near !== undefined) throw unfit(`${near} has files of this host. Give a folder on another disk`);
  const remote = isForAll ? undefined : remoteDiskOf(path);
  if (remote !== undefined) throw unfit(`that is another machine's disk (${remote}). ${OWN_DISK}`);
  try {
    makeFolder(path);
    const [entry] = readdirSync(path).filter((name) => !NOBODYS_FILES.includes(name));
    if (entry !== undefined) throw unfit(`it is not empty (${entry}). Empty it, or give another one`);
    rmdirSync(mkdtempSync(join(path, 'writable-')));
  } catch (error) {
    throw error instanceof Problem ? error : unfit(`${messageOf(error)}. Fix that, or give another folder`);
  }
  return path;
}

/** Resolves the symbolic links in the existing part of `path`, so that two names of one place compare as equal. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch (error) {
    if (errorCode(error) !== 'ENOENT' || dirname(path) === path) return path;
    return join(realPath(dirname(path)), basename(path));
  }
}

function isWithin(outer: string, inner: string): boolean {
  const way = relative(outer, inner);
  return way === '' || (!way.startsWith('..') && !isAbsolute(way));
}

/** Only a copy that already has a port of its own gets one. */
function portFor(config: HostConfig, { storageGroup, copy }: CopyLocationRequest): number {
  return hostEntry(config, config.host).copyPorts[copyPortName(storageGroup, copy)] ?? NO_OWN_PORT;
}
