/**
 * Opens, closes and cuts the log of a copy. The caller (copy-files.ts) ensures that nothing else uses it meanwhile.
 *
 * A damaged log is opened up to its last good record, and the rest goes to quarantine. A marker file then keeps the
 * copy from being activated, also after a restart, because it may lack records that were acknowledged.
 */
import { formatLsn } from '../base/lsn.ts';
import { LogDamaged } from '../log/damage.ts';
import type { LogDevice } from '../log/disk.ts';
import { LOG_FOLDER } from '../log/folder.ts';
import { TransactionLog } from '../log/transaction-log.ts';
import type { CopyFilesOptions } from './copy-options.ts';
import { QUARANTINE, quarantineTail, type Tail } from './divergent-tails.ts';
import { replicationLimits } from './limits.ts';
import type { IncompleteMarker } from './maintenance/incomplete-marker.ts';

export type TailPlace = Pick<Tail, 'folder' | 'returns' | 'fork' | 'forkUids'>;

interface LogOwner {
  readonly lack: IncompleteMarker;
  /** Where replay starts, or undefined while the database is closed. Opening checks the old log files from there on. */
  readonly replayFromLsn: () => number | undefined;
  readonly onOpened: (log: TransactionLog) => void;
}

export class CopyLog {
  /** Undefined while the log is closed. */
  current: TransactionLog | undefined;
  /** The last opening did not check the log files up to this LSN. */
  unreadUpToLsn = 0;
  readonly #options: CopyFilesOptions;
  readonly #owner: LogOwner;
  #device: LogDevice | undefined;

  constructor(options: CopyFilesOptions, owner: LogOwner) {
    this.#options = options;
    this.#owner = owner;
  }

  async #open(): Promise<void> {
    const { storage, clock: namingClock, onLogFailed: onFailed, logBounds } = this.#options;
    this.#device = storage.openDevice();
    const checks = {
      newestFiles: logBounds?.checkedLogFiles ?? replicationLimits.checkedLogFiles,
      fromLsn: this.#owner.replayFromLsn() ?? Number.POSITIVE_INFINITY,
    };
    const place = { disk: storage.disk, device: this.#device, folder: LOG_FOLDER, checks };
    const opened = await TransactionLog.open({ ...this.#options, ...place, ifMissing: 'empty', namingClock, onFailed });
    this.current = opened.log;
    this.unreadUpToLsn = opened.recovered.unreadUpToLsn;
    this.#owner.onOpened(opened.log);
  }

  /**
   * Opening checks only the newest files. After a cut other files are the newest, so it may find more damage and cut
   * again. Problem('LogDamaged' | 'LogCutImpossible') if no part of the log is usable.
   */
  async openUpToDamage(): Promise<void> {
    for (let endLsn = Number.POSITIVE_INFINITY; ;) {
      try {
        return await this.#open();
      } catch (error) {
        if (!(error instanceof LogDamaged)) throw error;
        const { lastGoodLsn } = error.damage;
        if (lastGoodLsn === 0 || lastGoodLsn >= endLsn) throw error;
        endLsn = lastGoodLsn;
        await this.#quarantineDamage(error);
      }
    }
  }

  async #quarantineDamage(damaged: LogDamaged): Promise<void> {
    const { storage, logger } = this.#options;
    const { lastGoodLsn: lsn, file, fromByte } = damaged.damage;
    await this.close();
    await this.#owner.lack.write(lsn, damaged.message);
    const tail = { folder: `${QUARANTINE}/damaged-behind-${lsn}`, behindLsn: lsn, isDamaged: true, returns: true };
    const { quarantineFolder } = await quarantineTail(storage.disk, LOG_FOLDER, tail);
    logger.error(
      { file, fromByte, lastGoodLsn: formatLsn(lsn), quarantineFolder },
      'the log is damaged: the rest was quarantined and is fetched again',
    );
  }

  async close(): Promise<void> {
    await this.current?.close();
    this.current = undefined;
    await this.#device?.close();
    this.#device = undefined;
  }

  /** Ends the log at `lsn` and moves the later records to quarantine. */
  async cut(lsn: number, place: TailPlace): Promise<void> {
    const { storage, logger } = this.#options;
    await this.close();
    const tail = { ...place, behindLsn: lsn, isDamaged: false };
    const report = await this.whileClosed(() => quarantineTail(storage.disk, LOG_FOLDER, tail));
    logger.warn(
      { lsn: formatLsn(lsn), files: report.quarantined, quarantineFolder: report.quarantineFolder },
      'records that the active copy does not have were quarantined',
    );
    this.#options.onPutAside?.();
  }

  /** Reopens the log even if `work` fails. Opening completes a cut that was interrupted. */
  async whileClosed<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } finally {
      await this.#open().catch((error: unknown) => {
        this.#options.onReopenFailed?.(error);
        throw error;
      });
    }
  }
}
