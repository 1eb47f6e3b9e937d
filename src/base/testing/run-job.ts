/** Runs background work without a runner, and so without pauses. */
import type { BackgroundJob } from '../async/background-runner.ts';
import type { Pacer } from '../async/turns.ts';

export const unpaced: Pacer = { isOver: () => false, step: async () => undefined };

/** Does all of the job's work that is due at `nowMs`. */
export async function runJob(job: BackgroundJob, nowMs = 0): Promise<void> {
  while (job.dueMs() <= nowMs) await job.run(unpaced);
}
