/**
 * A role process of a host, as its cluster service keeps it: started, watched, started again when it dies. It ends with
 * the service: the pipe between them is its lifeline.
 */
import { type ChildProcess, fork } from 'node:child_process';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { RestartPause } from '../../cluster/decisions/restart-pause.ts';
import { neverWaitForReader } from '../../host/pino-logger.ts';
import { ASK_REPORT, type RoleReport } from './lifeline.ts';

/**
 * Short-lived objects are collected early: a host runs several processes. But V8 does not go through all of the heap
 * before it has 32 MiB, or 64 with its buffers. It would do so three times a second while mail of 50 KB comes in.
 */
const SMALL_HEAP: readonly string[] = ['--initial-old-space-size=32', '--v8-pool-size=1'];
const YOUNG_MIB = 4;
/**
 * glibc: two arenas instead of one for each thread, and thresholds that stay what they are, so that freed memory goes
 * back. Above the second one each allocation is new memory, whose first use costs far more than to copy the bytes
 * there: 0.6 ms for 256 KiB. So only large messages are above it, in huge pages (from glibc 2.35 on), which cost a
 * tenth.
 */
const SMALL_MALLOC = {
  GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
  MALLOC_ARENA_MAX: '2',
  MALLOC_TRIM_THRESHOLD_: String(2 * 1024 * 1024),
  MALLOC_MMAP_THRESHOLD_: String(2 * 1024 * 1024),
};
const STOP_LIMIT_MS = 5_000;
/** One that was killed and is still there waits for a disk or a share, and nobody can end it. */
const KILLED_LIMIT_MS = 1_000;

export interface RoleProcessOptions {
  readonly name: string;
  /** Arguments of main.ts; asked before every start. */
  readonly args: () => readonly string[];
  /** So much of new objects V8 lets gather before it collects them, where the usual is too little. */
  readonly youngMib?: number | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onStarted: (child: ChildProcess) => void;
  /** Resolves when a new one may be started. */
  readonly onEnded: () => Promise<void>;
}

export class RoleProcess {
  readonly #options: RoleProcessOptions;
  #child: ChildProcess | undefined;
  #isStopping = false;
  readonly #pause = new RestartPause();

  constructor(options: RoleProcessOptions) {
    this.#options = options;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  start(): void {
    const { name, clock, logger, youngMib = YOUNG_MIB } = this.#options;
    const startedMs = clock.monotonicMs();
    const main = new URL('../../main.ts', import.meta.url);
    const child = fork(main, this.#options.args(), {
      serialization: 'advanced',
      execArgv: [`--max-semi-space-size=${youngMib}`, ...SMALL_HEAP],
      env: { ...process.env, ...SMALL_MALLOC },
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    this.#child = child;
    neverWaitForReader();
    child.on('error', (error) =>
      logger.error({ role: name, reason: error.message }, 'a role process cannot be started'),
    );
    child.once('exit', (code, signal) => {
      this.#child = undefined;
      if (this.#isStopping) return;
      logger.error({ role: name, code, signal }, 'a role process has ended');
      void this.#restartLater(this.#pause.afterRun(clock.monotonicMs() - startedMs));
    });
    this.#options.onStarted(child);
  }

  async #restartLater(pauseMs: number): Promise<void> {
    try {
      await this.#options.onEnded();
    } catch (error) {
      this.#options.logger.error(
        { role: this.#options.name, reason: messageOf(error) },
        'the end of a role process was not noted',
      );
    }
    this.#options.clock.after(pauseMs, () => {
      if (!this.#isStopping) this.start();
    });
  }

  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  /** One that is not running learns it when it starts. */
  tell(message: string): void {
    if (this.#child?.connected === true) this.#child.send(message);
  }

  /** What a process with a role for clients says of itself; undefined when it does not, within `limitMs`. */
  report(limitMs: number): Promise<RoleReport | undefined> {
    const child = this.#child;
    if (child?.connected !== true) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const finish = (answer: RoleReport | undefined): void => {
        cancel();
        child.off('message', onMessage);
        resolve(answer);
      };
      const onMessage = (answer: unknown): void => finish(answer as RoleReport);
      const cancel = this.#options.clock.after(limitMs, () => finish(undefined));
      child.on('message', onMessage);
      child.send(ASK_REPORT);
    });
  }

  /** Ends it cleanly, by force after a bound. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const child = this.#child;
    if (child === undefined || child.exitCode !== null) return;
    await new Promise<void>((resolve) => {
      const { clock } = this.#options;
      const cancels = [
        clock.after(STOP_LIMIT_MS, () => child.kill('SIGKILL')),
        clock.after(STOP_LIMIT_MS + KILLED_LIMIT_MS, resolve),
      ];
      child.once('exit', () => {
        for (const cancel of cancels) cancel();
        resolve();
      });
      child.kill('SIGTERM');
    });
  }
}
