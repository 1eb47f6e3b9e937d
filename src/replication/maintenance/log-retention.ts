/**
 * Decides which closed log files are kept. A reader that continues from the record `lsn` needs that record too, since
 * copies compare it to verify their history. So its file stays, even if it is the last record there.
 *
 * An absent copy must not fill the active copy's disk, as it can be reseeded. So the log kept for other copies has two
 * limits. A size limit applies to absent copies, but not to those that are catching up or being seeded. For all copies,
 * no more is kept than is still free beyond a margin. The log for this copy's database and backups has no limit.
 */
import { replicationLimits } from '../limits.ts';

export interface ClosedFile {
  readonly lastLsn: number;
  readonly sizeBytes: number;
}

/** A reader that continues from the record `lsn`; 0 if its position is unknown. */
export interface LogNeed {
  readonly lsn: number;
  /** Not connected, and not being seeded. */
  readonly isAbsent: boolean;
}

export interface LogBounds {
  /** Closed log files kept behind the newest although nobody is known to need them. */
  readonly keptLogFiles: number;
  readonly absentLogBytes: number;
  /** What is kept for others leaves so much free, and as much again as it takes itself. */
  readonly marginBytes: number;
  /** The newest closed files that a start checks in full. Absent: as in limits.ts. */
  readonly checkedLogFiles?: number;
}

export const logBounds: LogBounds = replicationLimits;

export interface RetentionFacts {
  /** All but the one that records go to; oldest first. */
  readonly files: readonly ClosedFile[];
  /** The database stands here even after a loss of power. */
  readonly checkpointedLsn: number;
  /** Backups allow the log to be cut up to here, this record included. */
  readonly backedUpLsn: number;
  readonly needs: readonly LogNeed[];
  /** On the disk; null: it does not tell. */
  readonly freeBytes: number | null;
}

/** Whether a reader that continues from the record `lsn` needs a file that ends with `lastLsn`. */
export function isNeededFrom(lsn: number, lastLsn: number): boolean {
  return lastLsn >= lsn;
}

export function countUnneeded(facts: RetentionFacts, bounds: LogBounds = logBounds): number {
  const { files, checkpointedLsn, backedUpLsn, needs, freeBytes } = facts;
  const own = Math.min(
    before(files, checkpointedLsn),
    countWhile(files, ({ lastLsn }) => lastLsn <= backedUpLsn),
  );
  // As it is, second after second, while a long log waits for a backup.
  if (own === 0) return 0;
  const present = needs.filter(({ isAbsent }) => !isAbsent).map(({ lsn }) => before(files, lsn));
  const absent = needs.filter(({ isAbsent }) => isAbsent).map(({ lsn }) => before(files, lsn));
  const unneeded = Math.min(
    own,
    Math.max(0, files.length - bounds.keptLogFiles),
    ...present,
    Math.max(Math.min(files.length, ...absent), beyondSize(files, bounds.absentLogBytes)),
  );
  return freeBytes === null ? unneeded : beyondRoom(files, { from: unneeded, to: own }, freeBytes - bounds.marginBytes);
}

/** Counts the files that a reader that continues from `lsn` does not need. */
function before(files: readonly ClosedFile[], lsn: number): number {
  return countWhile(files, ({ lastLsn }) => !isNeededFrom(lsn, lastLsn));
}

/** `isSo` holds of the oldest files and of no later one. */
function countWhile(files: readonly ClosedFile[], isSo: (file: ClosedFile) => boolean): number {
  let [low, high] = [0, files.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isSo(files[middle] as ClosedFile)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** So many of the oldest files go until the others take no more than `mostBytes`. */
function beyondSize(files: readonly ClosedFile[], mostBytes: number): number {
  let bytes = sizeOf(files);
  let count = 0;
  for (; bytes > mostBytes; count++) bytes -= files[count]?.sizeBytes ?? 0;
  return count;
}

/** Files in `range` are kept for others: the oldest go until the rest takes no more than is free then. */
function beyondRoom(files: readonly ClosedFile[], range: { from: number; to: number }, freeBytes: number): number {
  let count = range.from;
  let bytes = sizeOf(files.slice(range.from, range.to));
  let free = freeBytes + sizeOf(files.slice(0, range.from));
  for (; count < range.to && bytes > free; count++) {
    const { sizeBytes = 0 } = files[count] ?? {};
    bytes -= sizeBytes;
    free += sizeBytes;
  }
  return count;
}

function sizeOf(files: readonly ClosedFile[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
