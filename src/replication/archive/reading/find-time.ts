/**
 * The record at which a storage group stood at some time. Epochs follow each other in time, so it is the highest record
 * that is not later, on whichever branch. The names of the batches lead close to it, and only a few are fetched.
 */
import { epochOf, numberOf } from '../../../base/lsn.ts';
import { isProblem, Problem } from '../../../base/problem.ts';
import { decodeHeader } from '../../../log/log-file.ts';
import { readFrame } from '../../../log/record.ts';
import { TimeSearch } from '../../backup/time-search.ts';
import type { Archive } from '../archive.ts';
import { decodeBatch } from '../batch.ts';
import { type Base, type Batch, listBatches } from '../stream.ts';

/** It may be one that the archive has lost. Problem('RestorePointPassed'), or of the store */
export async function lsnAtTime(stream: Archive, bases: readonly Base[], timeMs: number): Promise<number> {
  const index = bases.findLastIndex(({ takenMs }) => takenMs <= timeMs);
  const [base, next] = [bases[index], bases[index + 1]];
  if (base === undefined) throw tooEarly(Math.min(...bases.map(({ takenMs }) => takenMs)));
  // A base stands at the database's last commit, which may be long before it was taken. Only a further one is later.
  const beyond = next && bases.find((each) => each.lsn > next.lsn);
  let lsn = base.lsn;
  let later: Batch[] = [];
  for await (const batch of listBatches(stream, base.lsn + 1)) {
    if (batch.sentMs <= timeMs) [lsn, later] = [batch.lastLsn, []];
    else if (beyond !== undefined && batch.afterLsn >= beyond.lsn) break;
    else later.push(batch);
  }
  return searchBatches(stream, later, { lsn, timeMs });
}

/** `batches`: sent after the time. `start.lsn` is not later than it. */
async function searchBatches(
  stream: Archive,
  batches: Batch[],
  start: { lsn: number; timeMs: number },
): Promise<number> {
  let { lsn } = start;
  /** It has a record that is later. A next epoch that branches off before that one may still have earlier ones. */
  let passedEpoch = 0;
  // Where batches overlap, the one that ends first may begin last.
  batches.sort((one, other) => epochOf(one.lastLsn) - epochOf(other.lastLsn) || one.afterLsn - other.afterLsn);
  for (const batch of batches) {
    if (batch.lastLsn <= lsn || epochOf(batch.lastLsn) === passedEpoch) continue;
    if (batch.afterLsn > lsn && passedEpoch === 0) return batch.afterLsn;
    if (batch.afterLsn > lsn) continue;
    const found = await searchBatch(stream, batch, start.timeMs);
    if (found === undefined) return passedEpoch === 0 ? batch.lastLsn : lsn;
    lsn = Math.max(lsn, found);
    passedEpoch = found === batch.lastLsn ? 0 : epochOf(batch.lastLsn);
  }
  return lsn;
}

/** Its last record that is not later; 0 without one. Undefined if it is damaged, which the restore will then name. */
async function searchBatch(stream: Archive, batch: Batch, timeMs: number): Promise<number | undefined> {
  const search = new TimeSearch(timeMs);
  try {
    for (const item of decodeBatch(await stream.get(batch.name))) {
      if (item.type === 'record') {
        const record = readFrame(item.frame);
        search.record(record);
        // The epoch began later. Mail that hubs deliver again in it states earlier times.
        if (numberOf(record.lsn) === 1 && search.endLsn === 0) return 0;
      } else if (item.type === 'time') search.notBefore(item.notBeforeMs);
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

function tooEarly(earliestMs: number): Problem {
  const earliest = new Date(Math.ceil(earliestMs / 1000) * 1000).toISOString();
  return new Problem(
    'RestorePointPassed',
    `Cannot restore to that time: the archive begins at ${earliest}. Choose a later one.`,
  );
}
