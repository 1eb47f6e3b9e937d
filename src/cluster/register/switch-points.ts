/**
 * Where epochs that began without a gap of UIDs went on from (C14). Another copy may hold records behind such a point.
 * Nobody was answered for them, and the later epoch has given their UIDs to other messages. A copy that follows learns
 * this from the active one. A copy that takes over with a loss has only the register to ask.
 */
import type { CopyView } from '../copy-control.ts';
import { MAX_SWITCH_POINTS } from '../limits.ts';
import { member, type RegisterDocument, type StorageGroupRecord, type SwitchPoint } from './register-document.ts';

type LogEnd = Pick<CopyView, 'durableLsn' | 'logEpoch'>;

/**
 * Part of the change from `before` to `taken`, by a copy whose log ends at `end`: the version is not raised again.
 */
export function withSwitchPoint(
  before: RegisterDocument,
  taken: RegisterDocument,
  storageGroup: string,
  end: LogEnd,
): RegisterDocument {
  const [was, group] = [before, taken].map(({ storageGroups }) => member(storageGroups, storageGroup));
  if (was === undefined || group === undefined || group.sharedStorage || group.copies.length === 1) return taken;
  const lsn = Math.max(end.durableLsn, group.hint.lsn);
  const leavesGap = Math.max(group.lossy?.epoch ?? 0, group.unverified?.epoch ?? 0) > (end.logEpoch ?? 0);
  if (leavesGap || lsn === 0) return taken;
  const switchPoints = bounded([...stillNeeded(was), { epoch: group.epoch, lsn }]);
  return { ...taken, storageGroups: { ...taken.storageGroups, [storageGroup]: { ...group, switchPoints } } };
}

/** The earliest one of the epochs that a log knows nothing of. */
export function missedSwitchPoint(group: StorageGroupRecord, logEpoch = 0): SwitchPoint | undefined {
  const missed = (group.switchPoints ?? []).filter(({ epoch }) => epoch > logEpoch);
  return missed.toSorted((one, other) => one.lsn - other.lsn)[0];
}

/** Whoever is in sync has reached the hint, and so has passed every point before it. */
function stillNeeded({ switchPoints = [], copies, inSync, hint }: StorageGroupRecord): readonly SwitchPoint[] {
  const areAllInSync = copies.every((copy) => inSync.includes(copy));
  return switchPoints.filter(({ lsn }) => !areAllInSync || lsn >= hint.lsn);
}

/** The two oldest become one. A copy that missed so many puts more aside than it had to, and never less. */
function bounded(points: readonly SwitchPoint[]): readonly SwitchPoint[] {
  const [first, second, ...rest] = points;
  if (points.length <= MAX_SWITCH_POINTS || first === undefined || second === undefined) return points;
  return [{ epoch: second.epoch, lsn: Math.min(first.lsn, second.lsn) }, ...rest];
}
