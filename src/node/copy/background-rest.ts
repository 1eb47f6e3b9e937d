/**
 * How long work in the background rests after a stretch, so that those who serve people have the processors. Where
 * these have nothing else to do it rests little, and where they are busy it rests long. But never so long that it
 * would be behind for days on a machine that is always busy.
 */
import { cpus } from 'node:os';

/** So many times the processor's time of the stretch: then two thirds of one processor are used. */
const LEAST_REST = 0.5;
/** Then it is a hundredth: some dozens of messages a second. */
const MOST_REST = 100;
/** One large message makes a stretch of seconds. The mail behind it must not wait for minutes. */
const LONGEST_REST_MS = 15_000;
/** While others leave so many processors or more, it rests the least. */
const PLENTY_PROCESSORS = 1;
/**
 * With so few it rests the most. A machine at its limit is never quite busy: those who serve wait for each other and
 * for the disk, and whoever takes these gaps is in their way when they go on.
 */
const SCARCE_PROCESSORS = 0.5;
/** What others leave is measured over so long a time or more. The system counts in steps of 10 ms. */
const LOOK_INTERVAL_MS = 250;

export interface ProcessorTimes {
  /** Since the machine's start, all processors together. */
  readonly idleMs: number;
  readonly processors: number;
}

export class BackgroundRest {
  readonly #timesNow: () => ProcessorTimes;
  #last: { readonly idleMs: number; readonly atMs: number } | undefined;
  /** Its own, since then. */
  #workedMs = 0;
  #crowd = 0;

  constructor(timesNow: () => ProcessorTimes = machineTimes) {
    this.#timesNow = timesNow;
  }

  /** `processorMs`: what the stretch took of a processor. */
  after(processorMs: number, nowMs: number): number {
    this.#workedMs += processorMs;
    if (this.#last === undefined || nowMs - this.#last.atMs >= LOOK_INTERVAL_MS) this.#look(nowMs);
    // Squared: a machine that is a little too busy gets a little more rest, and does not swing between the ends.
    return Math.min(processorMs * (LEAST_REST + (MOST_REST - LEAST_REST) * this.#crowd ** 2), LONGEST_REST_MS);
  }

  #look(nowMs: number): void {
    const { idleMs, processors } = this.#timesNow();
    if (this.#last !== undefined) {
      const left = (idleMs - this.#last.idleMs + this.#workedMs) / (nowMs - this.#last.atMs);
      // Of a single processor nobody leaves all.
      const plenty = Math.min(PLENTY_PROCESSORS, processors * 0.75);
      this.#crowd = Math.min(1, Math.max(0, (plenty - left) / (plenty - SCARCE_PROCESSORS)));
    }
    this.#last = { idleMs, atMs: nowMs };
    this.#workedMs = 0;
  }
}

function machineTimes(): ProcessorTimes {
  const all = cpus();
  return { idleMs: all.reduce((sum, { times }) => sum + times.idle, 0), processors: all.length };
}
