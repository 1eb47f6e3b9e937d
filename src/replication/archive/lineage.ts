/**
 * Finds the sequence of batches that leads to a record. After a lossy failover the archive has records that the cluster
 * has given up, and batches overlap where two copies sent the same records. An LSN is never used twice in one folder
 * (branches.ts), and each batch names the record before its first one. So there is exactly one path back from any
 * record, and it passes no record that was given up.
 */
import { epochOf } from '../../base/lsn.ts';
import type { Base, Batch } from './stream.ts';

/** All records of `batch` up to `throughLsn`. */
export interface Step {
  readonly batch: Batch;
  readonly throughLsn: number;
}

export interface RestorePlan {
  readonly base: Base;
  /** The steps from the base's log file to `lsn`, in log order. */
  readonly steps: readonly Step[];
  readonly lsn: number;
}

export interface Contents {
  /** Both lists are sorted by LSN. */
  readonly bases: readonly Base[];
  readonly batches: readonly Batch[];
}

/** Plans a restore from the newest base that leads to `lsn`. Undefined if none does. */
export function planTo({ bases, batches }: Contents, lsn: number): RestorePlan | undefined {
  return planAlong(bases, walkBack(batches, batches.length, lsn).steps);
}

/** Plans a restore to `lsn`, or else to the latest earlier record that can be restored. */
export function planUpTo({ bases, batches }: Contents, lsn: number): RestorePlan | undefined {
  for (let [count, headLsn] = [batches.length, lsn]; ;) {
    const { steps, unseen } = walkBack(batches, count, headLsn);
    const plan = planAlong(bases, steps);
    const beforeGap = batches[unseen - 1];
    if (plan !== undefined || beforeGap === undefined) return plan;
    [count, headLsn] = [unseen, beforeGap.lastLsn];
  }
}

/** Walks back from the highest record up to `lsn`. At a gap it continues with the preceding batch. */
export function stepsAcrossGaps(batches: readonly Batch[], lsn: number): Step[] {
  let found: Step[] = [];
  for (let [count, headLsn] = [batches.length, lsn]; ;) {
    const { steps, unseen } = walkBack(batches, count, headLsn);
    found = [...steps, ...found];
    const beforeGap = batches[unseen - 1];
    if (beforeGap === undefined) return found;
    [count, headLsn] = [unseen, beforeGap.lastLsn];
  }
}

/** Walks back from `headLsn` through the first `count` batches, up to a gap. `unseen` batches end before that gap. */
function walkBack(batches: readonly Batch[], count: number, headLsn: number): { steps: Step[]; unseen: number } {
  const steps: Step[] = [];
  for (let [unseen, lsn] = [count, headLsn]; ;) {
    let longest: Batch | undefined;
    for (let batch = batches[unseen - 1]; batch !== undefined && batch.lastLsn >= lsn; batch = batches[--unseen - 1]) {
      if (holds(batch.afterLsn, batch.lastLsn, lsn) && batch.afterLsn < (longest?.afterLsn ?? lsn)) longest = batch;
    }
    if (longest === undefined) return { steps: steps.reverse(), unseen };
    steps.push({ batch: longest, throughLsn: lsn });
    lsn = longest.afterLsn;
  }
}

function planAlong(bases: readonly Base[], steps: readonly Step[]): RestorePlan | undefined {
  const [first, last] = [steps[0], steps.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  const base = bases.findLast(
    ({ lsn, logFromLsn }) =>
      first.batch.afterLsn <= logFromLsn &&
      steps.some(({ batch, throughLsn }) => holds(batch.afterLsn, throughLsn, lsn)),
  );
  return base && { base, steps: steps.filter(({ throughLsn }) => throughLsn > base.logFromLsn), lsn: last.throughLsn };
}

function holds(afterLsn: number, lastLsn: number, lsn: number): boolean {
  return epochOf(lsn) === epochOf(lastLsn) && afterLsn < lsn && lsn <= lastLsn;
}

/** A copy's log: the last record of each epoch in it. */
export interface OwnLog {
  readonly epochEnds: readonly { readonly lastLsn: number }[];
  readonly firstReadableLsn: number;
}

/**
 * The last record of a range within one epoch that `log` also has, or after which `log` starts. Undefined if there is
 * none.
 */
export function sharedEnd(log: OwnLog, { afterLsn, lastLsn }: Pick<Batch, 'afterLsn' | 'lastLsn'>): number | undefined {
  const ends = [log.firstReadableLsn, ...log.epochEnds.map((end) => end.lastLsn)];
  const lsn = Math.min(lastLsn, ends.findLast((end) => epochOf(end) === epochOf(lastLsn)) ?? -1);
  return lsn > afterLsn && lsn >= log.firstReadableLsn ? lsn : undefined;
}
