/**
 * Runs all background work on a copy's serving thread, within one time budget. The jobs take turns in short slices,
 * with a pause before each, so a request waits for at most one slice and one step of a job. No timer is set while no
 * job has work.
 */
import { type Cancel, type Clock, sleep } from '../clock.ts';
import type { Logger } from '../logger.ts';
import { isProblem, messageOf, temporaryProblem } from '../problem.ts';
import { MINUTE_MS, SECOND_MS } from '../units.ts';
import type { Pacer } from './turns.ts';

export const backgroundLimits = {
  /** A slice ends after this time or this many steps. The count bounds it on a simulated clock too. */
  sliceMs: 5,
  stepsPerSlice: 64,
  pauseMs: 5,
  /** A pause is extended while clients change the storage group, up to this time for the most urgent waiting job. */
  maxPauseMs: { high: 0, normal: 40, low: SECOND_MS },
  /** The delays before a failed job runs again: after a temporary Problem, and after any other error. */
  retryMs: SECOND_MS,
  retryAfterErrorMs: MINUTE_MS,
};

/** `high`: a user is waiting for the result. `low`: it only saves later work. */
export type Priority = keyof typeof backgroundLimits.maxPauseMs;

export interface BackgroundJob {
  readonly name: string;
  /** The monotonic time of its next work: 0 for now, Infinity for never. Must be cheap, and must not throw. */
  dueMs(): number;
  /** Absent: `normal`. */
  priority?(): Priority;
  /** Awaits `pacer.step()` before each piece of work. It is never called inside a change, or twice at a time. */
  run(pacer: Pacer): Promise<unknown>;
}

interface RunnerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The position of the last change. */
  readonly appliedLsn: () => number;
  /** Waits for the commit of all changes so far. Every pause does, so that no job outruns the passive copies. */
  readonly settled: () => Promise<void>;
  /** Lets the simulator see the errors that are logged. */
  readonly onJobError?: (error: unknown) => void;
}

export class BackgroundRunner {
  readonly #options: RunnerOptions;
  /** For each job, the earliest time of its next run. Infinity while it is running. */
  readonly #jobs = new Map<BackgroundJob, number>();
  readonly #failures = new Map<BackgroundJob, string>();
  readonly #waiting: { readonly priority: Priority; readonly resume: () => void }[] = [];
  #slice = { endMs: 0, stepsLeft: 0 };
  #owner: Pacer | undefined;
  #cancelTimer: Cancel | undefined;

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  /** The lasting errors of the jobs that have not succeeded since, for the health check. */
  get failures(): readonly string[] {
    return [...this.#failures].map(([{ name }, error]) => `${name}: ${error}`);
  }

  add(...jobs: readonly BackgroundJob[]): void {
    for (const job of jobs) this.#jobs.set(job, 0);
    this.wake();
  }

  /** Starts the jobs that are due. Call it when a `dueMs` may have become earlier, also inside a change. */
  wake(): void {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    let nextMs = Infinity;
    for (const [job, earliestMs] of this.#jobs) {
      const dueMs = Math.max(earliestMs, job.dueMs());
      if (dueMs <= nowMs) void this.#run(job);
      else nextMs = Math.min(nextMs, dueMs);
    }
    this.#cancelTimer?.();
    if (nextMs < Infinity) this.#cancelTimer = clock.after(Math.ceil(nextMs - nowMs), () => this.wake());
  }

  /** Removes all jobs. The next step of a running one throws Problem('NotActive'). */
  stopJobs(): void {
    this.#jobs.clear();
    this.#failures.clear();
    this.#cancelTimer?.();
  }

  /** A share of the budget for a job, or without one for work that something else starts and stops. */
  pacer(job?: BackgroundJob): Pacer {
    const isStopped = (): boolean => job !== undefined && !this.#jobs.has(job);
    const pacer: Pacer = {
      isOver: () => this.#owner !== pacer || this.#isSliceOver() || isStopped(),
      step: async () => {
        if (pacer.isOver() && !isStopped()) await this.#waitForTurn(pacer, job?.priority?.() ?? 'normal');
        if (isStopped()) throw temporaryProblem('NotActive', `Cannot continue ${job?.name}: this copy is not active.`);
        this.#slice.stepsLeft -= 1;
      },
    };
    return pacer;
  }

  /** Never rejects. */
  async #run(job: BackgroundJob): Promise<void> {
    const { clock, logger, onJobError } = this.#options;
    const pacer = this.pacer(job);
    let delayMs = 0;
    this.#jobs.set(job, Infinity);
    try {
      await pacer.step();
      await job.run(pacer);
      this.#failures.delete(job);
    } catch (error) {
      const isTemporary = isProblem(error) && error.temporary;
      delayMs = isTemporary ? backgroundLimits.retryMs : backgroundLimits.retryAfterErrorMs;
      if (!isTemporary && this.#jobs.has(job)) {
        logger.error({ job: job.name, error: messageOf(error) }, 'a background job failed, and is retried');
        this.#failures.set(job, messageOf(error));
        onJobError?.(error);
      }
    }
    if (!this.#jobs.has(job)) return;
    this.#jobs.set(job, clock.monotonicMs() + delayMs);
    this.wake();
  }

  #isSliceOver(): boolean {
    return this.#slice.stepsLeft <= 0 || this.#options.clock.monotonicMs() >= this.#slice.endMs;
  }

  #waitForTurn(pacer: Pacer, priority: Priority): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        this.#owner = pacer;
        resolve();
      };
      if (this.#waiting.push({ priority, resume }) === 1) void this.#admit();
    });
  }

  /** Resumes one waiter in each event-loop turn. If it soon waits for I/O, the next gets the rest of the slice. */
  async #admit(): Promise<void> {
    const { clock } = this.#options;
    while (this.#waiting.length > 0) {
      await sleep(clock, 0);
      if (this.#isSliceOver()) {
        await this.#pause();
        const { sliceMs, stepsPerSlice } = backgroundLimits;
        this.#slice = { endMs: clock.monotonicMs() + sliceMs, stepsLeft: stepsPerSlice };
      }
      this.#waiting.shift()?.resume();
    }
  }

  async #pause(): Promise<void> {
    const { clock, appliedLsn, settled } = this.#options;
    const { pauseMs, maxPauseMs } = backgroundLimits;
    const startMs = clock.monotonicMs();
    const isOverdue = () => this.#waiting.some(({ priority }) => clock.monotonicMs() >= startMs + maxPauseMs[priority]);
    let lsn: number;
    do {
      lsn = appliedLsn();
      // If the commit fails, so does the next change of each job.
      await Promise.allSettled([settled(), sleep(clock, pauseMs)]);
    } while (appliedLsn() !== lsn && !isOverdue());
  }
}
