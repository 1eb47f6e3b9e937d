/**
 * Every record that was ever seen in a copy's log, linked to its predecessor. They form a tree, whose side branches are
 * left by lossy failovers and reverted machines. It is read from the disks, and so is independent of the archive that
 * is checked against it.
 */
import { decodeHeader, emptyLogFile, LOG_HEADER_BYTES } from '../../../log/log-file.ts';
import type { LogRecord } from '../../../log/record.ts';
import { scanRecords } from '../../../log/scan.ts';
import { LOG_FOLDER } from '../../machine/read-log.ts';
import type { SimulatedDisk } from '../../machine/simulated-disk.ts';

export interface WrittenRecord {
  readonly record: LogRecord;
  /** 0 for the first record. */
  readonly previousLsn: number;
  /** Distinguishes records with that LSN. If an empty file lies between the two, it is that file's header checksum. */
  readonly previousChain: number;
}

export class WrittenRecords {
  /** The log's signature; undefined before its first record. */
  signature: Buffer | undefined;
  /** By LSN. One LSN may have several records, because LSNs are reused after a revert. */
  readonly #records = new Map<number, WrittenRecord[]>();
  /** Maps a header's checksum to the checksum of the last record before its file. */
  readonly #chainBeforeEmptyFile = new Map<number, number>();
  /** By disk, the stamps of the files that were read. */
  readonly #read = new Map<SimulatedDisk, Set<number>>();

  /**
   * Reads the new records on `disk`. From now on each file is also read before its removal, which a full disk may
   * hasten.
   */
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

  get({ lsn, crc }: Pick<LogRecord, 'lsn' | 'crc'>): WrittenRecord | undefined {
    return this.#records.get(lsn)?.find(({ record }) => record.crc === crc);
  }

  /** The records from the beginning of the log to `last`. Undefined if one of them was never seen. */
  branchTo(last: Pick<LogRecord, 'lsn' | 'crc'>): LogRecord[] | undefined {
    const branch: LogRecord[] = [];
    for (let written = this.get(last); written !== undefined;) {
      const { record, previousLsn: lsn, previousChain: crc } = written;
      branch.push(record);
      if (lsn === 0) return branch.reverse();
      written = this.get({ lsn, crc: this.#chainBeforeEmptyFile.get(crc) ?? crc }) ?? this.#records.get(lsn)?.at(-1);
    }
    return undefined;
  }

  #learnFile(bytes: Buffer): void {
    const header = decodeHeader(bytes.subarray(0, LOG_HEADER_BYTES));
    if (header === undefined) return;
    let { previousLsn, previousChain } = header;
    this.#chainBeforeEmptyFile.set(header.crc, this.#chainBeforeEmptyFile.get(previousChain) ?? previousChain);
    scanRecords(bytes, emptyLogFile(header, undefined), (record) => {
      this.signature ??= header.signature;
      const others = this.#records.get(record.lsn) ?? [];
      if (this.get(record) === undefined)
        this.#records.set(record.lsn, [...others, { record, previousLsn, previousChain }]);
      [previousLsn, previousChain] = [record.lsn, record.crc];
    });
  }
}
