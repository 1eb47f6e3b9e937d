/** Runs a task periodically, never twice at a time. Errors are logged, and do not stop it. */
import type { Cancel, Clock } from '../clock.ts';
import type { Logger } from '../logger.ts';
import { messageOf } from '../problem.ts';
import { nextTickMs, type Ticks } from './ticks.ts';

export interface PeriodicTask {
  /** Runs the task now, or right after the run in progress. */
  trigger(): void;
  stop(): void;
}

/**
 * Starts at once, and then `intervalMs` after each start. With `phaseMs`, it starts at the next tick instead, which
 * suits frequent work. A run that takes longer is followed at once.
 */
export function runPeriodically(
  options: Ticks & { clock: Clock; logger: Logger; name: string },
  work: () => Promise<void>,
): PeriodicTask {
  const { clock, logger, name, intervalMs, phaseMs } = options;
  let isStopped = false;
  let isRunning = false;
  let isNudged = false;
  let lastError = '';
  let cancel: Cancel = () => undefined;

  const run = async () => {
    isRunning = true;
    isNudged = false;
    const startMs = clock.monotonicMs();
    try {
      await work();
      lastError = '';
    } catch (error) {
      // Log a repeated error only once.
      if (messageOf(error) !== lastError) logger.error({ work: name, error: messageOf(error) }, 'periodic work failed');
      lastError = messageOf(error);
    }
    isRunning = false;
    if (isStopped) return;
    // The pause applies after a failure too, so that work that fails at once does not spin.
    const nowMs = clock.monotonicMs();
    const restMs =
      phaseMs === undefined ? intervalMs - (nowMs - startMs) : Math.ceil(nextTickMs(startMs, options) - nowMs);
    cancel = clock.after(isNudged ? 0 : Math.max(0, restMs), () => void run());
  };

  cancel = clock.after(0, () => void run());
  return {
    trigger: () => {
      isNudged = true;
      if (isRunning || isStopped) return;
      cancel();
      cancel = clock.after(0, () => void run());
    },
    stop: () => {
      isStopped = true;
      cancel();
    },
  };
}
