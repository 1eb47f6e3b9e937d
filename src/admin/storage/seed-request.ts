/** The request that the commands which seed a copy share. */
import { Problem } from '../../base/problem.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { requireArchive } from '../../cluster/register/archive-record.ts';
import type { AdminContext } from '../context.ts';
import { storageMethods } from '../storage-methods.ts';
import type { PassiveCopy } from './passive-copy.ts';
import { seedNetwork } from './seed-network.ts';

export interface SeedParameters {
  readonly MaxBytesPerSecond?: number | undefined;
  readonly DataHostNames?: readonly string[] | undefined;
  readonly FromArchive?: boolean;
  readonly deleteExistingFiles: boolean;
  readonly manualResume: boolean;
}

/** Resolves when the copy is seeded. Problem('CannotSeed' | 'DataHostNameUnknown' | 'Unreachable' | ...) */
export async function requestSeed(
  context: AdminContext,
  { group, host }: PassiveCopy,
  parameters: SeedParameters,
): Promise<void> {
  const { deleteExistingFiles, manualResume, MaxBytesPerSecond, DataHostNames = [], FromArchive = false } = parameters;
  if (group.record.sharedStorage) {
    const state =
      'its files are on shared storage, and every host has the same. Restore-Mailbox takes mail from a backup';
    throw new Problem('CannotSeed', `Cannot reseed a copy of ${group.identity}: ${state}.`);
  }
  if (FromArchive) requireArchive(await context.register(), `seed ${group.identity} from the archive`);
  const network = await seedNetwork(context, DataHostNames, {
    target: hostOf(host),
    source: group.record.active && hostOf(group.record.active),
  });
  if (network !== null) context.reportProgress(`the seed uses the network ${network}`);
  const rate = MaxBytesPerSecond ?? null;
  const request = { storageGroup: group.name, deleteExistingFiles, manualResume, maxBytesPerSecond: rate, network };
  await context.askHost(host, storageMethods.seed, { ...request, ...(FromArchive && { fromArchive: true }) }, (line) =>
    context.reportProgress(line),
  );
}
