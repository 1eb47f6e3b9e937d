/** The defragmentation of a running copy: one run at a time, by an administrator's order or after the scrub. */

import type { CopyMaintenanceReport } from '../../../admin/context.ts';
import { sleep } from '../../../base/clock.ts';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { FileSystemDisk } from '../../../platform/disk/disk.ts';
import { freeBytesIn } from '../../../platform/disk/folders.ts';
import type { CopyOptions } from '../../../replication/copy-options.ts';
import { replicationLimits } from '../../../replication/limits.ts';
import {
  defragmentOnline,
  type OnlineDefragmentation,
  type OnlineStore,
} from '../../../store/maintenance/defragment-online.ts';
import { packName } from '../../../store/maintenance/pack-name.ts';
import type { MaintenanceJobs } from './maintenance-jobs.ts';

/** Work in turn with the changes of the copy (replication/maintenance/copy-housekeeping.ts). */
export type InTurn = <T>(work: (store: OnlineStore) => T) => Promise<T>;

export interface CopyDefragmentationOptions extends Pick<CopyOptions, 'storageGroup' | 'clock' | 'logger'> {
  readonly root: string;
  readonly jobs: MaintenanceJobs;
  readonly inTurn: InTurn;
}

export class CopyDefragmentation {
  readonly #options: CopyDefragmentationOptions;
  readonly #disk: FileSystemDisk;
  #progress: string | null = null;
  #lastMs: number | null = null;
  #isStopped = false;

  constructor(options: CopyDefragmentationOptions) {
    this.#options = options;
    this.#disk = new FileSystemDisk(options.root);
  }

  /** What it does now, or null; and when one was finished last. */
  report(): CopyMaintenanceReport['defragmentation'] {
    return { progress: this.#progress, lastMs: this.#lastMs };
  }

  /** Ends a run after its present step. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Problem('AlreadyRunning' | 'DiskFull' | 'MaintenanceFailed' | ...): what was done before is kept. */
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
      const result = await this.#defragment(tell, compress);
      this.#lastMs = clock.wallMs();
      logger.info({ ...result }, 'the copy was defragmented');
      return result;
    } finally {
      this.#progress = null;
    }
  }

  #defragment(onProgress: (line: string) => void, compress: boolean): Promise<OnlineDefragmentation> {
    const { root, jobs, clock, inTurn } = this.#options;
    return defragmentOnline(
      {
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
        monotonicMs: () => clock.monotonicMs(),
        rest: (ms) => sleep(clock, ms),
        onProgress,
      },
      { compress },
    );
  }
}
