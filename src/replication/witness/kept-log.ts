/**
 * One witness log on the keeper's disk: a transaction log whose record n + 1 is entry n. It is opened at the first
 * request, and again after its device has failed. Requests run one at a time, so each sees only synced entries.
 */
import { BoundedMutex } from '../../base/async/mutex.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { makeLsn, numberOf } from '../../base/lsn.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import type { Disk, LogDevice } from '../../log/disk.ts';
import { FILES_AHEAD, RESERVE_FILES } from '../../log/limits.ts';
import { readFrame } from '../../log/record.ts';
import { TransactionLog } from '../../log/transaction-log.ts';
import type { KeeperLimits } from './limits.ts';

const EPOCH = 1;
const ENTRY_KIND = 1;
/** A start checks only the newest files. A reader checks all that it reads. */
const CHECKS = { newestFiles: 2, fromLsn: Number.POSITIVE_INFINITY };

/** The folder of all logs, as a port. */
export interface KeeperStorage {
  readonly disk: Disk;
  openDevice(): LogDevice;
  /** Removes a folder with its files. That is durable after `syncFolder('')`. */
  removeFolder(folder: string): Promise<void>;
  freeBytes(): Promise<number>;
}

export interface KeptLogOptions {
  readonly storage: KeeperStorage;
  readonly limits: KeeperLimits;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class KeptLog {
  readonly id: string;
  /** The size of its files, as of the last time that it was open. */
  sizeBytes: number;
  readonly #options: KeptLogOptions;
  readonly #requests: BoundedMutex;
  #open: { readonly log: TransactionLog; readonly device: LogDevice } | undefined;
  /** The next attempt to open it would fail again, or would miss damage that only a reader finds. */
  #damage: Problem | undefined;

  constructor(id: string, options: KeptLogOptions) {
    this.id = id;
    this.sizeBytes = emptyLogBytes(options.limits);
    this.#options = options;
    this.#requests = new BoundedMutex('the witness log', options.limits.waitingRequests);
  }

  count(): Promise<number> {
    return this.#use(async (log) => countOf(log, this.id));
  }

  /** Entry 0 creates the log. Problem('WitnessLogConflict') unless `number` is the next one. */
  append(number: number, entry: Buffer, evenIfFull: boolean): Promise<void> {
    return this.#use(async (log) => {
      const next = number === 0 ? numberOf(log.endLsn) : countOf(log, this.id);
      if (number !== next) throw new Problem('WitnessLogConflict', `Cannot append entry ${number}: ${next} is next`);
      const { lsn } =
        next === 0 ? log.startEpoch(EPOCH, ENTRY_KIND, entry) : log.append(ENTRY_KIND, entry, { evenIfFull });
      await log.durable(lsn);
    });
  }

  read(from: number, limitBytes: number): Promise<readonly Buffer[]> {
    return this.#use(async (log) => {
      const entries: Buffer[] = [];
      if (from >= countOf(log, this.id)) return entries;
      let sizeBytes = 0;
      for await (const item of log.reader.readFrom(from === 0 ? 0 : makeLsn(EPOCH, from))) {
        if (item.type === 'file') continue;
        entries.push(readFrame(item.frame).payload);
        sizeBytes += item.frame.length;
        if (sizeBytes >= limitBytes) break;
      }
      return entries;
    });
  }

  /** Waits for earlier requests. Later ones find the log missing. */
  close(): Promise<void> {
    return this.#requests.run(async () => {
      this.#damage = missingLog(this.id);
      await this.#close();
    });
  }

  #use<T>(work: (log: TransactionLog) => Promise<T>): Promise<T> {
    return this.#requests.run(async () => {
      if (this.#damage !== undefined) throw this.#damage;
      try {
        if (this.#open?.log.failure !== undefined) await this.#close();
        return await work(this.#open?.log ?? (await this.#recover()));
      } catch (error) {
        throw this.#problemFor(error);
      }
    });
  }

  async #recover(): Promise<TransactionLog> {
    const { storage, limits } = this.#options;
    const device = storage.openDevice();
    try {
      await storage.disk.makeFolder(this.id);
      const place = { disk: storage.disk, device, folder: this.id, fileSizeBytes: limits.fileBytes };
      const { log } = await TransactionLog.open({ ...this.#options, ...place, ifMissing: 'empty', checks: CHECKS });
      this.#open = { log, device };
      this.sizeBytes = log.closedFiles.reduce((sum, { sizeBytes }) => sum + sizeBytes, emptyLogBytes(limits));
      log.onAppended((item) => {
        if (item.type === 'file') this.sizeBytes += log.closedFiles.at(-1)?.sizeBytes ?? 0;
      });
      return log;
    } catch (error) {
      await device.close();
      throw error;
    }
  }

  async #close(): Promise<void> {
    const open = this.#open;
    this.#open = undefined;
    await open?.log.close();
    await open?.device.close();
  }

  #problemFor(error: unknown): unknown {
    if (isProblem(error, 'DiskFull')) return fullKeeper('its disk is full');
    if (!isProblem(error) || !['LogDamaged', 'LogFormat', 'FileMissing'].includes(error.code)) return error;
    this.#options.logger.error({ id: this.id, reason: messageOf(error) }, 'a witness log is damaged');
    this.#damage = new Problem('WitnessLogDamaged', 'Cannot use the witness log: it is damaged', { cause: error });
    return this.#damage;
  }
}

/** The open file, and those that a transaction log prepares. */
export function emptyLogBytes({ fileBytes }: KeeperLimits): number {
  return (1 + FILES_AHEAD + RESERVE_FILES) * fileBytes;
}

/** A log without its first entry is the remainder of an interrupted `create`. */
function countOf(log: TransactionLog, id: string): number {
  if (log.epochEnds.length === 0) throw missingLog(id);
  return numberOf(log.endLsn);
}

export function missingLog(id: string): Problem {
  return new Problem('WitnessLogMissing', `Cannot use the witness log ${id}: the keeper does not have it`);
}

export function fullKeeper(why: string): Problem {
  return new Problem('WitnessLogFull', `Cannot write the witness log: the keeper has no room, because ${why}`);
}
