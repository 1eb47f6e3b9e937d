/**
 * Remembers when a delivery was accepted and which mailboxes have it, so that planning does not deliver it twice. The
 * rule compares two acceptance times and reads no clock, so a copy that replays a year later decides the same.
 *
 * Those times come from the hubs. A hub whose clock is ahead would expire all ids with its first message, so an id must
 * also be old by counted time (passed-time.ts).
 */
import type { Tally } from '../database/database.ts';
import type { Fact } from '../facts.ts';
import type { PlanContext } from '../plan-context.ts';
import type { Queries } from '../queries.ts';

/**
 * Until time is counted, the dates alone decide, as in the first release: all copies must forget the same ids. A record
 * from a cluster that can count time, but has not begun to, expires nothing.
 */
export function mayForget(
  { countedFromLsn, agedLsn }: Pick<Tally, 'countedFromLsn' | 'agedLsn'>,
  recordedLsn: number,
  { canCount }: { readonly canCount: boolean },
): boolean {
  return countedFromLsn === 0 ? !canCount : recordedLsn <= agedLsn;
}

/** Precedes a delivery without heads, which would otherwise forget ids by their dates in a new storage group. */
export function planFirstCount({ tally }: PlanContext): readonly Fact[] {
  return tally.countedFromLsn === 0 ? [{ type: 'TimePassed', passedMs: 0, agedLsn: 0 }] : [];
}

/** Whether a delivery that was recorded after `lsn` is certainly remembered. */
export function remembersSince({ tally, isMigrated }: Pick<Queries, 'tally' | 'isMigrated'>, lsn: number): boolean {
  // A new storage group may not have counted yet. Its schema shows that it has no records whose dates decide.
  return lsn >= tally.agedLsn && (isMigrated || (tally.countedFromLsn > 0 && lsn >= tally.countedFromLsn));
}

/** The date for an id that is remembered from now on. Not this copy's clock: if ahead, it would expire the rest. */
export function rememberedFromMs({ queries, wallMs }: PlanContext): number {
  return queries.newestAcceptedMs() || Math.floor(wallMs);
}
