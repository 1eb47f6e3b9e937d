/**
 * What the database remembers of a delivery: when it was accepted, and which mailboxes have it. Planning asks it so as
 * not to deliver twice; applying keeps it. Both use the same rule, and the rule looks at no clock, only at the two
 * times of acceptance: a copy that replays a year later decides the same.
 *
 * Those times come from the clocks of hubs. One that is ahead would have all ids forgotten with its first message, so
 * an id also has to be old by counted time (passed-time.ts) before it goes.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import type { Tally } from '../database/database.ts';
import type { Fact, FactOf } from '../facts.ts';
import { DUPLICATE_WINDOW_MS } from '../limits.ts';
import type { KnownDelivery } from '../queries.ts';
import type { Present } from './plan-folders.ts';

/** The mailboxes that already have the message of an attempt accepted at `acceptedMs`. */
export function mailboxesServed(known: KnownDelivery | undefined, acceptedMs: number): Set<number> {
  const served = new Set<number>();
  if (known === undefined || Math.abs(known.acceptedMs - acceptedMs) > DUPLICATE_WINDOW_MS) return served;
  const reader = new ByteReader(known.mailboxes);
  while (reader.remaining > 0) served.add(reader.varint());
  return served;
}

/**
 * Where time cannot be counted the dates alone decide, as they did in the first release: all copies must forget the
 * same. That is so until a record comes of a cluster that can, which has only not begun.
 */
export function mayForget(
  { countedFromLsn, agedLsn }: Pick<Tally, 'countedFromLsn' | 'agedLsn'>,
  recordedLsn: number,
  { canCount }: { readonly canCount: boolean },
): boolean {
  return countedFromLsn === 0 ? !canCount : recordedLsn <= agedLsn;
}

/** The format level at which deliveries have heads is that at which time is counted. */
export function canCountAt({ targets }: FactOf<'MessageDelivered'>): boolean {
  return targets.some(({ head }) => head !== undefined);
}

/** Precedes a delivery without heads, which would otherwise forget ids by their dates in a new storage group. */
export function planFirstCount({ tally, formatLevel }: Present): readonly Fact[] {
  const isDue = tally.countedFromLsn === 0 && formatLevel >= neededLevel.passedTime;
  return isDue ? [{ type: 'TimePassed', passedMs: 0, agedLsn: 0 }] : [];
}

/** Whether a delivery that was recorded after `lsn` is certainly remembered. `canCount`: of the cluster at `lsn`. */
export function remembersSince(
  { countedFromLsn, agedLsn }: Tally,
  { lsn, canCount }: { readonly lsn: number; readonly canCount: boolean },
): boolean {
  return lsn >= agedLsn && (canCount || (countedFromLsn > 0 && lsn >= countedFromLsn));
}

export function encodeMailboxes(mailboxIds: Iterable<number>): Buffer {
  const writer = new ByteWriter(32);
  for (const id of [...mailboxIds].sort((a, b) => a - b)) writer.varint(id);
  return writer.finish();
}

/** From now on. The clock of this copy must not say when: one that is ahead would have all other ids forgotten. */
export function rememberedFromMs({ queries, wallMs }: Present): number {
  return queries.newestAcceptedMs() || Math.floor(wallMs);
}
