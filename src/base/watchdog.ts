/**
 * Judges a process or a thread from outside. One that hangs cannot say so, and its last report says that all is well.
 * So two things are timed here: its silence, and a probe of its disk that it has to answer.
 *
 * Hung means that work waits without any progress. A busy machine is not a dead one, so these do not count: time in
 * which the watchdog stood still itself, time in which the watched one waited for a processor, and a long turn in which
 * it reads or writes.
 */

import type { Cancel, Clock } from './clock.ts';
import { messageOf } from './problem.ts';
import { DAY_MS } from './units.ts';

/** What the operating system says of a thread. The figures only grow. */
export interface Effort {
  /** `runnable`: it has a processor or waits for one. `disk`: it sleeps in the kernel, and cannot be ended. */
  readonly state: 'runnable' | 'disk' | 'other';
  readonly processorMs: number;
  /** It could have run, and had no processor. */
  readonly runQueueMs: number;
  /** Read and written. */
  readonly ioBytes: number;
}

export interface Stall {
  readonly of: 'process' | 'disk';
  /** The disk answered with an error. */
  readonly failure?: string;
  /** It has lasted for the limit, or the disk has failed. Before that it may be over in a moment. */
  readonly isHung: boolean;
}

export interface WatchdogOptions {
  readonly clock: Clock;
  /** Without progress for so long, it hangs. */
  readonly limitMs: () => number;
  /** It is ended after so many limits: for one that may have been ended in the middle of long work before. */
  readonly limitsToEnd?: number;
  /** Its turns may take any time while it reads or writes. Otherwise up to `LIMITS_OF_A_TURN`. */
  readonly hasLongTurns?: boolean;
  /** Undefined: the system does not tell. */
  readonly effort?: () => Effort | undefined;
  /** It is to be ended. Told once. `wasComputing`: perhaps its work was only long. */
  readonly onDead: (wasComputing: boolean) => void;
}

/** Whoever is watched gives a sign of life more often than this within the limit. */
export const CHECKS_PER_LIMIT = 10;
const CHECKS_PER_PROBE = 2;
/** The watchdog has its own limit, and must not send a second probe to a disk that holds the first. */
export const PROBE_TIMEOUT_MS = DAY_MS;
/** Less than so many looks without an answer are no stall: a slow disk takes as long. */
const CHECKS_TO_STALL = 3;
/** One turn may read and write for so many limits. One that waits for a disk is left alone for as long. */
const LIMITS_OF_A_TURN = 12;
/** Less between two looks is no work: a thread also writes to wake another one. */
const MIN_PROGRESS_BYTES = 4_096;

export class Watchdog {
  readonly #options: WatchdogOptions;
  #cancel: Cancel;
  #checkedMs: number;
  #checks = 0;
  #isHeard = false;
  /** Since its last sign of life: all of the time, and what of it counts. */
  #turnMs = 0;
  #silentMs = 0;
  /** At the last look, if it was silent. */
  #effort: Effort | undefined;
  #isDead = false;
  #probe: (() => Promise<unknown>) | undefined;
  #probing: Promise<void> | undefined;
  #probingMs = 0;
  #failure: string | undefined;

  /** Watches from now on. */
  constructor(options: WatchdogOptions) {
    this.#options = options;
    this.#checkedMs = options.clock.monotonicMs();
    this.#cancel = this.#scheduleCheck();
  }

  /** A sign of life. */
  heard(): void {
    this.#isHeard = true;
  }

  /** From now on it is probed again and again. `probe` resolves when its disk has synced. */
  probeWith(probe: () => Promise<unknown>): void {
    this.#probe = probe;
  }

  /** Resolves when the probe has ended, however it went: `stall` tells. */
  probe(): Promise<void> {
    this.#probing ??= this.#probe?.().then(
      () => this.#probed(undefined),
      (error: unknown) => this.#probed(messageOf(error)),
    );
    return this.#probing ?? Promise.resolve();
  }

  #probed(failure: string | undefined): void {
    this.#probing = undefined;
    this.#probingMs = 0;
    this.#failure = failure;
  }

  /** Undefined: it makes progress. */
  get stall(): Stall | undefined {
    if (this.#isDead) return { of: this.#effort?.state === 'disk' ? 'disk' : 'process', isHung: true };
    if (this.#failure !== undefined) return { of: 'disk', failure: this.#failure, isHung: true };
    const waitedMs = Math.max(this.#silentMs, this.#probingMs);
    if (waitedMs < CHECKS_TO_STALL * this.#intervalMs) return undefined;
    const isOwnFault = this.#turnMs > 0 && this.#effort?.state !== 'disk';
    return { of: isOwnFault ? 'process' : 'disk', isHung: waitedMs >= this.#options.limitMs() };
  }

  stop(): void {
    this.#cancel();
  }

  get #intervalMs(): number {
    return this.#options.limitMs() / CHECKS_PER_LIMIT;
  }

  #scheduleCheck(): Cancel {
    return this.#options.clock.after(this.#intervalMs, () => {
      this.#cancel = this.#scheduleCheck();
      this.#check();
    });
  }

  #check(): void {
    const nowMs = this.#options.clock.monotonicMs();
    // What stood still with this one, such as a whole machine, has had no time to answer.
    const elapsedMs = Math.min(nowMs - this.#checkedMs, 2 * this.#intervalMs);
    this.#checkedMs = nowMs;
    const countedMs = this.#isHeard ? this.#endSilence(elapsedMs) : this.#countSilence(elapsedMs);
    if (this.#probing !== undefined) this.#probingMs += countedMs;
    if (this.#checks++ % CHECKS_PER_PROBE === 0) void this.probe();
  }

  #endSilence(elapsedMs: number): number {
    this.#isHeard = false;
    this.#turnMs = 0;
    this.#silentMs = 0;
    this.#effort = undefined;
    return elapsedMs;
  }

  /** Returns how much of `elapsedMs` counts. */
  #countSilence(elapsedMs: number): number {
    const { limitMs, limitsToEnd = 1, hasLongTurns = false, effort, onDead } = this.#options;
    const [before, now] = [this.#effort, effort?.()];
    this.#effort = now;
    this.#turnMs += elapsedMs;
    const mayWork = hasLongTurns || this.#turnMs < LIMITS_OF_A_TURN * limitMs();
    const isWorking = mayWork && before && now && now.ioBytes - before.ioBytes >= MIN_PROGRESS_BYTES;
    const countedMs = isWorking ? 0 : Math.max(0, elapsedMs - waitedForProcessorMs(before, now));
    this.#silentMs = isWorking ? 0 : this.#silentMs + countedMs;
    // To end one that waits for a disk takes effect when the disk answers, and then it would have gone on.
    const limits = Math.max(limitsToEnd, now?.state === 'disk' ? LIMITS_OF_A_TURN : 1);
    if (!this.#isDead && this.#silentMs >= limits * limitMs()) {
      this.#isDead = true;
      onDead(now === undefined || now.state === 'runnable');
    }
    return countedMs;
  }
}

function waitedForProcessorMs(before: Effort | undefined, now: Effort | undefined): number {
  if (before === undefined || now === undefined) return 0;
  // A wait is booked only when it ends.
  const isStillWaiting = now.state === 'runnable' && now.processorMs === before.processorMs;
  return isStillWaiting ? Number.POSITIVE_INFINITY : now.runQueueMs - before.runQueueMs;
}

/** In words. `folder`: what lies on its disk. */
export function describeStall({ of, failure, isHung }: Stall, folder: string): string {
  if (failure !== undefined) return `the disk with ${folder} fails: ${failure.replace(/\.$/, '')}`;
  if (of === 'disk') return `the disk with ${folder} ${isHung ? 'hangs. Check that disk' : 'is slow to answer'}`;
  return isHung ? 'its process hangs and is being restarted' : 'its process is slow to answer';
}
