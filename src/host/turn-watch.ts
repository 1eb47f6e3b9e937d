/**
 * How long the turns of this process are. One thread serves everybody, so whoever asks while a turn lasts waits for its
 * end. The last minutes are told, so that a bad moment is still there when somebody looks.
 *
 * Node's `monitorEventLoopDelay` will not do. By its timer it wakes a process a hundred times a second. By iteration it
 * counts a rest as a turn whenever a socket was opened, closed or paused just before.
 */
import { createHistogram } from 'node:perf_hooks';
import type { TurnTimes } from '../base/turns.ts';

/** Then its start is forgotten: it has loaded its code, beside all other processes of its host. */
const START_MS = 2_000;
const PERIOD_MS = 5 * 60_000;
/** What is told stays the same for so long: nobody wants news of it ten times a second. */
const TOLD_AGAIN_MS = 10_000;
const MICROSECONDS_A_MS = 1_000;

export class TurnWatch {
  /** In microseconds. */
  readonly #turns = createHistogram({ figures: 2 });
  #before: TurnTimes = { longestMs: 0, most999Ms: 0 };
  #told: TurnTimes | undefined;

  constructor() {
    setImmediate(() => this.#watchTurn(workedMs())).unref();
    setTimeout(() => this.#turns.reset(), START_MS).unref();
    setInterval(() => this.#nextPeriod(), PERIOD_MS).unref();
    setInterval(() => {
      this.#told = undefined;
    }, TOLD_AGAIN_MS).unref();
  }

  /** An immediate that keeps nothing alive runs at the end of the next turn, and makes none of its own. */
  #watchTurn(startMs: number): void {
    setImmediate(() => {
      const endMs = workedMs();
      this.#turns.record(Math.max(1, Math.round((endMs - startMs) * MICROSECONDS_A_MS)));
      this.#watchTurn(endMs);
    }).unref();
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

/** A clock that stands still while the thread waits for something to do. */
function workedMs(): number {
  return performance.now() - performance.nodeTiming.idleTime;
}

function rounded(microseconds: number): number {
  return Math.round(microseconds / MICROSECONDS_A_MS);
}
