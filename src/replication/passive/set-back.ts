/**
 * Takes a standby copy back to an earlier point before a manual activation, by quarantining the later records. That is
 * possible while its database has not passed the point. Their mail is only returned on request: it may be unwanted.
 */
import { formatLsn } from '../../base/lsn.ts';
import { Problem } from '../../base/problem.ts';
import type { Disk } from '../../log/disk.ts';
import { decodeHeader } from '../../log/log-file.ts';
import { readFrame } from '../../log/record.ts';
import { type RestorePoint, TimeSearch } from '../backup/time-search.ts';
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

/** Looks from the log file on that the database stands in: that one says whether the time lies before it. */
async function lastLsnAt({ log, committedLsn }: CopyFiles, timeMs: number): Promise<number> {
  const search = new TimeSearch(timeMs);
  const generation = (await log.reader.find(committedLsn))?.generation ?? log.firstGeneration;
  for await (const item of log.reader.readFile(generation)) {
    if (item.type === 'record') search.record(readFrame(item.frame));
    else {
      const header = decodeHeader(item.header);
      if (header !== undefined) search.file(header);
    }
  }
  return search.endLsn;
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
