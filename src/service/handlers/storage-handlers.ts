/** Update-StorageGroupCopy as the host of the copy carries it out. */
import type { storageMethods } from '../../admin/host-methods.ts';
import { Problem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import type { HostCopies } from '../supervision/host-copies.ts';

interface Parts {
  readonly config: HostConfig;
  readonly copies: HostCopies;
  /** Problem('NoQuorum') */
  readRegister(): Promise<RegisterDocument>;
  resume(storageGroup: string, copy: string): Promise<void>;
}

export async function seedCopy(
  parts: Parts,
  order: RequestOf<typeof storageMethods.seed>,
  onProgress: (line: string) => void,
): Promise<void> {
  const { config, copies } = parts;
  const { storageGroup, deleteExistingFiles, manualResume, copy: own = config.host } = order;
  const { storageGroups, version } = await parts.readRegister();
  const group = member(storageGroups, storageGroup);
  const source = group?.active ?? null;
  const refused = (state: string): Problem =>
    new Problem('CannotSeed', `Cannot seed the copy of ${storageGroup} on ${own}: ${state}`);
  if (group === undefined || source === null || source === own)
    throw refused('no other copy is active. Bring the active copy back first.');
  const isInUse = member(group.suspended, own) === undefined && copies.view(storageGroup, own)?.failedMessage === null;
  if (isInUse && !deleteExistingFiles)
    throw refused('it is in use. Suspend it first with Suspend-StorageGroupCopy, or give -DeleteExistingFiles.');
  const { maxBytesPerSecond, network = null, fromArchive = false } = order;
  const copy = await copies.whenOpen(storageGroup, version, own);
  await copy.seed({ source, maxBytesPerSecond, keepLog: false, network, fromArchive }, onProgress);
  if (!manualResume) await parts.resume(storageGroup, own);
}
