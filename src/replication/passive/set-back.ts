/**
 * Takes a standby copy back to an earlier point before a manual activation, by quarantining the later records. That is
 * possible while its database has not passed the point. Their mail is only returned on request: it may be unwanted.
 */
import { formatLsn } from '../../base/lsn.ts';
import { Problem } from '../../base/problem.ts';
import type { Disk } from '../../log/disk.ts';
import { lastLsnAt, type RestorePoint } from '../backup/time-search.ts';
import type { CopyFiles } from '../copy-files.ts';
import { freshQuarantine } from '../seeding/seed-staging.ts';

/**
 * Returns the new last LSN. The copy must not be following. Problem('RestorePointPassed' | 'LogCutImpossible' | …)
 * leaves it unchanged.
 */
export async function setBack(files: CopyFiles, disk: Disk, point: RestorePoint): Promise<number> {
  await files.log.durable(files.log.endLsn);
  const lsn = 'lsn' in point ? point.lsn : await lastLsnAt(files, point.timeMs);
  if (lsn === 0 || lsn < files.committedLsn) throw passed(files.committedLsn);
  if (lsn < files.endLsn)
    await files.endAt(lsn, { folder: await freshQuarantine(disk, `behind-${lsn}`), returns: false });
  return files.endLsn;
}

function passed(databaseLsn: number): Problem {
  const why =
    databaseLsn === 0
      ? 'it is before the oldest record of this copy'
      : `the database of this copy is at ${formatLsn(databaseLsn)} already, which is later`;
  return new Problem(
    'RestorePointPassed',
    `Cannot go back to that point: ${why}. Choose a later point, or restore a backup.`,
  );
}
