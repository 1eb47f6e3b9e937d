/**
 * Corrects the times of batches that were sent while a clock was wrong. A sender cannot do that itself: a clock that
 * is set back may have become wrong or right, and a sender that guessed wrongly would spoil every later time. So
 * senders state what they read, and a restore decides with hindsight:
 *
 * 1. The order of the log shows which batches are far wrong (clock-outliers.ts).
 * 2. Each sender's monotonic clock shows by how much, and exposes small errors too (sender-clock.ts).
 * 3. Small jumps back that remain are evened out here.
 * 4. If errors overlap, the times before the first one keep their dates (first-occurrence.ts).
 */
import { archiveLimits } from '../limits.ts';
import type { Batch } from '../stream.ts';
import { findOutliers, LARGE_JUMP_MS, SKEW_MS } from './clock-outliers.ts';
import { beginningThrough, isBlamedInDoubt, keepDates } from './first-occurrence.ts';
import { alignOutliers, correctSender, type SentBatch } from './sender-clock.ts';

const { clockToleranceMs: TOLERANCE_MS } = archiveLimits;

export type Reading = Pick<Batch, 'sentMs' | 'clock'>;

interface Jump {
  /** The index of the first reading after the jump. */
  readonly index: number;
  readonly ms: number;
}

interface Entry extends SentBatch {
  readonly sender: number | undefined;
}

/** `readings` are in log order. `nowMs` is the restoring machine's time, which exposes a clock that is still ahead. */
export function hasJumpBack(readings: readonly Reading[], nowMs: number): boolean {
  return jumpsOf(entriesOf([...readings, { sentMs: nowMs }])).some(({ ms }) => ms < 0);
}

/**
 * When each batch was sent, as far as can be told, for a search for `timeMs`. `readings` are in the order of the log.
 * `nowMs`: on the restoring machine, or infinite if that clock is not to be used.
 */
export function correctedTimes(readings: readonly Reading[], timeMs: number, nowMs: number): number[] {
  const entries = entriesOf(readings);
  const dated = entries.filter(({ notBeforeMs }) => notBeforeMs > 0);
  const beginning = beginningThrough(entries, timeMs);
  const isInOrder = jumpsOf(beginning.filter(({ notBeforeMs }) => notBeforeMs > 0)).every(({ ms }) => ms > 0);
  const outliers = findOutliers(dated, timeMs, nowMs);
  for (const entry of dated) entry.isOutlier = outliers.has(entry);
  const bySender = Map.groupBy(entries, ({ sender }) => sender);
  bySender.delete(undefined);
  for (const batches of bySender.values()) alignOutliers(batches);
  setBounds(entries, nowMs);
  const wrong = [...bySender.values()].flatMap((batches) => correctSender(batches, nowMs));
  // The batches of the first base have no `notBeforeMs`, but restore points begin with them.
  const [first, firstDated] = [entries[0], dated[0]];
  const isStart = first !== firstDated && Math.abs((first?.sentMs ?? 0) - (firstDated?.sentMs ?? 0)) <= SKEW_MS;
  const ordered = entries.filter(
    (entry) => !entry.isGuessed && (entry.notBeforeMs > 0 || (isStart && entry === first)),
  );
  evenOut(ordered, timeMs, nowMs);
  if (isInOrder && isBlamedInDoubt(beginning, entries, wrong)) keepDates(beginning, entries, timeMs);
  let floorMs = 0;
  return entries.map(({ sentMs, notBeforeMs, shiftMs, isGuessed }) => {
    if (notBeforeMs === 0 || isGuessed) return Math.max(floorMs, sentMs + shiftMs);
    floorMs = Math.max(floorMs, notBeforeMs + shiftMs);
    return sentMs + shiftMs;
  });
}

function evenOut(entries: readonly Entry[], timeMs: number, nowMs: number): void {
  const all = Number.isFinite(nowMs) ? [...entries, entryOf({ sentMs: nowMs })] : entries;
  const jumps = jumpsOf(all);
  if (jumps.every(({ ms }) => ms > 0)) return;
  const times = withoutJumpsBack(
    all.map(({ sentMs, shiftMs }) => sentMs + shiftMs),
    jumps,
    timeMs,
  );
  for (const [index, entry] of entries.entries()) entry.shiftMs = (times[index] ?? entry.sentMs) - entry.sentMs;
}

/**
 * The first batch has no `notBeforeMs`, and may have been sent again after later ones, so it normally proves nothing.
 * It does count if another sender's clock jumps across its date. In a new archive, it may be the only evidence that
 * this clock was behind until then.
 */
function entriesOf(readings: readonly Reading[]): Entry[] {
  const entries = readings.map(entryOf);
  const [first, ...later] = entries;
  if (first?.sender === undefined || first.notBeforeMs > 0) return entries;
  const isJumpedOver = jumpsOf(later).some(({ index, ms }) => {
    const [before, after] = [later[index - 1], later[index]];
    if (ms <= LARGE_JUMP_MS || before?.sender === undefined || before.sender !== after?.sender) return false;
    return before.sentMs + SKEW_MS < first.sentMs && first.sentMs <= after.sentMs;
  });
  return isJumpedOver ? [{ ...first, notBeforeMs: first.sentMs }, ...later] : entries;
}

function entryOf({ sentMs, clock }: Reading): Entry {
  const { sender, monotonicMs = 0, notBeforeMs = 0 } = clock ?? {};
  const unjudged = { isOutlier: undefined, floorMs: 0, ceilingMs: 0, shiftMs: 0, isGuessed: false };
  return { sentMs, sender, monotonicMs, notBeforeMs, ...unjudged };
}

function setBounds(entries: readonly Entry[], nowMs: number): void {
  let [floorMs, ceilingMs] = [0, nowMs];
  for (const entry of entries) {
    if (entry.isOutlier === false) floorMs = Math.max(floorMs, entry.notBeforeMs);
    entry.floorMs = floorMs;
  }
  for (const entry of entries.toReversed()) {
    if (entry.isOutlier === false) ceilingMs = Math.min(ceilingMs, entry.sentMs);
    entry.ceilingMs = ceilingMs;
  }
}

/** Between two batches of one process a jump is measured. Between processes only the order of the log is known. */
function jumpsOf(entries: readonly Entry[]): Jump[] {
  const jumps: Jump[] = [];
  // A batch may be sent long after its records were committed, so `sentMs` is no lower bound for the next one.
  let floorMs = 0;
  for (const [index, entry] of entries.entries()) {
    const before = entries[index - 1] ?? entry;
    const [sentMs, beforeMs] = [entry.sentMs + entry.shiftMs, before.sentMs + before.shiftMs];
    let ms = sentMs < floorMs ? sentMs - floorMs : Math.max(0, sentMs - beforeMs);
    if (entry.sender !== undefined && entry.sender === before.sender && entry.monotonicMs >= before.monotonicMs)
      ms = sentMs - beforeMs - (entry.monotonicMs - before.monotonicMs);
    if (Math.abs(ms) > TOLERANCE_MS) jumps.push({ index, ms });
    floorMs = entry.notBeforeMs > 0 ? entry.notBeforeMs + entry.shiftMs : floorMs + Math.min(0, ms);
  }
  return jumps;
}

/**
 * Nothing tells on which side of these jumps back the clock was wrong. If it ran through `timeMs` without a jump, the
 * first such place counts. After a jump back, time continues from where it was, until jumps forward make up for it.
 */
function withoutJumpsBack(times: readonly number[], jumps: readonly Jump[], timeMs: number): number[] {
  const byIndex = new Map(jumps.map(({ index, ms }) => [index, ms]));
  const largestMs = jumps.reduce((most, { ms }) => Math.max(most, -ms), 0);
  const passed = times.findIndex(
    (ms, index) => (times[index - 1] ?? ms) <= timeMs && timeMs < ms && (byIndex.get(index) ?? 0) < largestMs / 2,
  );
  let lagMs = 0;
  return times.map((ms, index) => {
    if (index < passed) return Math.min(ms, timeMs);
    lagMs = Math.max(0, lagMs - (byIndex.get(index) ?? 0));
    return ms + lagMs;
  });
}
