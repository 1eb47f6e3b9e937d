/**
 * Has the active copy's history forked from this copy's (C17)? It has if it lacks a record that this copy knows to be
 * committed, and no recorded loss explains that. Then the active copy, and perhaps the register, was rolled back.
 */
import { epochOf } from '../../base/lsn.ts';
import type { HistoryDescription } from './history-service.ts';

export interface ForkFacts {
  readonly own: HistoryDescription;
  readonly active: HistoryDescription;
  /** The last record of both logs; 0 if they have none in common. */
  readonly commonLsn: number;
}

export function isFork({ own, active, commonLsn }: ForkFacts): boolean {
  const { committedLsn } = own;
  if (own.signature !== active.signature || committedLsn <= commonLsn) return false;
  if ((active.lossyEpoch ?? 0) > epochOf(committedLsn)) return false;
  if (skippedFrom(own, active) !== undefined) return true;
  // A record from before the beginning of either log cannot be looked up.
  return [own, active].every(({ epochs }) => committedLsn >= (epochs[0]?.firstLsn ?? Number.POSITIVE_INFINITY));
}

/** The last record of both histories; 0 if it is not known. */
export function forkPoint({ own, active, commonLsn }: ForkFacts): number {
  return commonLsn > 0 ? commonLsn : (skippedFrom(own, active) ?? 0);
}

/** Whether the active history skipped past this copy's epochs and UIDs at the very point where the two part. */
export function skipsPast({ own, active: { unverified }, commonLsn }: ForkFacts): boolean {
  return unverified?.fromLsn === commonLsn && (own.epochs.at(-1)?.epoch ?? 0) < unverified.epoch;
}

/** The record from which an unverified start has jumped over this copy's last committed one. */
function skippedFrom({ committedLsn }: HistoryDescription, { unverified }: HistoryDescription): number | undefined {
  if (unverified === undefined || epochOf(committedLsn) >= unverified.epoch) return undefined;
  return committedLsn > unverified.fromLsn ? unverified.fromLsn : undefined;
}
