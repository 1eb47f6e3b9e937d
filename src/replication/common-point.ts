/**
 * Where two copies of one log part ways. Every copy knows for each epoch in its log the last record of it. Two copies
 * agree on everything up to the last epoch that both have, and in that epoch up to the shorter of the two: an epoch has
 * one writer (S1), so two logs of one epoch are prefixes of each other. The chain value at that point is compared
 * afterwards, because "cannot differ" is not "was checked".
 */

export interface EpochEnd {
  readonly epoch: number;
  /** LSN of the epoch's last record in this copy's log. */
  readonly lastLsn: number;
}

/**
 * The last common LSN by the ends of epochs (ascending), 0 when there is no epoch that both know: then the copy must be
 * seeded, or begin with the first record of the log.
 */
export function lastCommonLsn(source: readonly EpochEnd[], target: readonly EpochEnd[]): number {
  const ends = new Map(source.map((end) => [end.epoch, end.lastLsn]));
  let common = 0;
  for (const end of target) {
    const sourceEnd = ends.get(end.epoch);
    if (sourceEnd !== undefined) common = Math.max(common, Math.min(sourceEnd, end.lastLsn));
  }
  return common;
}

export interface EpochRange extends EpochEnd {
  /** LSN of the epoch's first record that the log still has. */
  readonly firstLsn: number;
}

/**
 * The same without trusting the numbers: after a rollback, one epoch may have had two writers. `agrees` compares the
 * chain values of a record that both logs have. The chain covers all earlier records, so a binary search finds the
 * last one that agrees.
 */
export async function searchCommonLsn(
  own: readonly EpochRange[],
  other: readonly EpochRange[],
  agrees: (lsn: number) => Promise<boolean>,
): Promise<number> {
  const others = new Map(other.map((range) => [range.epoch, range]));
  for (const range of own.toReversed()) {
    const match = others.get(range.epoch);
    if (match === undefined) continue;
    let [low, high] = [Math.max(range.firstLsn, match.firstLsn), Math.min(range.lastLsn, match.lastLsn)];
    if (low > high) continue;
    if (await agrees(high)) return high;
    if (!(await agrees(low))) continue;
    while (high - low > 1) {
      const middle = low + Math.floor((high - low) / 2);
      if (await agrees(middle)) low = middle;
      else high = middle;
    }
    return low;
  }
  return 0;
}
