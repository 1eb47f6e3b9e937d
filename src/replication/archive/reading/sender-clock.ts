/**
 * Corrects the batches of one process. Its monotonic clock tells exactly how far apart they were sent, so one batch
 * with the right time dates the others. Only a pause of the machine stops that clock.
 */
import { archiveLimits } from '../limits.ts';
import { type Dating, LARGE_JUMP_MS, SKEW_MS } from './clock-outliers.ts';

const { clockToleranceMs: TOLERANCE_MS } = archiveLimits;

/** `notBeforeMs` is 0 if the sender did not see the commit, as for a batch that it sent again. */
export interface SentBatch extends Dating {
  readonly monotonicMs: number;
  /** Undefined without `notBeforeMs`: such a batch may be sent at any later time. */
  isOutlier: boolean | undefined;
  /** The earliest time at which it can have been sent, judging by the batches that are not outliers. */
  floorMs: number;
  /** The time by which its records existed, judging by the same batches. */
  ceilingMs: number;
  /** The resulting correction, to be added to the batch's times. */
  shiftMs: number;
  /** The correction only gives the latest time that the batch can have. */
  isGuessed: boolean;
}

/** Consecutive batches between which the wall clock was not set. */
interface Stretch {
  readonly batches: SentBatch[];
  /** The wall clock minus the monotonic clock. */
  offsetMs: number;
}

export interface WrongStretch {
  readonly batches: readonly SentBatch[];
  /** The clock was already wrong when this error began. */
  readonly isSetAgain: boolean;
}

/** The batches of a stretch have the same error, also those that contradict no others. */
export function alignOutliers(batches: readonly SentBatch[]): void {
  for (const stretch of stretchesOf(batches)) {
    const dated = stretch.batches.filter(({ isOutlier }) => isOutlier !== undefined);
    const isOutlier = dated.some((batch) => batch.isOutlier);
    for (const batch of dated) batch.isOutlier = isOutlier;
  }
}

/** Returns the stretches whose clock was far wrong. */
export function correctSender(batches: readonly SentBatch[], nowMs: number): WrongStretch[] {
  const stretches = stretchesOf(batches);
  const right = stretches.filter((stretch) => !isWrong(stretch, nowMs));
  const wrong = stretches.flatMap((stretch, index) => {
    const before = stretches[index - 1];
    if (right.includes(stretch)) return [];
    const isAfterWrong = before !== undefined && !right.includes(before);
    return {
      batches: stretch.batches,
      isSetAgain: isAfterWrong && Math.abs(stretch.offsetMs - before.offsetMs) > SKEW_MS,
    };
  });
  undoExcursions(right);
  let passed = 0;
  for (const stretch of stretches) {
    if (stretch === right[passed]) passed++;
    else placeOutlier(stretch, right.slice(Math.max(0, passed - 1), passed + 1), nowMs);
  }
  return wrong;
}

function stretchesOf(batches: readonly SentBatch[]): Stretch[] {
  const stretches: Stretch[] = [];
  for (const batch of batches.toSorted((one, other) => one.monotonicMs - other.monotonicMs)) {
    const [last, offsetMs] = [stretches.at(-1), batch.sentMs - batch.monotonicMs];
    if (last !== undefined && Math.abs(offsetMs - offsetAtEnd(last)) <= TOLERANCE_MS) last.batches.push(batch);
    else stretches.push({ batches: [batch], offsetMs });
  }
  return stretches;
}

function isWrong({ batches }: Stretch, nowMs: number): boolean {
  const isImpossible = ({ sentMs, floorMs }: SentBatch): boolean =>
    sentMs < floorMs - LARGE_JUMP_MS || sentMs > nowMs + SKEW_MS;
  return batches.find(({ isOutlier }) => isOutlier !== undefined)?.isOutlier ?? batches.some(isImpossible);
}

/** A time server moves the offset slowly, so only neighbouring batches are compared. */
function offsetAtEnd({ batches, offsetMs }: Stretch): number {
  const last = batches.at(-1);
  return last === undefined ? offsetMs : last.sentMs + last.shiftMs - last.monotonicMs;
}

/** Corrects each stretch between a step of the clock and the next step back to about where it was. */
function undoExcursions(stretches: readonly Stretch[]): void {
  for (const [index, stretch] of stretches.entries()) {
    const [before, after] = [stretches[index - 1], stretches[index + 1]];
    if (before === undefined || after === undefined) continue;
    const [awayMs, returnMs] = [stretch.offsetMs - offsetAtEnd(before), after.offsetMs - offsetAtEnd(stretch)];
    const isUndone = Math.abs(awayMs + returnMs) <= Math.abs(awayMs) / 10 + TOLERANCE_MS;
    if (Math.abs(awayMs) > TOLERANCE_MS && isUndone) shift(stretch, -awayMs);
  }
}

/** A stretch without a correct neighbour is placed as late as possible, so that earlier restore points exclude it. */
function placeOutlier(stretch: Stretch, neighbours: readonly Stretch[], nowMs: number): void {
  let [leastMs, mostMs] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
  for (const { sentMs, notBeforeMs, floorMs, ceilingMs } of stretch.batches) {
    leastMs = Math.max(leastMs, floorMs - sentMs);
    mostMs = Math.min(mostMs, nowMs - sentMs, notBeforeMs > 0 ? ceilingMs - notBeforeMs : mostMs);
  }
  const startMs = stretch.batches[0]?.monotonicMs ?? 0;
  const measuredMs = neighbours
    .map((each) => ((each.batches[0]?.monotonicMs ?? 0) < startMs ? offsetAtEnd(each) : each.offsetMs))
    .map((offsetMs) => offsetMs - stretch.offsetMs)
    .find((ms) => ms >= leastMs - SKEW_MS && ms <= mostMs + SKEW_MS);
  // A pause falsifies the measurement. Beyond the bounds it would look like a jump, and move right batches.
  if (measuredMs !== undefined) return shift(stretch, Math.min(mostMs, Math.max(leastMs, measuredMs)));
  shift(stretch, Number.isFinite(mostMs) ? mostMs : leastMs);
  for (const batch of stretch.batches) {
    batch.isGuessed = true;
    batch.shiftMs = Math.min(batch.shiftMs, batch.ceilingMs - batch.sentMs);
  }
}

function shift(stretch: Stretch, byMs: number): void {
  stretch.offsetMs += byMs;
  for (const batch of stretch.batches) batch.shiftMs += byMs;
}
