/**
 * Supervises one role process: starts it, watches it, kills it when it hangs and restarts it when it exits. The process
 * exits with the service, because it notices that their IPC channel has closed.
 */

import { type ChildProcess, fork } from 'node:child_process';
import { withTimeout } from '../../base/async/timeout.ts';
import { scaledMs, timeoutScaleOf } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { Watchdog } from '../../base/watchdog.ts';
import { scaledHangLimitMs } from '../../cluster/decisions/hang.ts';
import { RestartPause } from '../../cluster/decisions/restart-pause.ts';
import { defaultTiming } from '../../cluster/timing.ts';
import { type Arrival, SocketSender } from '../../platform/network/channels/socket-pipe.ts';
import { neverWaitForReader } from '../../platform/process/pino-logger.ts';
import { lowerPriorityOf } from '../../platform/process/priority.ts';
import { exitReasonIn } from '../../platform/process/pulse.ts';
import {
  mallocEnvironmentFor,
  nodeOptionsFor,
  type RoleMemory,
  roleMemory,
} from '../../platform/process/role-memory.ts';
import { effortOf } from '../../platform/process/thread-effort.ts';
import { scaleEnvironment, scaleNotice } from '../../platform/process/timeout-scale.ts';

const STOP_LIMIT_MS = 5_000;
/** A process that outlives SIGKILL is blocked on a disk or a share, so the service stops waiting for it. */
const KILLED_LIMIT_MS = 1_000;
/**
 * A process that was killed while it computed may only have had a long job, and may get the same again. So its
 * successor gets twice the time, up to this factor, until one has run for `defaultTiming.restartPeriodMs`.
 */
const MAX_HANG_FACTOR = 64;

export interface RoleProcessOptions {
  readonly name: string;
  /** The arguments of main.ts, computed before every start. */
  readonly args: () => readonly string[];
  /** Further variables, computed before every start. */
  readonly environment?: (() => Record<string, string>) | undefined;
  /** Defaults to `roleMemory.usual`. */
  readonly memory?: RoleMemory;
  /** For a process that lease renewals wait for. The others run at a lower CPU priority than the service. */
  readonly keepsPriority?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** A process that is silent for this long hangs. Defaults to the limit that the clock's scale gives. */
  readonly hangMs?: () => number;
  readonly onStarted: (child: ChildProcess, watchdog: Watchdog) => void;
  /** The process was sent SIGKILL. If it is blocked on a disk, `onEnded` follows only when the disk responds. */
  readonly onHung?: () => void;
  /** The restart waits for this promise. */
  readonly onEnded: (hasHung: boolean) => Promise<void>;
}

export class RoleProcess {
  readonly #options: RoleProcessOptions;
  #child: ChildProcess | undefined;
  #sockets: SocketSender | undefined;
  #isStopping = false;
  readonly #pause = new RestartPause();
  #limitsToEnd = 1;
  /** The exit reason that the newest process has sent, if any. */
  exitReason: string | undefined;

  constructor(options: RoleProcessOptions) {
    this.#options = options;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  start(): void {
    const { name, clock, logger, environment, memory = roleMemory.usual } = this.#options;
    const startedMs = clock.monotonicMs();
    const main = new URL('../../main.ts', import.meta.url);
    const scale = timeoutScaleOf(clock);
    const child = fork(main, this.#options.args(), {
      serialization: 'advanced',
      execArgv: nodeOptionsFor(memory),
      env: { ...process.env, ...mallocEnvironmentFor(memory), ...scaleEnvironment(scale), ...environment?.() },
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    this.#child = child;
    if (child.pid !== undefined && this.#options.keepsPriority !== true) lowerPriorityOf(child.pid);
    this.#sockets = new SocketSender(child);
    this.exitReason = undefined;
    neverWaitForReader();
    this.#forwardScale(child, scale);
    child.on('error', (error) =>
      logger.error({ role: name, reason: error.message }, 'a role process cannot be started'),
    );
    let hasHung = false;
    const watchdog = this.#watch(child, () => {
      hasHung = true;
      this.#options.onHung?.();
    });
    // At `exit` the message with the exit reason may still be in the pipe.
    child.once('close', (code, signal) => {
      const ranMs = clock.monotonicMs() - startedMs;
      this.#child = undefined;
      watchdog.stop();
      if (ranMs > defaultTiming.restartPeriodMs) this.#limitsToEnd = Math.min(this.#limitsToEnd, hasHung ? 2 : 1);
      if (this.#isStopping) return;
      logger.error({ role: name, code, signal }, 'a role process has ended');
      void this.#restartLater(this.#pause.afterRun(ranMs), hasHung);
    });
    this.#options.onStarted(child, watchdog);
  }

  /** Sends the process the timeout scale when it changes. This is checked at each pulse, so that no timer is needed. */
  #forwardScale(child: ChildProcess, firstScale: number): void {
    let sent = firstScale;
    child.on('message', () => {
      const scale = timeoutScaleOf(this.#options.clock);
      // A failure means that the process has ended, which is handled elsewhere.
      if (scale !== sent && child.connected) child.send(scaleNotice(scale), () => undefined);
      sent = scale;
    });
  }

  #watch(child: ChildProcess, onHung: () => void): Watchdog {
    const { name, clock, logger, hangMs = () => scaledHangLimitMs(clock) } = this.#options;
    const watchdog = new Watchdog({
      clock,
      limitMs: hangMs,
      limitsToEnd: this.#limitsToEnd,
      effort: () => (child.pid === undefined ? undefined : effortOf(child.pid)),
      onDead: (wasComputing) => {
        logger.error({ role: name, processId: child.pid, wasComputing }, 'a role process hangs: it is ended');
        if (wasComputing) this.#limitsToEnd = Math.min(2 * this.#limitsToEnd, MAX_HANG_FACTOR);
        onHung();
        child.kill('SIGKILL');
      },
    });
    child.on('message', (message) => {
      watchdog.heard();
      this.exitReason = exitReasonIn(message) ?? this.exitReason;
    });
    return watchdog;
  }

  async #restartLater(pauseMs: number, hasHung: boolean): Promise<void> {
    try {
      await this.#options.onEnded(hasHung);
    } catch (error) {
      this.#options.logger.error(
        { role: this.#options.name, reason: messageOf(error) },
        'the exit of a role process was not handled',
      );
    }
    this.#options.clock.after(pauseMs, () => {
      if (!this.#isStopping) this.start();
    });
  }

  /** Passes a connection to the process, or closes it if there is none. */
  handOver(arrival: Arrival): void {
    if (this.#sockets === undefined) arrival.socket.destroy();
    else this.#sockets.send(arrival);
  }

  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  /** Sends SIGTERM, and SIGKILL after `STOP_LIMIT_MS`. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const child = this.#child;
    if (child === undefined) return;
    const { clock } = this.#options;
    const closed = new Promise((resolve) => child.once('close', resolve));
    child.kill('SIGTERM');
    const limitMs = scaledMs(clock, STOP_LIMIT_MS);
    const cancelKill = clock.after(limitMs, () => child.kill('SIGKILL'));
    await withTimeout(clock, limitMs + KILLED_LIMIT_MS, closed);
    cancelKill();
  }
}
