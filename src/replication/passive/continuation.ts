/**
 * How the log of a passive copy comes to end exactly where the active copy's goes on. The active copy names the last
 * record that both have, and its checksum; 0 when they have none in common.
 */
import { formatLsn } from '../../base/lsn.ts';
import { Problem } from '../../base/problem.ts';
import type { LogPlace } from '../../log/log-reader.ts';

/** Where the logs of the active copy and of this one part. */
export interface SharedEnd {
  readonly commonLsn: number;
  /** The crc of that record at the active copy. */
  readonly chain: number;
  /** An administrator has gone back to before what stands behind it here: that is not wanted any more. */
  readonly isSetBack: boolean;
}

export interface ContinuationFacts {
  readonly commonLsn: number;
  /** The crc of that record at the active copy. */
  readonly chain: number;
  readonly generation: number;
  /** A log that begins behind a seed has an end before it has a record: the one that its first file names. */
  readonly hasRecords: boolean;
  readonly endLsn: number;
  readonly appliedLsn: number;
  /** Of the common record here, when it is here. */
  readonly place: LogPlace | undefined;
}

/**
 * `new`: there is no log yet. `empty`: there is a file, and the process ended before its first record came: it
 * is nobody's history, and the active copy may have begun another one since. `as-it-is`: nothing stands behind
 * the common record. `cut`: something does. An open file without records counts: the active copy's file of
 * that generation may have another header.
 */
export type Continuation = 'new' | 'empty' | 'as-it-is' | 'cut';

/** Problem('Diverged') */
export function decideContinuation(facts: ContinuationFacts): Continuation {
  const { commonLsn, chain, generation, hasRecords, endLsn, appliedLsn, place } = facts;
  if (generation === 0) return 'new';
  if (!hasRecords && commonLsn === appliedLsn) return 'empty';
  if (place === undefined || place.chain !== chain) {
    throw diverged(`its history up to ${formatLsn(commonLsn)} is another one`);
  }
  return endLsn === commonLsn && generation === place.generation ? 'as-it-is' : 'cut';
}

/** No fault where the log ends there anyway: damage took the records, and they are fetched again. */
export function databaseIsAhead(commonLsn: number): Problem {
  return diverged(`the database holds records behind ${formatLsn(commonLsn)} that it does not have`);
}

export function databaseAhead(appliedLsn: number, endLsn: number): Problem {
  return new Problem(
    'DatabaseAhead',
    `Cannot open this copy: its database stands at ${formatLsn(appliedLsn)}, its log ends at ${formatLsn(endLsn)}. Seed this copy with Update-StorageGroupCopy.`,
  );
}

function diverged(why: string): Problem {
  return new Problem(
    'Diverged',
    `Cannot follow the active copy: ${why}. Reseed this copy with Update-StorageGroupCopy.`,
  );
}
