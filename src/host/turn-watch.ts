/**
 * How long the turns of this process are. One thread serves everybody, so whoever asks while a turn lasts waits for its
 * end. The last minutes are told, so that a bad moment is still there when somebody looks.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { TurnTimes } from '../base/turns.ts';

/** Then its start is forgotten: it has loaded its code, beside all other processes of its host. */
const START_MS = 2_000;
const PERIOD_MS = 5 * 60_000;
/** What is told stays the same for so long: nobody wants news of it ten times a second. */
const TOLD_AGAIN_MS = 10_000;
const NANOSECONDS_A_MS = 1e6;

export class TurnWatch {
  /** Before Node 26 a timer looks every 10 ms, and a shorter turn counts as that long. */
  readonly #turns = monitorEventLoopDelay({ samplePerIteration: true, resolution: 10 });
  #before: TurnTimes = { longestMs: 0, most999Ms: 0 };
  #told: TurnTimes | undefined;

  constructor() {
    this.#turns.enable();
    // The first measurement begins now and has the rest before the next turn in it.
    setImmediate(() => this.#turns.reset());
    setTimeout(() => this.#turns.reset(), START_MS).unref();
    setInterval(() => this.#nextPeriod(), PERIOD_MS).unref();
    setInterval(() => {
      this.#told = undefined;
    }, TOLD_AGAIN_MS).unref();
  }

  #nextPeriod(): void {
    this.#before = this.#now();
    this.#turns.reset();
  }

  #now(): TurnTimes {
    const [longest, most999] = [this.#turns.max, this.#turns.percentile(99.9)];
    // Nothing was measured yet.
    if (this.#turns.count === 0) return { longestMs: 0, most999Ms: 0 };
    return { longestMs: rounded(longest), most999Ms: rounded(most999) };
  }

  /** Of the last 5 to 10 minutes. */
  report(): TurnTimes {
    if (this.#told !== undefined) return this.#told;
    const [now, before] = [this.#now(), this.#before];
    this.#told = {
      longestMs: Math.max(now.longestMs, before.longestMs),
      most999Ms: Math.max(now.most999Ms, before.most999Ms),
    };
    return this.#told;
  }
}

function rounded(nanoseconds: number): number {
  return Math.round(nanoseconds / NANOSECONDS_A_MS);
}
