/**
 * How long work in the background rests after a stretch, so that those who serve people have the processors. Where
 * these have nothing else to do it rests little, and where they are busy it rests long. But never so long that it
 * would be behind for days on a machine that is always busy.
 */
import { cpus } from 'node:os';

/** So many times the processor's time of the stretch: then two thirds of one processor are used. */
const LEAST_REST = 0.5;
/** Then it is a fortieth. */
const MOST_REST = 40;
/** Up to this part of all processors being busy, with this work too, it rests the least. */
const QUIET_SHARE = 0.8;
/** The shares are those of so long a time or more. The system counts in steps of 10 ms. */
const LOOK_INTERVAL_MS = 250;

/** Since the machine's start, all processors together, in any unit. */
export interface ProcessorTimes {
  readonly idle: number;
  readonly total: number;
}

export class BackgroundRest {
  readonly #timesNow: () => ProcessorTimes;
  #times: ProcessorTimes;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  #busyShare = 0;

  constructor(timesNow: () => ProcessorTimes = machineTimes) {
    this.#timesNow = timesNow;
    this.#times = timesNow();
  }

  /** `processorMs`: what the stretch took of a processor. */
  after(processorMs: number, nowMs: number): number {
    if (nowMs - this.#lookedAtMs >= LOOK_INTERVAL_MS) this.#look(nowMs);
    const crowd = Math.max(0, this.#busyShare - QUIET_SHARE) / (1 - QUIET_SHARE);
    // Squared: a machine that is a little too busy gets a little more rest, and does not swing between the ends.
    return processorMs * (LEAST_REST + (MOST_REST - LEAST_REST) * crowd ** 2);
  }

  #look(nowMs: number): void {
    const { idle, total } = this.#timesNow();
    const passed = total - this.#times.total;
    if (passed > 0) this.#busyShare = 1 - (idle - this.#times.idle) / passed;
    this.#times = { idle, total };
    this.#lookedAtMs = nowMs;
  }
}

function machineTimes(): ProcessorTimes {
  const times = cpus().map(
    ({ times: { user, nice, sys, idle, irq } }) => [idle, user + nice + sys + idle + irq] as const,
  );
  return {
    idle: times.reduce((sum, [idle]) => sum + idle, 0),
    total: times.reduce((sum, [, all]) => sum + all, 0),
  };
}
