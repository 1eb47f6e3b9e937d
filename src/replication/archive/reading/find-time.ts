/**
 * The record at which a storage group stood at some time. Epochs follow each other in time, so it is the highest record
 * that is not later, on whichever branch. The names of the batches lead close to it, and only a few are fetched.
 * If they show that a clock was wrong, the whole log is listed and its times are corrected first.
 */
import { epochOf, numberOf } from '../../../base/lsn.ts';
import { isProblem, Problem } from '../../../base/problem.ts';
import { decodeHeader } from '../../../log/log-file.ts';
import { readFrame } from '../../../log/record.ts';
import { TimeSearch } from '../../backup/time-search.ts';
import type { Archive } from '../archive.ts';
import { decodeBatch } from '../batch.ts';
import { archiveLimits } from '../limits.ts';
import { type Base, type Batch, listBatches } from '../stream.ts';
import { correctedTimes, hasJumpBack } from './clock-corrections.ts';

const { clockToleranceMs: TOLERANCE_MS, longestIdleMs } = archiveLimits;

export interface TimeQuery {
  readonly timeMs: number;
  /** On the restoring machine. */
  readonly nowMs: number;
}

/** With `sentMs` corrected by `shiftMs`. */
interface DatedBatch extends Batch {
  readonly shiftMs: number;
  /** That of the batch before. */
  readonly earlierShiftMs: number;
}

/** It may be one that the archive has lost. Problem('RestorePointPassed'), or of the store */
export async function lsnAtTime(stream: Archive, bases: readonly Base[], query: TimeQuery): Promise<number> {
  const { timeMs } = query;
  // Either the end is wanted, or the restoring machine's clock is behind. Then it must not correct any other.
  const nowMs = timeMs <= query.nowMs ? query.nowMs : Number.POSITIVE_INFINITY;
  const index = bases.findLastIndex(({ takenMs }) => takenMs <= timeMs);
  const near = await batchesAround(stream, bases, index);
  const areBasesInOrder = bases.every(({ takenMs }, each) => takenMs <= (bases[each + 1]?.takenMs ?? nowMs));
  const all = areBasesInOrder && !hasJumpBack(near, nowMs) ? [] : await Array.fromAsync(listBatches(stream, 0));
  if (!areBasesInOrder || hasJumpBack(all, nowMs))
    return searchCorrected(stream, bases, dated(all, correctedTimes(all, timeMs, nowMs)), timeMs);
  const base = bases[index];
  if (base === undefined) throw tooEarly(Math.min(...bases.map(({ takenMs }) => takenMs)));
  const batches = near.filter(({ lastLsn }) => lastLsn > base.lsn);
  return searchFrom(stream, dated(batches, []), { lsn: base.lsn, timeMs });
}

/** From the base before `bases[index]`, so that a wrong date of that base shows, to where nothing can be earlier. */
async function batchesAround(stream: Archive, bases: readonly Base[], index: number): Promise<Batch[]> {
  const next = bases[index + 1];
  // A base stands at the database's last commit, which may be long before it was taken. Only a further one is later.
  const beyond = next && bases.find((each) => each.lsn > next.lsn);
  const batches: Batch[] = [];
  for await (const batch of listBatches(stream, bases[index - 1]?.lsn ?? 0)) {
    if (beyond !== undefined && batch.afterLsn >= beyond.lsn) break;
    batches.push(batch);
  }
  return batches;
}

function dated(batches: readonly Batch[], times: readonly number[]): DatedBatch[] {
  const shifts = batches.map(({ sentMs }, index) => (times[index] ?? sentMs) - sentMs);
  return batches.map((batch, index) => {
    const shiftMs = shifts[index] ?? 0;
    return { ...batch, sentMs: batch.sentMs + shiftMs, shiftMs, earlierShiftMs: shifts[index - 1] ?? shiftMs };
  });
}

/** The dates of bases are ignored: nothing tells how wrong they are. */
async function searchCorrected(
  stream: Archive,
  bases: readonly Base[],
  batches: readonly DatedBatch[],
  timeMs: number,
): Promise<number> {
  const firstLsn = bases[0]?.lsn ?? 0;
  const isReached = batches.some(({ sentMs }) => sentMs <= timeMs);
  const lsn = isReached ? await searchFrom(stream, batches, { lsn: 0, timeMs }) : 0;
  if (lsn >= firstLsn) return lsn;
  throw tooEarly(batches.find(({ lastLsn }) => lastLsn >= firstLsn)?.sentMs ?? bases[0]?.takenMs ?? 0);
}

/** `start.lsn` is not later than the time. */
function searchFrom(
  stream: Archive,
  batches: readonly DatedBatch[],
  { lsn, timeMs }: { lsn: number; timeMs: number },
): Promise<number> {
  const last = batches.findLastIndex(({ sentMs }) => sentMs <= timeMs);
  return searchBatches(stream, batches.slice(last + 1), { lsn: batches[last]?.lastLsn ?? lsn, timeMs });
}

/** `batches`: sent after the time. `start.lsn` is not later than it. */
async function searchBatches(
  stream: Archive,
  batches: DatedBatch[],
  start: { lsn: number; timeMs: number },
): Promise<number> {
  let { lsn } = start;
  /** It has a record that is later. A next epoch that branches off before that one may still have earlier ones. */
  let passedEpoch = 0;
  let intact: readonly DatedBatch[] = batches;
  // Where batches overlap, the one that ends first may begin last.
  batches.sort((one, other) => epochOf(one.lastLsn) - epochOf(other.lastLsn) || one.afterLsn - other.afterLsn);
  for (const candidate of batches) {
    while (candidate.lastLsn > lsn && epochOf(candidate.lastLsn) !== passedEpoch) {
      if (candidate.afterLsn > lsn && passedEpoch === 0) return candidate.afterLsn;
      if (candidate.afterLsn > lsn) break;
      const batch = firstSent(intact, epochOf(candidate.lastLsn), lsn);
      // All that have the next record are damaged. The restore names them.
      if (batch === undefined) return passedEpoch === 0 ? candidate.lastLsn : lsn;
      const found = await searchBatch(stream, batch, start.timeMs, sentBy(batch, batches));
      if (found === undefined) {
        intact = intact.filter((each) => each !== batch);
        continue;
      }
      if (epochOf(found) > passedEpoch) lsn = Math.max(lsn, found);
      passedEpoch = found === batch.lastLsn ? 0 : epochOf(batch.lastLsn);
    }
  }
  return lsn;
}

/**
 * The earliest-sent batch that continues after `lsn` and ends in `epoch`. A batch that is sent again, as for a base,
 * no longer has the times of its commits.
 */
function firstSent(batches: readonly DatedBatch[], epoch: number, lsn: number): DatedBatch | undefined {
  return batches
    .filter(({ afterLsn, lastLsn }) => afterLsn <= lsn && lsn < lastLsn && epochOf(lastLsn) === epoch)
    .sort((one, other) => one.sentMs - other.sentMs)[0];
}

/**
 * By when the record of `batch` that follows an LSN existed. If a sender's clock jumps ahead just before its last
 * batch, no time goes back, because a batch may be sent late. But a batch that continues it has been sent earlier.
 */
function sentBy(batch: DatedBatch, all: readonly DatedBatch[]): (lsn: number) => number {
  const epoch = epochOf(batch.lastLsn);
  const earlier = all.filter(({ afterLsn, sentMs }) => epochOf(afterLsn) === epoch && sentMs < batch.sentMs);
  return (lsn) =>
    earlier.reduce(
      (least, { afterLsn, sentMs }) => (epochOf(lsn) === epoch && afterLsn > lsn ? Math.min(least, sentMs) : least),
      batch.sentMs,
    );
}

/** Its last record that is not later; 0 without one. Undefined if it is damaged. */
async function searchBatch(
  stream: Archive,
  batch: DatedBatch,
  timeMs: number,
  existedBy: (lsn: number) => number,
): Promise<number | undefined> {
  const search = new TimeSearch(timeMs);
  let lsn = batch.afterLsn;
  try {
    for (const item of decodeBatch(await stream.get(batch.name))) {
      search.notAfter(existedBy(lsn) + TOLERANCE_MS);
      if (item.type === 'record') {
        const record = readFrame(item.frame);
        lsn = record.lsn;
        search.record(record);
        // The epoch began later. Mail that hubs deliver again in it states earlier times.
        if (numberOf(record.lsn) === 1 && search.endLsn === 0) return 0;
      } else if (item.type === 'time') search.notBefore(correctedMark(batch, item.notBeforeMs));
      else {
        const header = decodeHeader(item.header);
        if (header !== undefined) search.file(header);
      }
    }
    return search.endLsn;
  } catch (error) {
    if (!isProblem(error, 'ArchiveDamaged')) throw error;
    return undefined;
  }
}

/** A time that was noted before the clock jumped far forward has the error of the batch before. */
function correctedMark({ sentMs, shiftMs, earlierShiftMs }: DatedBatch, notBeforeMs: number): number {
  const isBeforeJump =
    earlierShiftMs - shiftMs > longestIdleMs && notBeforeMs + earlierShiftMs <= sentMs + TOLERANCE_MS;
  return notBeforeMs + (isBeforeJump ? earlierShiftMs : shiftMs);
}

function tooEarly(earliestMs: number): Problem {
  const earliest = new Date(Math.ceil(earliestMs / 1000) * 1000).toISOString();
  return new Problem(
    'RestorePointPassed',
    `Cannot restore to that time: the archive begins at ${earliest}. Choose a later one.`,
  );
}
