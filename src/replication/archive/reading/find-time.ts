/**
 * The record at which a storage group stood at some time. Epochs follow each other in time, so it is the highest record
 * that is not later, on whichever branch. The names of the batches lead close to it, and only a few are fetched.
 */
import { isProblem, Problem } from '../../../base/problem.ts';
import { decodeHeader } from '../../../log/log-file.ts';
import { readFrame } from '../../../log/record.ts';
import { TimeSearch } from '../../upkeep/time-search.ts';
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
  // Where batches overlap, the one that ends first may begin last.
  for (const batch of later.sort((one, other) => one.afterLsn - other.afterLsn)) {
    if (batch.lastLsn <= lsn) continue;
    if (batch.afterLsn > lsn) return batch.afterLsn;
    const found = await searchBatch(stream, batch, timeMs);
    lsn = Math.max(lsn, found ?? batch.lastLsn);
    if (found !== batch.lastLsn) break;
  }
  return lsn;
}

/** Its last record that is not later; 0 without one. Undefined if it is damaged, which the restore will then name. */
async function searchBatch(stream: Archive, batch: Batch, timeMs: number): Promise<number | undefined> {
  const search = new TimeSearch(timeMs);
  try {
    for (const item of decodeBatch(await stream.get(batch.name))) {
      if (item.type === 'record') search.record(readFrame(item.frame));
      else if (item.type === 'time') search.notBefore(item.notBeforeMs);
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
