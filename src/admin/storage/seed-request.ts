/** The parameters and the request that the commands which seed a copy share. */
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { requireArchive } from '../../cluster/register/archive-record.ts';
import type { AdminContext } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { flag, name } from '../schemas.ts';
import { storageMethods } from '../storage-methods.ts';
import type { PassiveCopy } from './passive-copy.ts';
import { seedNetwork } from './seed-network.ts';

export const maxBytesPerSecond = z
  .int()
  .min(adminLimits.leastBytesPerSecond, `at least ${adminLimits.leastBytesPerSecond}`)
  .optional()
  .describe('Limits the network bandwidth, so that mail is not slowed down. Default: unlimited.');

export const dataHostNames = z
  .array(name('A replication host name.'))
  .max(2, 'at most two names')
  .optional()
  .describe(
    'The network to seed over: replication host names from Get-ClusteredMailboxServerStatus, such as mbx01-node2/Private, or addresses; one, or one for each end. Default: the best network that is up.',
  );

export const fromArchive = flag(
  'Seeds from the newest base in the archive, and copies only the rest from the active copy. For a slow link between the nodes.',
);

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
