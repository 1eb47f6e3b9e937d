/**
 * Work on a large message, in steps. The thread that has it serves everybody else as well: after each step they have
 * their turn, however large the message is.
 */

/** A step over so many bytes takes about a millisecond. */
export const BYTES_A_TURN = 1024 * 1024;

/** Lets everybody else have a turn. */
export type GiveWay = () => Promise<void>;

/** Work that stops where others may have a turn, and gives its result at the end. */
export type Steps<T> = Generator<undefined, T>;

export async function inTurns<T>(steps: Steps<T>, giveWay: GiveWay): Promise<T> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    await giveWay();
  }
}

/** For what is short, or for a thread that serves nobody else. */
export function atOnce<T>(steps: Steps<T>): T {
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
