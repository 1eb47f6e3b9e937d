/**
 * How long work in the background rests after a stretch, so that those who serve people have the processors. Where
 * these have nothing to do it does not rest, and where they are busy it rests long. But never so long that it
 * would be behind for days on a machine that is always busy.
 *
 * Several copies on one machine must not take each other's background work for mail. So such a thread has a nice value
 * of 1. That hardly changes its share of a processor, but Linux counts its time apart.
 */
import { cpus, getPriority, setPriority } from 'node:os';

/** So many times the processor's time of the stretch: then two thirds of one processor are used. */
const LEAST_REST = 0.5;
/** Then it is a hundredth: some dozens of messages a second. */
const MOST_REST = 100;
/** One large message makes a stretch of seconds. The mail behind it must not wait for minutes. */
const LONGEST_REST_MS = 15_000;
/** While all but background work uses no more of the machine than this share, it is quiet. */
const QUIET_SHARE = 0.3;
/** While others leave so many processors or more, it rests the least. */
const PLENTY_PROCESSORS = 1;
/**
 * With so few it rests the most. A machine at its limit is never quite busy: those who serve wait for each other and
 * for the disk, and whoever takes these gaps is in their way when they go on.
 */
const SCARCE_PROCESSORS = 0.5;
/** What others leave is measured over so long a time or more. The system counts in steps of 10 ms. */
export const SAMPLE_INTERVAL_MS = 250;
/** A stretch that takes more than so many times its processor time has stood in line. */
const USUAL_WAIT = 1.5;
const BACKGROUND_NICE = 1;

/** Since the machine's start, all processors together. */
export interface ProcessorTimes {
  readonly idleMs: number;
  /** Of all but background work. */
  readonly servingMs: number;
  readonly processors: number;
}

export interface Stretch {
  /** What it took of a processor. */
  readonly processorMs: number;
  readonly passedMs: number;
}

export class BackgroundThrottle {
  readonly #timesNow: () => ProcessorTimes;
  #last: (ProcessorTimes & { readonly atMs: number }) | undefined;
  /** Its own, since then. */
  #workedMs = 0;
  #crowd = 0;
  #isQuiet = false;

  constructor(timesNow: () => ProcessorTimes) {
    this.#timesNow = timesNow;
  }

  after({ processorMs, passedMs }: Stretch, nowMs: number): number {
    this.#workedMs += processorMs;
    // Of many such threads, few more than there are processors are to work at once.
    if (this.isQuiet(nowMs)) return Math.min(Math.max(0, 2 * (passedMs - USUAL_WAIT * processorMs)), LONGEST_REST_MS);
    // Squared: a machine that is a little too busy gets a little more rest, and does not swing between the ends.
    return Math.min(processorMs * (LEAST_REST + (MOST_REST - LEAST_REST) * this.#crowd ** 2), LONGEST_REST_MS);
  }

  /** Then a rest is over: one busy moment must not cost seconds. */
  isQuiet(nowMs: number): boolean {
    if (this.#last === undefined || nowMs - this.#last.atMs >= SAMPLE_INTERVAL_MS) this.#look(nowMs);
    return this.#isQuiet;
  }

  #look(nowMs: number): void {
    const times = this.#timesNow();
    const { idleMs, servingMs, processors } = times;
    if (this.#last !== undefined) {
      const passedMs = nowMs - this.#last.atMs;
      const left = (idleMs - this.#last.idleMs + this.#workedMs) / passedMs;
      // Of a single processor nobody leaves all.
      const plenty = Math.min(PLENTY_PROCESSORS, processors * 0.75);
      this.#crowd = Math.min(1, Math.max(0, (plenty - left) / (plenty - SCARCE_PROCESSORS)));
      this.#isQuiet = servingMs - this.#last.servingMs <= QUIET_SHARE * processors * passedMs;
    }
    this.#last = { ...times, atMs: nowMs };
    this.#workedMs = 0;
  }
}

/** Marks the calling thread as background work, and returns how it reads the machine's times. */
export function beginBackgroundWork(): () => ProcessorTimes {
  const isMarked = markThread();
  return () => {
    const all = cpus().map(({ times }) => times);
    return {
      idleMs: all.reduce((sum, { idle }) => sum + idle, 0),
      servingMs: all.reduce((sum, { user, sys, irq, nice }) => sum + user + sys + irq + (isMarked ? 0 : nice), 0),
      processors: all.length,
    };
  };
}

/** False where that cannot be. Then all work counts as mail, and the rests are longer. */
function markThread(): boolean {
  // Elsewhere the value is the whole process's. And where all of the host is nice, its mail is counted as such too.
  if (process.platform !== 'linux' || getPriority() > 0) return false;
  try {
    setPriority(BACKGROUND_NICE);
    return true;
  } catch {
    // A sandbox forbids the call, as systemd's SystemCallFilter=~@resources does.
    return false;
  }
}
