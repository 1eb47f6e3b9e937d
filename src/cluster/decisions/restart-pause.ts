/**
 * The pause before a supervisor restarts a process. A process that dies at once will not find its disk or peer in a
 * better state a moment later, so each further death in a row doubles the pause, up to a limit.
 */
const FIRST_MS = 100;
const LONGEST_MS = 5_000;
/** After a run of this length the pause is reset. */
const GOOD_RUN_MS = 30_000;

export class RestartPause {
  #nextMs = FIRST_MS;

  afterRun(ranMs: number): number {
    const pauseMs = ranMs > GOOD_RUN_MS ? FIRST_MS : this.#nextMs;
    this.#nextMs = Math.min(pauseMs * 2, LONGEST_MS);
    return pauseMs;
  }
}
