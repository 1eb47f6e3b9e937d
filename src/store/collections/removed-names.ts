/** The table `removed_object`: the names of the last messages that left a collection, which a sync must report. */
import type { Database } from '../database/database.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';
import { collectionLimits } from './limits.ts';

type Fact = FactOf<'ObjectNamesKept'>;

const LAST = 'folder = ?1 AND position = (SELECT max(position) FROM removed_object WHERE folder = ?1)';

export class RemovedNames {
  readonly #rows: TableRows;

  constructor(database: Database) {
    this.#rows = new TableRows(database, 'removed_object');
  }

  /** 0 if the folder has no row. */
  lastPosition(folderId: number): number {
    return Number(this.#rows.where(LAST, folderId)[0]?.[1] ?? 0);
  }

  /** The name is empty for a message that was no object. */
  after(folderId: number, position: number): Fact['objects'] {
    const rows = this.#rows.where('folder = ? AND position > ?', folderId, position);
    return rows.map(([, , uid, name]) => ({ uid: Number(uid), name: String(name) }));
  }

  plan(folderId: number, objects: Fact['objects']): Fact[] {
    const position = this.lastPosition(folderId) + 1;
    const keptFrom = Math.max(0, position + objects.length - collectionLimits.keptNames);
    return objects.length === 0 ? [] : [{ type: 'ObjectNamesKept', folderId, position, keptFrom, objects }];
  }

  /** For apply.ts, the only writer. */
  kept({ folderId, position, keptFrom, objects }: Fact): void {
    for (const [index, { uid, name }] of objects.entries()) this.#rows.put(folderId, position + index, uid, name);
    this.#rows.remove('folder = ? AND position < ?', folderId, keptFrom);
  }
}
