/**
 * Corrects the times of batches that were sent while a clock was wrong. A sender cannot do that itself: a clock that
 * is set back may have become wrong or right, and a sender that guessed wrongly would spoil every later time. So
 * senders state what they read, and a restore decides with hindsight.
 *
 * A jump is measured between two batches of one process, from its monotonic clock. Between processes only the order of
 * the log is known. A jump forward may be downtime, but a jump back proves an error. Together with a jump forward of
 * about the same size it encloses the batches whose times are wrong.
 */
import { archiveLimits } from '../limits.ts';
import type { Batch } from '../stream.ts';

const { clockToleranceMs: TOLERANCE_MS, longestIdleMs: IDLE_MS } = archiveLimits;
/** Jumps on either side of a jump back among which its counterpart is sought. */
const NEIGHBOURS = 200;
/** A smaller jump may also be a pause, a quiet time between two senders, or the drift between their clocks. */
const LARGE_JUMP_MS = 3 * IDLE_MS;

export type Reading = Pick<Batch, 'sentMs' | 'clock'>;

interface Jump {
  /** Of the first reading after it. */
  readonly index: number;
  /** Negative: back. */
  readonly ms: number;
  readonly isMeasured: boolean;
  /** The senders of the readings before and after it. */
  readonly from: number | undefined;
  readonly to: number | undefined;
}

/** `readings`: in the order of the log. */
export function hasJumpBack(readings: readonly Reading[]): boolean {
  return jumpsOf(readings).some(({ ms }) => ms < 0);
}

/** The restoring machine's clock, as a reading after all others. It exposes a clock that is still wrong. */
export function presentReading(nowMs: number): Reading {
  return { sentMs: nowMs };
}

/**
 * When each batch was sent, as far as can be told, for a search for `timeMs`. `readings` are in the order of the log.
 * `nowMs`: later times are wrong.
 */
export function correctedTimes(readings: readonly Reading[], timeMs: number, nowMs: number): number[] {
  const isAfterFuture = ({ index }: Jump): boolean => (readings[index - 1]?.sentMs ?? 0) > nowMs + TOLERANCE_MS;
  const { changes, unpaired } = pairJumps(readings, isAfterFuture);
  let shiftMs = 0;
  const times = readings.map(({ sentMs }, index) => {
    shiftMs += changes.get(index) ?? 0;
    return sentMs + shiftMs;
  });
  const rest = unpaired.filter((jump) => jump.ms > 0 || !isAfterFuture(jump));
  for (const jump of unpaired) if (jump.ms < 0 && isAfterFuture(jump)) bringBack(times, jump, nowMs);
  return neverBackwards(rest.some(({ ms }) => ms < 0) ? withoutJumpsBack(times, rest, timeMs) : times, readings, nowMs);
}

/** Several wrong clocks at once can lead to wrong pairs. This keeps their batches out of earlier points. */
function neverBackwards(times: readonly number[], readings: readonly Reading[], nowMs: number): number[] {
  let [floorMs, beforeMs] = [0, 0];
  return times.map((ms, index) => {
    const { sentMs = ms, clock } = readings[index] ?? {};
    beforeMs = ms < floorMs - TOLERANCE_MS ? beforeMs : ms;
    if (clock?.notBeforeMs && beforeMs <= nowMs) floorMs = Math.max(floorMs, beforeMs - (sentMs - clock.notBeforeMs));
    return beforeMs;
  });
}

function jumpsOf(readings: readonly Reading[]): Jump[] {
  const jumps: Jump[] = [];
  // A batch may be sent long after its records were committed, so `sentMs` is no lower bound for the next one.
  let floorMs = 0;
  for (const [index, { sentMs, clock }] of readings.entries()) {
    const before = readings[index - 1] ?? { sentMs };
    const isMeasured = clock !== undefined && clock.sender === before.clock?.sender;
    let ms = sentMs < floorMs ? sentMs - floorMs : Math.max(0, sentMs - before.sentMs);
    if (isMeasured) ms = sentMs - before.sentMs - (clock.monotonicMs - (before.clock?.monotonicMs ?? 0));
    if (Math.abs(ms) > TOLERANCE_MS)
      jumps.push({ index, ms, isMeasured, from: before.clock?.sender, to: clock?.sender });
    floorMs = clock?.notBeforeMs || floorMs + Math.min(0, ms);
  }
  return jumps;
}

/**
 * `changes`: by index, how the correction changes there. Measured jumps come first. It works from the present
 * backwards: of two clocks that take turns, the one that agrees with the present is right.
 */
function pairJumps(readings: readonly Reading[], isAfterFuture: (jump: Jump) => boolean) {
  const [jumps, offsets] = [jumpsOf(readings), offsetsOf(readings)];
  const changes = new Map<number, number>();
  const unpaired = new Set(jumps);
  const backs = [...jumps.entries()].filter(([, { ms }]) => ms < 0).reverse();
  for (const [place, back] of backs.sort(([, one], [, other]) => Number(other.isMeasured) - Number(one.isMeasured))) {
    const later = isAfterFuture(back) ? [] : jumps.slice(place + 1, place + 1 + NEIGHBOURS);
    const earlier = jumps.slice(Math.max(0, place - NEIGHBOURS), place).reverse();
    const fitting = [...later, ...earlier].filter((jump) => unpaired.has(jump) && undoes(jump, back));
    const forward = fitting.find((jump) => jump.isMeasured && isOfOneClock(jump, back)) ?? fitting[0];
    if (forward === undefined) continue;
    const errorMs = errorOf(forward, back, readings[Math.min(forward.index, back.index)], offsets);
    changes.set(back.index, errorMs).set(forward.index, -errorMs);
    unpaired.delete(back);
    unpaired.delete(forward);
  }
  return { changes, unpaired: [...unpaired] };
}

/** By sender, the distinct differences between its two clocks. */
function offsetsOf(readings: readonly Reading[]): Map<number, number[]> {
  const offsets = new Map<number, number[]>();
  for (const { sentMs, clock } of readings) {
    if (clock === undefined) continue;
    const [known, offsetMs] = [offsets.get(clock.sender) ?? [], sentMs - clock.monotonicMs];
    if (known.length < NEIGHBOURS && known.every((ms) => Math.abs(ms - offsetMs) > TOLERANCE_MS))
      offsets.set(clock.sender, [...known, offsetMs]);
  }
  return offsets;
}

/** By how much the clock was wrong between the two jumps. `first`: the first reading there. */
function errorOf(forward: Jump, back: Jump, first: Reading | undefined, offsets: Map<number, number[]>): number {
  if (back.isMeasured) return -back.ms;
  if (forward.isMeasured) return forward.ms;
  // The error lies between the two sizes. If the same process has sent a batch with the right time, that tells where.
  const isAhead = forward.index < back.index;
  const ownMs = (first?.sentMs ?? 0) - (first?.clock?.monotonicMs ?? 0);
  const measuredMs = (offsets.get(first?.clock?.sender ?? -1) ?? [])
    .map((ms) => (isAhead ? ownMs - ms : ms - ownMs))
    .find((ms) => ms >= -back.ms - TOLERANCE_MS && ms <= forward.ms + TOLERANCE_MS);
  // Otherwise the batches are placed as late as possible, so that earlier restore points do not reach them. A clock
  // that has only drifted is moved no further than is proven, or its batches would be later than any clock showed.
  return measuredMs ?? (isAhead || -back.ms <= LARGE_JUMP_MS ? -back.ms : forward.ms);
}

/** Whether one sender sent the first and the last of the batches that the two jumps enclose. */
function isOfOneClock(forward: Jump, back: Jump): boolean {
  return forward.index < back.index ? forward.to === back.from : back.to === forward.from;
}

/** A jump that is not measured includes the time between its two batches. */
function undoes(forward: Jump, back: Jump): boolean {
  if (-back.ms <= LARGE_JUMP_MS && !mayUndoSmallJump(forward, back)) return false;
  const [sizeMs, slackMs] = [-back.ms, -back.ms / 10 + TOLERANCE_MS];
  const idleMs = forward.isMeasured && back.isMeasured ? 0 : Math.min(sizeMs, IDLE_MS);
  return forward.ms > 0 && forward.ms >= sizeMs - slackMs && forward.ms <= sizeMs + slackMs + idleMs;
}

/** Any pause between two senders looks like a small jump forward, so more than the size must fit. */
function mayUndoSmallJump(forward: Jump, back: Jump): boolean {
  return isOfOneClock(forward, back) && (back.isMeasured ? forward.isMeasured : forward.index > back.index);
}

/** Moves the times before `back` that are in the future, but not to before their predecessor. */
function bringBack(times: number[], back: Jump, nowMs: number): void {
  let first = back.index;
  while ((times[first - 1] ?? 0) > nowMs + TOLERANCE_MS) first--;
  const leastMs = times[first - 1] ?? 0;
  for (let index = first; index < back.index; index++) times[index] = Math.max(leastMs, (times[index] ?? 0) + back.ms);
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
