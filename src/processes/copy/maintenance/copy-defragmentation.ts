/** The defragmentation of a running copy: one run at a time, on command, after the scrub or after an erasure. */

import type { CopyMaintenanceReport } from '../../../admin/context.ts';
import type { Pacer } from '../../../base/async/turns.ts';
import { sleep } from '../../../base/clock.ts';
import { messageOf, Problem, temporaryProblem } from '../../../base/problem.ts';
import { FileSystemDisk } from '../../../platform/disk/disk.ts';
import { freeBytesIn } from '../../../platform/disk/folders.ts';
import type { CopyOptions } from '../../../replication/copy-options.ts';
import { replicationLimits } from '../../../replication/limits.ts';
import {
  defragmentOnline,
  type OnlineCopy,
  type OnlineDefragmentation,
  type OnlineStore,
} from '../../../store/maintenance/defragment-online.ts';
import { WIPE_RETRY_MS } from '../../../store/maintenance/limits.ts';
import { packName } from '../../../store/maintenance/pack-name.ts';
import { PackWipe } from '../../../store/maintenance/wipe-packs.ts';
import type { MaintenanceJobs } from './maintenance-jobs.ts';

/** Runs `work` serialised with the copy's changes (replication/copy-housekeeping.ts). */
export type InTurn = <T>(work: (store: OnlineStore) => T) => Promise<T>;

export interface CopyDefragmentationOptions extends Pick<CopyOptions, 'storageGroup' | 'clock' | 'logger'> {
  readonly root: string;
  readonly jobs: MaintenanceJobs;
  readonly inTurn: InTurn;
  readonly pacer: Pacer;
}

export class CopyDefragmentation {
  readonly #options: CopyDefragmentationOptions;
  readonly #disk: FileSystemDisk;
  #progress: string | null = null;
  #lastMs: number | null = null;
  #isStopped = false;
  readonly #wipe = new PackWipe();
  #wipeAtMs = 0;
  /** Why the last attempt to remove erased mail has failed. */
  wipeFailure: string | undefined;

  constructor(options: CopyDefragmentationOptions) {
    this.#options = options;
    this.#disk = new FileSystemDisk(options.root);
  }

  /** The current progress or null, and when the last run finished. */
  report(): CopyMaintenanceReport['defragmentation'] {
    return { progress: this.#progress, lastMs: this.#lastMs };
  }

  /** Ends a run after its present step. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * After a failure, the completed steps are kept. Problem('AlreadyRunning' | 'DiskFull' | 'MaintenanceFailed' | ...)
   */
  async run(onProgress: (line: string) => void, compress: boolean): Promise<OnlineDefragmentation> {
    const { storageGroup, clock, logger } = this.#options;
    if (this.#progress !== null) {
      throw temporaryProblem(
        'AlreadyRunning',
        `Cannot defragment ${storageGroup}: a defragmentation is already running, ${this.#progress}.`,
      );
    }
    const tell = (line: string): void => {
      this.#progress = line;
      onProgress(line);
    };
    tell('looking for packs with space to reclaim');
    try {
      const result = await defragmentOnline(this.#onlineCopy(tell), { compress });
      this.#lastMs = clock.wallMs();
      logger.info({ ...result }, 'the copy was defragmented');
      return result;
    } finally {
      this.#progress = null;
    }
  }

  /** Removes erased mail from the packs, unless a run is in progress or has just failed. Never rejects. */
  async wipe(): Promise<void> {
    const { clock, logger } = this.#options;
    if (this.#progress !== null || this.#isStopped || clock.monotonicMs() < this.#wipeAtMs) return;
    this.#progress = 'removing erased mail';
    try {
      await this.#wipe.run(this.#onlineCopy(() => undefined));
      this.wipeFailure = undefined;
    } catch (error) {
      if (this.#isStopped) return;
      // Back off only from the second failure. The first is usually a change of role, which is over at once.
      if (this.wipeFailure !== undefined) this.#wipeAtMs = clock.monotonicMs() + WIPE_RETRY_MS;
      this.wipeFailure = messageOf(error);
      logger.warn({ reason: this.wipeFailure }, 'erased mail could not be removed from the packs');
    } finally {
      this.#progress = null;
    }
  }

  #onlineCopy(onProgress: (line: string) => void): OnlineCopy {
    const { root, jobs, clock, inTurn, pacer } = this.#options;
    return {
      fills: () => jobs.run({ job: 'fills' }),
      bodiesOf: (pack) => jobs.run({ job: 'bodies', pack }),
      warm: async (pack, position, length) => {
        await this.#disk.read(packName(pack), position, length);
      },
      inTurn: (step) => {
        if (this.#isStopped) throw new Problem('Stopped', 'Cannot defragment this copy: it is being closed.');
        return inTurn(step);
      },
      freeBytes: () => freeBytesIn(root),
      // Well above the level at which the copy refuses mail (disk-space-monitor.ts).
      reserveBytes: replicationLimits.enoughFreeBytes,
      pacer,
      monotonicMs: () => clock.monotonicMs(),
      rest: (ms) => sleep(clock, ms),
      onProgress,
    };
  }
}
