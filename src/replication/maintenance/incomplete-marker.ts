/**
 * The note of a copy that lacks records: they were damaged here, or it comes from a backup. As long as it lies beside
 * the log the copy must not lead by itself, whatever the register says: that may still name it in sync, from the time
 * of another disk, and its last hint may lie before what the backup does not have (C10).
 */
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import type { Disk } from '../../log/disk.ts';

export const INCOMPLETE_FILE = 'damaged.json';

/** Durable, before anything is received: a part of the log must not pass for the whole. */
export async function markIncomplete(disk: Disk, lsn: number, reason: string): Promise<void> {
  await disk.writeAtomically(INCOMPLETE_FILE, encodeCheckedJson({ lsn, reason }));
}

/** What is here is whole and ends at `lsn`; an administrator may let it lead all the same. */
export async function markRestored(disk: Pick<Disk, 'writeAtomically'>, lsn: number): Promise<void> {
  await disk.writeAtomically(
    INCOMPLETE_FILE,
    encodeCheckedJson({ lsn, reason: 'it comes from a backup', restored: true }),
  );
}

export class IncompleteMarker {
  readonly #disk: Disk;
  #state: 'none' | 'damaged' | 'restored' = 'none';

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  get isThere(): boolean {
    return this.#state !== 'none';
  }

  get isRestored(): boolean {
    return this.#state === 'restored';
  }

  /** A note that is damaged itself says the worse of the two. */
  async load(): Promise<void> {
    const size = await this.#disk.size(INCOMPLETE_FILE);
    if (size === undefined) return;
    const note = decodeCheckedJson(await this.#disk.read(INCOMPLETE_FILE, 0, size));
    this.#state = note?.['restored'] === true ? 'restored' : 'damaged';
  }

  async write(lsn: number, reason: string): Promise<void> {
    await markIncomplete(this.#disk, lsn, reason);
    this.#state = 'damaged';
  }

  /** Again, from memory: what was on the disk is damaged. A copy that comes from a backup goes on saying so. */
  async rewrite(lsn: number): Promise<void> {
    if (this.isRestored) await markRestored(this.#disk, lsn);
    else await markIncomplete(this.#disk, lsn, 'what its records were is not known');
  }

  /** Everything that was ever committed is here again, or an administrator accepted that it is not. */
  async remove(): Promise<void> {
    await this.#disk.remove(INCOMPLETE_FILE);
    await this.#disk.syncFolder('');
    this.#state = 'none';
  }
}
