/**
 * The thread behind Restore-Mailbox: it makes a copy of the backup in a folder of its own, what Exchange calls a
 * recovery storage group, and merges one mailbox of it.
 */
import { join } from 'node:path';
import { workerData } from 'node:worker_threads';
import { FilePackDevice } from '../../host/disk/pack-device.ts';
import { DATABASE_NAME } from '../../host/disk/seed-files.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { Database } from '../../store/database/database.ts';
import { Queries } from '../../store/queries.ts';
import { MailboxMerger, type MergeTarget } from '../merge/merge-mailbox.ts';
import { runThread } from '../merge/merge-thread.ts';
import { assembleCopy } from './assemble-copy.ts';
import { backupMail } from './backup-mail.ts';
import { parseRestorePoint } from './restore-point.ts';

export interface RecoveryOrder {
  readonly from: string;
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
  const copy = await assembleCopy({ from, to, until: point, onProgress });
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
