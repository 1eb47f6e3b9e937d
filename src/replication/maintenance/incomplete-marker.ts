/**
 * The marker file of a copy that lacks records, because they were damaged or it comes from a backup. While it exists,
 * the copy is not activated automatically, whatever the register says. The register may still list the copy as in sync
 * from the time of another disk, and its last hint may predate the records that the backup lacks (C10).
 */
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import type { Disk } from '../../log/disk.ts';

export const INCOMPLETE_FILE = 'damaged.json';

/** Must be durable before any record is received, so that a partial log is never taken for a whole one. */
export async function markIncomplete(disk: Disk, lsn: number, reason: string): Promise<void> {
  await disk.writeAtomically(INCOMPLETE_FILE, encodeCheckedJson({ lsn, reason }));
}

/**
 * The copy is consistent and ends at `lsn`, so an administrator may activate it. `toPoint`: she has chosen that end,
 * and does not want later changes.
 */
export async function markRestored(disk: Pick<Disk, 'writeAtomically'>, lsn: number, toPoint = false): Promise<void> {
  const note = { lsn, reason: 'it comes from a backup', restored: true, ...(toPoint && { toPoint }) };
  await disk.writeAtomically(INCOMPLETE_FILE, encodeCheckedJson(note));
}

/** A release that does not know `fetched` takes the copy for a restored one, which has the same effect. */
async function markFetched(disk: Disk, lsn: number): Promise<void> {
  const reason = 'its log was continued from the archive';
  await disk.writeAtomically(INCOMPLETE_FILE, encodeCheckedJson({ lsn, reason, restored: true, fetched: true }));
}

export class IncompleteMarker {
  readonly #disk: Disk;
  #state: 'none' | 'damaged' | 'restored' | 'restored-to-point' | 'fetched' = 'none';
  #lsn = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  get isThere(): boolean {
    return this.#state !== 'none';
  }

  get isRestored(): boolean {
    return this.isThere && this.#state !== 'damaged';
  }

  get isRestoredToPoint(): boolean {
    return this.#state === 'restored-to-point';
  }

  /** The record from which the log was continued from the archive. */
  get fetchedAfterLsn(): number | undefined {
    return this.#state === 'fetched' ? this.#lsn : undefined;
  }

  /** A damaged marker counts as `damaged`, the stricter state. */
  async load(): Promise<void> {
    const size = await this.#disk.size(INCOMPLETE_FILE);
    if (size === undefined) return;
    const note = decodeCheckedJson(await this.#disk.read(INCOMPLETE_FILE, 0, size));
    this.#lsn = typeof note?.['lsn'] === 'number' ? note['lsn'] : 0;
    const fromBackup = note?.['toPoint'] === true ? 'restored-to-point' : 'restored';
    const consistent = note?.['fetched'] === true ? 'fetched' : fromBackup;
    this.#state = note?.['restored'] === true ? consistent : 'damaged';
  }

  async write(lsn: number, reason: string): Promise<void> {
    await markIncomplete(this.#disk, lsn, reason);
    this.#state = 'damaged';
  }

  async writeFetched(lsn: number): Promise<void> {
    await markFetched(this.#disk, lsn);
    [this.#state, this.#lsn] = ['fetched', lsn];
  }

  /** Restores a damaged marker from memory. */
  async rewrite(lsn: number): Promise<void> {
    if (this.#state === 'fetched') await markFetched(this.#disk, this.#lsn);
    else if (this.isRestored) await markRestored(this.#disk, lsn, this.isRestoredToPoint);
    else await markIncomplete(this.#disk, lsn, 'what its records were is not known');
  }

  /** Called when all committed records are back, or an administrator has accepted their loss. */
  async remove(): Promise<void> {
    await this.#disk.remove(INCOMPLETE_FILE);
    await this.#disk.syncFolder('');
    this.#state = 'none';
  }
}
