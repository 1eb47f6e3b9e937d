/**
 * A standby copy replays late on purpose: a mistake or damage that reached the log is not in its database yet, and an
 * administrator has the lag's time to notice. The log itself comes at once. The unit is the log file: its records are
 * older than the file after it, so no record's own time is asked for.
 */
import type { Clock } from '../../base/clock.ts';
import type { StandbyLag } from '../../cluster/register/register-document.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { LogNeed } from '../upkeep/log-keeping.ts';

export interface DatedFile {
  readonly lastLsn: number;
  readonly createdMs: number;
}

/**
 * The last record of the newest closed file whose records are all older than `beforeMs`; 0 without one. `openMs`: when
 * the file was made that records go to now.
 */
export function lastLsnBefore(closed: readonly DatedFile[], openMs: number | null, beforeMs: number): number {
  for (let index = closed.length - 1; index >= 0; index--) {
    const endedMs = closed[index + 1]?.createdMs ?? openMs ?? Number.POSITIVE_INFINITY;
    if (endedMs <= beforeMs) return closed[index]?.lastLsn ?? 0;
  }
  return 0;
}

export interface ReplayLagOptions {
  readonly files: Pick<CopyFiles, 'isOpen' | 'log' | 'fileCreatedMs'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** As it is set now; undefined for a copy that is not late. */
  readonly lag: () => StandbyLag | undefined;
}

/** Of one copy. */
export class ReplayLag {
  readonly #options: ReplayLagOptions;

  constructor(options: ReplayLagOptions) {
    this.#options = options;
  }

  /** The last record that may be replayed now. */
  get limitLsn(): number {
    const lag = this.#options.lag();
    return lag === undefined ? Number.POSITIVE_INFINITY : this.#lastLsnOlderThan(lag.replayLagMs);
  }

  /** What the copy's log must keep for it. */
  get logNeeds(): readonly LogNeed[] {
    const { replayLagMs = 0, truncationLagMs = 0 } = this.#options.lag() ?? {};
    const lagMs = replayLagMs + truncationLagMs;
    return lagMs === 0 ? [] : [{ lsn: this.#lastLsnOlderThan(lagMs), isAbsent: false }];
  }

  #lastLsnOlderThan(ageMs: number): number {
    const { files, clock } = this.#options;
    // The log is closed while its tail is cut off, and timers go on asking.
    if (!files.isOpen) return 0;
    return lastLsnBefore(files.log.closedFiles, files.fileCreatedMs, clock.wallMs() - ageMs);
  }
}
