/**
 * Schedules the checkpoints of a copy's database. They run with every nth commit, because the write-ahead file can only
 * be fully checkpointed and restarted while no transaction is open. Most of the work is done just before, in the
 * background. Truncating the log needs a checkpoint, so fast log growth or low disk space brings it forward.
 */
import type { Checkpoint } from '../../store/commit.ts';
import { replicationLimits } from '../limits.ts';

export class DatabaseCheckpoints {
  readonly #run: Checkpoint;
  readonly #committedLsn: () => number;
  /** Since the last one was due, and the log's file then. */
  #commits = 0;
  #generation = 0;
  /** Where a complete checkpoint left the database: a loss of power does not take it back behind this. */
  lsn = 0;
  /** The last commit was carried over. */
  isComplete = true;
  /** The disk has little room: what the log keeps for the database must go soon. */
  isUrgent = false;

  constructor(run: Checkpoint, committedLsn: () => number) {
    this.#run = run;
    this.#committedLsn = committedLsn;
  }

  /** Asked once for each commit, with the log's newest file: what is to be done with it, if anything. */
  due(generation: number, isForced = false): Checkpoint | undefined {
    this.#commits += 1;
    this.isComplete = false;
    const { commitsPerCheckpoint, logFilesPerCheckpoint } = replicationLimits;
    const hasGrown = generation - this.#generation >= logFilesPerCheckpoint;
    if (this.#commits < commitsPerCheckpoint && !hasGrown && !this.isUrgent && !isForced) return undefined;
    this.#commits = 0;
    this.#generation = generation;
    return async () => {
      this.isComplete = await this.#run();
      if (this.isComplete) this.lsn = this.#committedLsn();
      return this.isComplete;
    };
  }
}
