/** The core never reads the time directly. It gets a `Clock`: the machine's in production, or the simulator's. */

/** Cancels a timer. Calling it twice, or after the timer has fired, does nothing. */
export type Cancel = () => void;

export interface Clock {
  /** Milliseconds that only ever grow, comparable between the processes of one machine, never between machines. */
  monotonicMs(): number;
  /** Milliseconds since 1970, UTC. It may jump, so use it for displayed dates and never for decisions. */
  wallMs(): number;
  /** Calls `fire` once, after at least `delayMs`. */
  after(delayMs: number, fire: () => void): Cancel;
  /** The factor by which timeouts grow for slow machines (async/timeout-scale.ts). Absent: 1. */
  timeoutScale?(): number;
}

export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(delayMs, resolve);
  });
}
