/** Divides long work into steps and yields between them, because the thread serves other clients too. */
import { MIB } from '../units.ts';

/** A step over this many bytes takes about a millisecond. */
export const BYTES_PER_TURN = MIB;

/** Yields to the event loop. */
export type YieldTurn = () => Promise<void>;

/** The caller's time slice on the event loop. `step` yields to other work when the slice is over. */
export interface Pacer {
  readonly isOver: () => boolean;
  readonly step: YieldTurn;
}

/** Work that yields wherever it may be paused, and returns its result. */
export type Steps<T> = Generator<undefined, T>;

export async function runInTurns<T>(steps: Steps<T>, yieldTurn: YieldTurn): Promise<T> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    await yieldTurn();
  }
}

/** A step over this many array elements takes well under a millisecond. */
const ITEMS_PER_STEP = 4_096;

/** Loops from 0 to `count` in steps, calling `work` with successive half-open ranges. */
export function* stepThrough(
  count: number,
  work: (from: number, to: number) => void,
  items = ITEMS_PER_STEP,
): Steps<void> {
  for (let from = 0; from < count; from += items) {
    work(from, Math.min(from + items, count));
    yield;
  }
}

/** Like `map`, with a pause after every `perTurn` items. A shorter list causes none. */
export async function mapInTurns<T, R>(
  items: readonly T[],
  perTurn: number,
  yieldTurn: YieldTurn,
  map: (item: T, index: number) => R,
): Promise<R[]> {
  const mapped: R[] = [];
  for (const [index, item] of items.entries()) {
    if (index > 0 && index % perTurn === 0) await yieldTurn();
    mapped.push(map(item, index));
  }
  return mapped;
}

/** Runs up to `count` steps without a pause. The work can be continued if the result is not `done`. */
export function advance<T>(steps: Steps<T>, count: number): IteratorResult<undefined, T> {
  let step = steps.next();
  for (let taken = 1; taken < count && step.done !== true; taken++) step = steps.next();
  return step;
}

/** Runs without pauses: for short work, or on a thread that serves no clients. */
export function runToEnd<T>(steps: Steps<T>): T {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}

/** A process's event-loop delays. */
export interface TurnTimes {
  readonly longestMs: number;
  /** The 99.9th percentile. */
  readonly most999Ms: number;
  /** The most CPU time that one turn has used. */
  readonly mostProcessorMs?: number;
}
