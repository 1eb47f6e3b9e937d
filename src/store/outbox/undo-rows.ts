/** The table `outgoing_undo`: how to take tags out of a forwarded message (mail/transport-rules/undo.ts). */
import type { Database } from '../database/database.ts';
import { TableRows } from '../database/table-rows.ts';

export class UndoRows {
  readonly #rows: TableRows;

  constructor(database: Database) {
    this.#rows = new TableRows(database, 'outgoing_undo');
  }

  of(folderId: number, uid: number): Buffer | undefined {
    const [row] = this.#rows.where('folder = ? AND uid = ?', folderId, uid);
    return row && Buffer.from(row[2] as Uint8Array);
  }

  /** For apply.ts, the only writer. A trigger deletes the row with its message. */
  set(folderId: number, uid: number, undo: Uint8Array): void {
    this.#rows.put(folderId, uid, undo);
  }
}
