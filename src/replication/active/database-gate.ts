/**
 * Decides how far the active copy's database may be committed (C9). In the sync modes, every copy that may take over
 * has all committed records, so they always pass. In async mode the gate waits briefly for the other copies, and
 * otherwise holds the commit back for a limited number of log files. After a lossy failover, the old active copy then
 * only has to cut its log. It never waits for a disconnected copy, because all changes are blocked during the wait.
 */

import { sleep } from '../../base/clock.ts';
import type { CopyOptions } from '../copy-options.ts';
import { replicationLimits } from '../limits.ts';
import type { CommitPoint, ReplicationMode } from './commit-point.ts';
import { notActive } from './journal-problems.ts';

const POLL_INTERVAL_MS = 5;

export interface DatabaseGateOptions extends Pick<CopyOptions, 'copies' | 'clock'> {
  readonly mode: ReplicationMode;
  readonly isConnected: (host: string) => boolean;
  readonly commit: CommitPoint;
  /** The generation of the open log file. */
  readonly generation: () => number;
  /** Why this copy is no longer active, if it has ended. */
  readonly ended: () => string | undefined;
}

export class DatabaseGate {
  readonly #options: DatabaseGateOptions;
  /**
   * The generation at which the gate first refused. Counting from the last commit would be too early: a copy may have
   * followed until just now, and could then still take over within the dial.
   */
  #heldSince: number | undefined;

  constructor(options: DatabaseGateOptions) {
    this.#options = options;
  }

  async mayPass(lsn: number): Promise<boolean> {
    const { mode, clock, generation } = this.#options;
    if (mode !== 'async') return true;
    const deadline = clock.monotonicMs() + replicationLimits.databaseWaitMs;
    this.#mustBeActive();
    while (this.#isOnItsWay(lsn) && clock.monotonicMs() < deadline) {
      await sleep(clock, POLL_INTERVAL_MS);
      this.#mustBeActive();
    }
    if (this.#lacking(lsn).length === 0) {
      this.#heldSince = undefined;
      return true;
    }
    this.#heldSince ??= generation();
    if (generation() - this.#heldSince <= replicationLimits.lostLogResilienceDepth) return false;
    this.#heldSince = generation();
    return true;
  }

  #mustBeActive(): void {
    const reason = this.#options.ended();
    if (reason !== undefined) throw notActive(reason);
  }

  /** Whether some copies lack the record, and all of them are connected. */
  #isOnItsWay(lsn: number): boolean {
    const lacking = this.#lacking(lsn);
    return lacking.length > 0 && lacking.every((copy) => this.#options.isConnected(copy));
  }

  #lacking(lsn: number): readonly string[] {
    const { copies, commit } = this.#options;
    return copies.others.filter((copy) => commit.durableAt(copy) < lsn);
  }
}
