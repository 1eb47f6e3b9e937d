/** Records of the monthly report, in memory and in a file of this host. No call blocks on the disk. */
import { readFile } from 'node:fs/promises';
import { mergeRecords, type ReportRecord, recordsSchema } from '../../admin/report/records.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { decodeBody } from '../../base/wire/method.ts';
import { WriteBehind } from '../../platform/disk/write-behind.ts';

export class RecordFile {
  readonly #file: WriteBehind;
  readonly #loaded: Promise<void>;
  readonly #most: number | undefined;
  #records: readonly ReportRecord[] = [];
  #hasFailed = false;

  constructor(path: string, logger: Logger, most?: number) {
    this.#most = most;
    this.#file = new WriteBehind(path, (error) => {
      logger.warn({ path, reason: messageOf(error) }, 'records of the report could not be written');
      this.#hasFailed = true;
    });
    this.#loaded = readRecords(path, logger).then((records) => {
      this.#records = records;
    });
  }

  async all(): Promise<readonly ReportRecord[]> {
    await this.#loaded;
    return this.#records;
  }

  /** Returns those that were new. */
  async add(records: readonly ReportRecord[]): Promise<readonly ReportRecord[]> {
    await this.#loaded;
    const known = new Set(this.#records);
    if (records.length > 0) this.#records = mergeRecords([...known, ...records], this.#most);
    const added = this.#records.filter((record) => !known.has(record));
    if (added.length === 0 && !this.#hasFailed) return added;
    this.#hasFailed = false;
    this.#file.write(JSON.stringify(this.#records));
    return added;
  }

  written(): Promise<void> {
    return this.#file.written();
  }
}

/** An unreadable file counts as empty: the other hosts have its records. */
export async function readRecords(path: string, logger: Logger): Promise<readonly ReportRecord[]> {
  try {
    return decodeBody(recordsSchema, await readFile(path));
  } catch (error) {
    const isAbsent = (error as NodeJS.ErrnoException).code === 'ENOENT';
    if (!isAbsent) logger.warn({ path, reason: messageOf(error) }, 'records of the report cannot be read');
    return [];
  }
}
