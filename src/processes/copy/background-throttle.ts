/**
 * Computes how long background work pauses after each slice, so that serving threads get the processors. It does not
 * pause on an idle machine and pauses long on a busy one, but never so long that it falls days behind.
 *
 * Copies on one machine must not mistake each other's background work for serving. So such a thread has a nice value of
 * 1, which hardly changes its share of a processor, but makes Linux count its time separately.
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
 * With this few idle processors, the pause is longest. A saturated machine is never fully busy: serving threads wait
 * for each other and for the disk, and work that fills those gaps delays them when they resume.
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
  /** Processor time without background work. */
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
    // With many such threads, only a few more than there are processors should run at once.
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
      // A machine with a single processor never has all of it idle.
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
