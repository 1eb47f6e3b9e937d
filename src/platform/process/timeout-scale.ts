/**
 * The factor of this process's timeouts (base/async/timeout-scale.ts), which the machine's clocks report. A service
 * derives it from the takeover time. It passes it to each process that it starts: first in the environment, because the
 * process has timeouts before it reads a message, and as a message whenever it changes.
 */
import { scaledMs } from '../../base/async/timeout-scale.ts';

const VARIABLE = 'HOLDFAST_TIMEOUT_SCALE';

interface ScaleNotice {
  readonly timeoutScale: number;
}

let given = Number(process.env[VARIABLE] ?? 1);
let source = (): number => given;

export function processTimeoutScale(): number {
  return source();
}

export function setTimeoutScale(scale: () => number): void {
  source = scale;
}

/** The options of a read or change of the register, which does not scale its timeout itself. */
export function scaledTimeout(usualMs: number): { readonly timeoutMs: number } {
  return { timeoutMs: scaledMs({ timeoutScale: source }, usualMs) };
}

export function scaleEnvironment(scale: number): Record<string, string> {
  return { [VARIABLE]: String(scale) };
}

export function scaleNotice(timeoutScale: number): ScaleNotice {
  return { timeoutScale };
}

/** For a process that a service has started. */
export function followServiceScale(): void {
  const onMessage = (message: unknown): void => {
    const { timeoutScale } = (message ?? {}) as Partial<ScaleNotice>;
    if (timeoutScale === undefined) return;
    given = timeoutScale;
    // A worker thread reads the variable when it starts.
    Object.assign(process.env, scaleEnvironment(timeoutScale));
  };
  // Node holds messages back until the first listener exists. One that is added now would take the requests that
  // arrive before the process has loaded their handlers.
  const onListener = (event: string | symbol): void => {
    if (event !== 'message') return;
    process.off('newListener', onListener);
    process.on('message', onMessage);
  };
  process.on('newListener', onListener);
}
