/** Parses the point to restore to: an LSN, or a time, which replication/backup/time-search.ts finds in a log. */
import { parseTime } from '../../admin/parameters/quantities.ts';
import { epochOf, MAX_EPOCH, makeLsn } from '../../base/lsn.ts';
import { Problem } from '../../base/problem.ts';
import type { RestorePoint } from '../../replication/backup/time-search.ts';

/** `2:117` and `8589934709` are LSNs, everything else a time. Problem('ArgumentInvalid') */
export function parseRestorePoint(text: string): RestorePoint {
  const pair = /^(\d{1,7}):(\d{1,10})$/.exec(text);
  if (pair !== null && Number(pair[1]) <= MAX_EPOCH && Number(pair[2]) < 2 ** 32) {
    return { lsn: makeLsn(Number(pair[1]), Number(pair[2])) };
  }
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text)) && epochOf(Number(text)) > 0)
    return { lsn: Number(text) };
  const timeMs = parseTime(text);
  if (timeMs !== undefined) return { timeMs };
  throw new Problem(
    'ArgumentInvalid',
    'Cannot restore: the restore point is not valid. Give an LSN such as 2:117, or a time such as 2026-11-22T14:30:00Z.',
  );
}
