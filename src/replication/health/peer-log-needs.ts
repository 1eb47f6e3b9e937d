/**
 * Works out from where other copies need this copy's log. The active copy knows their positions, and one that has not
 * connected since the activation may need everything. A passive copy keeps what the active one keeps, so that other
 * copies find the same files after a failover. Without an active copy it deletes nothing, and its log does not grow.
 * The archive and the start of a new witness log count as absent copies, with the same limits.
 */
import type { ActiveCopy } from '../active/active-copy.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { LogNeed } from '../maintenance/log-retention.ts';
import type { Follower } from '../passive/follower.ts';

export function othersNeeds(
  files: CopyFiles,
  active: Pick<ActiveCopy, 'logNeeds'> | undefined,
  follower: Pick<Follower, 'state'> | undefined,
  archivedLsn?: number,
): readonly LogNeed[] {
  if (active === undefined) return [{ lsn: neededByActive(files, follower), isAbsent: false }];
  const { copies, heldLsns, baseLsn } = active.logNeeds();
  return [
    ...copies.map(({ durableLsn: lsn, isAbsent }) => ({ lsn, isAbsent })),
    ...heldLsns.map((lsn) => ({ lsn, isAbsent: false })),
    ...[archivedLsn, baseLsn].flatMap((lsn) => (lsn === undefined ? [] : [{ lsn, isAbsent: true }])),
  ];
}

/** The last LSN of the oldest local file that the active copy still has too. */
function neededByActive(files: CopyFiles, follower: Pick<Follower, 'state'> | undefined): number {
  const { following = false, progress = null } = follower?.state ?? {};
  if (!following || progress === null || !files.isOpen) return 0;
  const { firstGeneration } = progress;
  return files.log.closedFiles.find(({ generation }) => generation >= firstGeneration)?.lastLsn ?? files.endLsn;
}
