/**
 * Resolves a UID set to runs of adjacent messages, whatever UIDs are missing between them. New UIDs appear only at a
 * folder's end, so adjacent messages stay adjacent, and a record can name a run by its two ends.
 */
import type { UidRange, UidSet } from '../../mail/uid-set.ts';
import type { Queries } from '../queries.ts';

export type Neighbours = readonly number[];

/** Up to this many ranges, one query for each range is cheaper than one for the whole span of the set. */
const FEW_RANGES = 64;

export function existingRuns(queries: Queries, folderId: number, uids: UidSet): Neighbours[] {
  const ranges = uids.ranges();
  if (ranges.length <= FEW_RANGES) {
    const runs = ranges.map(({ first, last }) => queries.uidsBetween(folderId, first, last));
    return runs.filter((run) => run.length > 0);
  }
  return runsWithin(queries.uidsBetween(folderId, ranges[0]?.first ?? 0, ranges.at(-1)?.last ?? 0), uids);
}

/** Cuts runs into slices of at most `limit` messages. */
export function sliceRuns(runs: readonly Neighbours[], limit: number): Neighbours[][] {
  const slices: Neighbours[][] = [];
  let slice: Neighbours[] = [];
  let room = 0;
  for (const run of runs) {
    for (let from = 0; from < run.length;) {
      if (room === 0) {
        slice = [];
        slices.push(slice);
        room = limit;
      }
      const part = run.slice(from, from + room);
      slice.push(part);
      from += part.length;
      room -= part.length;
    }
  }
  return slices;
}

/**
 * Slices of at most `limit` messages, as ranges. A small set becomes one slice unchanged, even if some UIDs do not
 * exist.
 */
export function slicesOf(
  queries: Queries,
  folderId: number,
  uids: UidSet,
  limit: number,
): readonly (readonly UidRange[])[] {
  if (uids.size <= limit && uids.ranges().length <= FEW_RANGES) return [uids.ranges()];
  const slices = sliceRuns(existingRuns(queries, folderId, uids), limit);
  return slices.map((runs) => runs.map((run) => ({ first: run[0] ?? 0, last: run.at(-1) ?? 0 })));
}

function runsWithin(all: readonly number[], wanted: UidSet): number[][] {
  const runs: number[][] = [];
  let run: number[] | undefined;
  const selected = wanted.select(all);
  let next = 0;
  for (const uid of all) {
    if (uid !== selected[next]) {
      run = undefined;
      continue;
    }
    next += 1;
    if (run === undefined) {
      run = [];
      runs.push(run);
    }
    run.push(uid);
  }
  return runs;
}

/** First and last UID. */
export function endsOf(runs: readonly Neighbours[]): [number, number] {
  return [runs[0]?.[0] ?? 0, runs.at(-1)?.at(-1) ?? 0];
}
