/**
 * Stores the last LSN that a copy knew to be committed, about once a second. After a restart, only this can prove a
 * fork (C17): a power loss takes the database back to its checkpoint, and a standby's database lags on purpose. Nothing
 * waits for the write, and a missing or damaged file only proves less.
 */
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { Disk } from '../../log/disk.ts';

const COMMIT_FILE = 'committed.json';

export class CommitMarker {
  readonly #disk: Disk;
  readonly #logger: Logger;
  #writtenLsn = 0;
  #writing: Promise<void> | undefined;
  #hasFailed = false;

  constructor(disk: Disk, logger: Logger) {
    this.#disk = disk;
    this.#logger = logger;
  }

  async read(): Promise<number> {
    try {
      const size = await this.#disk.size(COMMIT_FILE);
      const lsn = size === undefined ? 0 : decodeCheckedJson(await this.#disk.read(COMMIT_FILE, 0, size))?.['lsn'];
      this.#writtenLsn = typeof lsn === 'number' ? lsn : 0;
    } catch (error) {
      this.#noteFailure(error);
    }
    return this.#writtenLsn;
  }

  /** Does nothing but wait while another write is in progress. Never rejects. */
  write(lsn: number): Promise<void> {
    if (this.#writing !== undefined || lsn === this.#writtenLsn) return this.#writing ?? Promise.resolve();
    this.#writing = this.#store(lsn).finally(() => {
      this.#writing = undefined;
    });
    return this.#writing;
  }

  async #store(lsn: number): Promise<void> {
    try {
      await this.#disk.writeAtomically(COMMIT_FILE, encodeCheckedJson({ lsn }));
      this.#writtenLsn = lsn;
      this.#hasFailed = false;
    } catch (error) {
      this.#noteFailure(error);
    }
  }

  #noteFailure(error: unknown): void {
    if (!this.#hasFailed) this.#logger.warn({ reason: messageOf(error) }, `${COMMIT_FILE} cannot be used`);
    this.#hasFailed = true;
  }
}
