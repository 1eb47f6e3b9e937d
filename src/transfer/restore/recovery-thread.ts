/** The thread of Restore-Mailbox: merges a mailbox from a temporary copy (Exchange's recovery storage group). */
import { rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { workerData } from 'node:worker_threads';
import type { transferMethods } from '../../admin/transfer-methods.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { type ArchiveAccess, openForRestore } from '../../platform/archive/open-archive.ts';
import { backupsIn, folderOfBackups } from '../../platform/disk/backup-folder.ts';
import { DATABASE_NAME } from '../../platform/disk/database/seed-files.ts';
import { FilePackDevice } from '../../platform/disk/packs/pack-device.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { historiesIn, historyAtTime } from '../../replication/archive/histories.ts';
import { streamsIn } from '../../replication/archive/stream.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { Database } from '../../store/database/database.ts';
import { runThread } from '../merge/merge-thread.ts';
import { type AssembleOptions, assembleCopy } from './assemble-copy.ts';
import { assembleFromArchive, chooseStream } from './assemble-from-archive.ts';
import { type RecoveryCopy, restoreMailbox } from './restore-mailbox.ts';
import { parseRestorePoint } from './restore-point.ts';

interface OwnArchive {
  readonly access: ArchiveAccess;
  /** The id of the history that the cluster writes to. */
  readonly history: string;
}

export interface RecoveryJob extends RequestOf<typeof transferMethods.restoreMailbox> {
  /** A folder of backups, or the archive. */
  readonly from: string | OwnArchive;
  /** The recovery copy's folder. It must be absent or empty. */
  readonly to: string;
}

await runThread(async (port, onProgress) => {
  const order = workerData as RecoveryJob;
  const { from, to } = order;
  const until = order.until === null ? undefined : parseRestorePoint(order.until);
  const assembly = { to, until, onProgress };
  const open = async (storageGroup: string, mailbox: string): Promise<RecoveryCopy> => {
    rmSync(to, { recursive: true, force: true });
    const { lsn, signature, endMs } = await (typeof from === 'string'
      ? fromBackups({ ...assembly, from: join(from, storageGroup) })
      : fromArchive({ ...from, storageGroup }, assembly, mailbox));
    const database = new Database({ path: join(to, DATABASE_NAME), signature: Buffer.from(signature, 'hex') });
    const packs = new Packs(new FilePackDevice(join(to, 'packs')));
    const close = (): void => {
      database.close();
      packs.close();
    };
    const wantedMs = until !== undefined && 'timeMs' in until ? until.timeMs : Number.POSITIVE_INFINITY;
    return { database, packs, lsn, asOfMs: endMs && Math.min(endMs, wantedMs), close };
  };
  const storageGroups = await storageGroupsOf(order, until !== undefined && !('timeMs' in until));
  return await restoreMailbox(order, { storageGroups, open }, port, onProgress);
});

/**
 * The storage groups whose backups are searched. An LSN is valid in one storage group's log only. If the source is a
 * path, the results are names of folders in it.
 */
async function storageGroupsOf(order: RecoveryJob, isPosition: boolean): Promise<readonly string[]> {
  const { from, storageGroup, sourceGroup, otherGroups = [] } = order;
  const likely = [storageGroup, ...otherGroups];
  if (typeof from !== 'string') return isPosition || sourceGroup !== undefined ? [sourceGroup ?? storageGroup] : likely;
  const found = await backupsIn(from, machineClock);
  if (isPosition || found.length <= 1) return [relative(from, await folderOfBackups(from, machineClock, storageGroup))];
  return [...new Set([...likely.filter((name) => found.includes(name)), ...found])];
}

/** A backup does not say when a position within it was reached. */
async function fromBackups(order: AssembleOptions) {
  const { until, onProgress } = order;
  const { lsn, signature, takenMs } = await assembleCopy(order);
  if (until !== undefined && 'timeMs' in until && until.timeMs > takenMs)
    onProgress(`Warning: the backups end at ${new Date(takenMs).toISOString()}, before the restore point`);
  return { lsn, signature, endMs: until !== undefined && 'lsn' in until ? undefined : takenMs };
}

async function fromArchive(
  archive: OwnArchive & { readonly storageGroup: string },
  order: Omit<AssembleOptions, 'from'>,
  ofMailbox: string,
) {
  const { until } = order;
  const top = openForRestore(archive.access, order.onProgress);
  const isTime = until !== undefined && 'timeMs' in until;
  const history = top.below(
    isTime ? historyAtTime(await historiesIn(top), archive.history, until.timeMs) : archive.history,
  );
  const stream = chooseStream(await streamsIn(history), archive.storageGroup, until);
  const { lsn, sentMs } = await assembleFromArchive(history, {
    ...order,
    ...stream,
    acceptsLess: false,
    bodies: { ofMailbox },
  });
  return { lsn, signature: stream.signature, endMs: sentMs };
}
