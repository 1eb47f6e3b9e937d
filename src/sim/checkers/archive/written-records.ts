/**
 * Every record that a copy was seen to have in its log, with the one before it: a tree, whose branches are what lossy
 * takeovers leave behind. It is read from the disks, so it owes nothing to the archive that is held against it.
 */
import { decodeHeader, emptyLogFile, LOG_HEADER_BYTES } from '../../../log/log-file.ts';
import type { LogRecord } from '../../../log/record.ts';
import { scanRecords } from '../../../log/scan.ts';
import type { SimulatedDisk } from '../../machine/simulated-disk.ts';
import { LOG_FOLDER } from '../read-log.ts';

export interface WrittenRecord {
  readonly record: LogRecord;
  /** 0 before the first one. */
  readonly previousLsn: number;
}

export class WrittenRecords {
  /** Of the log; undefined before its first record. */
  signature: Buffer | undefined;
  readonly #records = new Map<number, WrittenRecord>();
  /** By disk, the stamps of the files that were read. */
  readonly #read = new Map<SimulatedDisk, Set<number>>();

  /** What is new in the log on `disk`. From now on no file goes unread: a full disk may remove one at once. */
  learn(disk: SimulatedDisk): void {
    const stamps = this.#read.get(disk) ?? new Set();
    this.#read.set(disk, stamps);
    const look = (path: string): void => {
      if (!path.startsWith(`${LOG_FOLDER}/`) || stamps.has(disk.stampOf(path))) return;
      stamps.add(disk.stampOf(path));
      this.#learnFile(disk.read(path, 0, disk.size(path) ?? 0));
    };
    disk.beforeUnnamed = look;
    for (const name of disk.list(LOG_FOLDER)) look(`${LOG_FOLDER}/${name}`);
  }

  get(lsn: number): WrittenRecord | undefined {
    return this.#records.get(lsn);
  }

  /** From the beginning of the log to `lsn`. Undefined if one of them was never seen. */
  branchTo(lsn: number): LogRecord[] | undefined {
    const branch: LogRecord[] = [];
    for (let at = lsn; at > 0; ) {
      const written = this.#records.get(at);
      if (written === undefined) return undefined;
      branch.push(written.record);
      at = written.previousLsn;
    }
    return branch.reverse();
  }

  #learnFile(bytes: Buffer): void {
    const header = decodeHeader(bytes.subarray(0, LOG_HEADER_BYTES));
    if (header === undefined) return;
    let { previousLsn } = header;
    scanRecords(bytes, emptyLogFile(header, undefined), (record) => {
      this.signature ??= header.signature;
      if (!this.#records.has(record.lsn)) this.#records.set(record.lsn, { record, previousLsn });
      previousLsn = record.lsn;
    });
  }
}
