/**
 * The sort keys of the folders that were sorted lately (mail/order/key-column.ts): webmail sorts a whole folder for
 * each page that it shows. What a UID stands for never changes, so no change of a folder makes a column wrong. It only
 * lacks messages, or has some too many.
 */
import { EMPTY_COLUMN, type KeyColumn, memoryBytesOf } from '../../mail/order/key-column.ts';
import type { KeyName } from '../../mail/search/sort-keys.ts';
import { KEPT_COLUMN_BYTES } from '../limits.ts';
import type { Folder } from '../mail-store.ts';

/** The objects of a column, however few rows it has. */
const COLUMN_BYTES = 2_048;

type KnownFolder = Pick<Folder, 'id' | 'uidValidity'>;

export class SortKeyCache {
  readonly #maxBytes: number;
  /** The one that was asked for last comes last. */
  readonly #columns = new Map<string, KeyColumn>();
  #bytes = 0;

  constructor(maxBytes = KEPT_COLUMN_BYTES) {
    this.#maxBytes = maxBytes;
  }

  of(folder: KnownFolder, name: KeyName): KeyColumn {
    const column = this.#columns.get(keyOf(folder, name));
    if (column !== undefined) this.keep(folder, name, column);
    return column ?? EMPTY_COLUMN;
  }

  /** One that is larger than all the room is not kept, and drives no other out. */
  keep(folder: KnownFolder, name: KeyName, column: KeyColumn): void {
    if (bytesOf(column) > this.#maxBytes) return;
    const key = keyOf(folder, name);
    this.#forget(key);
    this.#columns.set(key, column);
    this.#bytes += bytesOf(column);
    for (const oldest of this.#columns.keys()) {
      if (this.#bytes <= this.#maxBytes) break;
      this.#forget(oldest);
    }
  }

  #forget(key: string): void {
    const column = this.#columns.get(key);
    if (column !== undefined) this.#bytes -= bytesOf(column);
    this.#columns.delete(key);
  }
}

function keyOf({ id, uidValidity }: KnownFolder, name: KeyName): string {
  return `${id} ${uidValidity} ${name}`;
}

function bytesOf(column: KeyColumn): number {
  return COLUMN_BYTES + memoryBytesOf(column);
}
