/**
 * Work on a large message, in steps. The thread that has it serves everybody else as well: after each step they have
 * their turn, however large the message is.
 */
import { MIB } from '../units.ts';

/** A step over so many bytes takes about a millisecond. */
export const BYTES_PER_TURN = MIB;

/** Lets everybody else have a turn. */
export type YieldTurn = () => Promise<void>;

/** Work that stops where others may have a turn, and gives its result at the end. */
export type Steps<T> = Generator<undefined, T>;

export async function runInTurns<T>(steps: Steps<T>, yieldTurn: YieldTurn): Promise<T> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    await yieldTurn();
  }
}

/** A step over so many numbers of an array takes well under a millisecond. */
const ITEMS_PER_STEP = 4_096;

/** A loop from 0 to `count` in steps: `work` is given one range after the other, without its end. */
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

/** For what is short, or for a thread that serves nobody else. */
export function runToEnd<T>(steps: Steps<T>): T {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}

/** Of a process: how long others waited for one turn's end. */
export interface TurnTimes {
  readonly longestMs: number;
  /** All but one in a thousand took at most so long. */
  readonly most999Ms: number;
  /** The most that one turn has run on a processor. An earlier version does not tell it. */
  readonly mostProcessorMs?: number;
}
