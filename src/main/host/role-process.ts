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
import { mallocEnvironmentFor, nodeOptionsFor, type RoleMemory, roleMemory } from './role-memory.ts';

const STOP_LIMIT_MS = 5_000;
/** One that was killed and is still there waits for a disk or a share, and nobody can end it. */
const KILLED_LIMIT_MS = 1_000;

export interface RoleProcessOptions {
  readonly name: string;
  /** Arguments of main.ts; asked before every start. */
  readonly args: () => readonly string[];
  /** Where the usual will not do. */
  readonly memory?: RoleMemory;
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
    const { name, clock, logger, memory = roleMemory.usual } = this.#options;
    const startedMs = clock.monotonicMs();
    const main = new URL('../../main.ts', import.meta.url);
    const child = fork(main, this.#options.args(), {
      serialization: 'advanced',
      execArgv: nodeOptionsFor(memory),
      env: { ...process.env, ...mallocEnvironmentFor(memory) },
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
