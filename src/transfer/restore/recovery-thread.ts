/**
 * The thread behind Restore-Mailbox: it makes a copy of the backup in a folder of its own, what Exchange calls a
 * recovery storage group, and merges one mailbox of it.
 */
import { join } from 'node:path';
import { workerData } from 'node:worker_threads';
import { type ArchiveAccess, openForRestore } from '../../host/archive/open-archive.ts';
import { FilePackDevice } from '../../host/disk/pack-device.ts';
import { DATABASE_NAME } from '../../host/disk/seed-files.ts';
import { historiesIn, historyAtTime } from '../../replication/archive/histories.ts';
import { streamsIn } from '../../replication/archive/stream.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { Database } from '../../store/database/database.ts';
import { Queries } from '../../store/queries.ts';
import { MailboxMerger, type MergeTarget } from '../merge/merge-mailbox.ts';
import { runThread } from '../merge/merge-thread.ts';
import { type AssembleOptions, assembleCopy } from './assemble-copy.ts';
import { assembleFromArchive, chooseStream } from './assemble-from-archive.ts';
import { backupMail } from './backup-mail.ts';
import { parseRestorePoint } from './restore-point.ts';

interface OwnArchive {
  readonly access: ArchiveAccess;
  /** The one that the cluster writes. */
  readonly history: string;
  readonly storageGroup: string;
}

export interface RecoveryOrder {
  /** A folder of backups, or the archive. */
  readonly from: string | OwnArchive;
  /** The recovery copy's folder: not there, or empty. */
  readonly to: string;
  readonly until: string | null;
  /** The mailbox as the backup calls it. */
  readonly source: string;
  readonly target: MergeTarget;
}

await runThread(async (port, onProgress) => {
  const { from, to, until, source, target } = workerData as RecoveryOrder;
  const point = until === null ? undefined : parseRestorePoint(until);
  const order = { to, until: point, onProgress };
  const copy =
    typeof from === 'string' ? await assembleCopy({ ...order, from }) : await fromArchive(from, order, source);
  const signature = Buffer.from(copy.signature, 'hex');
  const database = new Database({ path: join(to, DATABASE_NAME), signature });
  const packs = new Packs(new FilePackDevice(join(to, 'packs')));
  try {
    const mail = backupMail({ queries: new Queries(database), packs }, source);
    return { ...(await new MailboxMerger(mail, target, port).run(onProgress)), lsn: copy.lsn };
  } finally {
    database.close();
    packs.close();
  }
});

async function fromArchive(archive: OwnArchive, order: Omit<AssembleOptions, 'from'>, ofMailbox: string) {
  const { until } = order;
  const top = openForRestore(archive.access);
  const isTime = until !== undefined && 'timeMs' in until;
  const history = top.below(
    isTime ? historyAtTime(await historiesIn(top), archive.history, until.timeMs) : archive.history,
  );
  const stream = chooseStream(await streamsIn(history), archive.storageGroup, until);
  const { lsn } = await assembleFromArchive(history, {
    ...order,
    ...stream,
    acceptsLess: false,
    bodies: { ofMailbox },
  });
  return { lsn, signature: stream.signature };
}
