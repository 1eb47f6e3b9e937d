/** Bounds for waiting. They do not stop the work: it may still take effect later, and a late failure is dropped. */
import type { Clock } from '../clock.ts';
import { temporaryProblem } from '../problem.ts';

/** Settles like `work`. After `timeoutMs` it gives what `onTimeout` returns or throws, or undefined without one. */
export async function withTimeout<T, Late = undefined>(
  clock: Pick<Clock, 'after'>,
  timeoutMs: number,
  work: Promise<T> | T,
  onTimeout?: () => Late,
): Promise<T | Late> {
  const late = Promise.withResolvers<Late>();
  const cancel = clock.after(Math.max(0, timeoutMs), () => {
    try {
      late.resolve(onTimeout?.() as Late);
    } catch (error) {
      late.reject(error);
    }
  });
  try {
    return await Promise.race([work, late.promise]);
  } finally {
    cancel();
  }
}

/** Rejects with Problem('TimedOut') when the monotonic clock reaches `deadlineMs`. */
export function withDeadline<T>(clock: Clock, deadlineMs: number, action: string, work: Promise<T>): Promise<T> {
  return withTimeout(clock, deadlineMs - clock.monotonicMs(), work, () => {
    throw temporaryProblem('TimedOut', `Cannot ${action}: no answer in time. Check the other side.`);
  });
}
