/**
 * The table `trash_origin`: the folder from which each run of UIDs came into Trash (origins.ts). A row outlives its
 * folder, because deleted items do, and is deleted with the last message or deleted item that it describes.
 */
import { MAX_UID } from '../../mail/limits.ts';
import type { UidRange } from '../../mail/uid-set.ts';
import type { Database } from '../database/database.ts';
import type { Row } from '../database/row-sum.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';
import type { Origin } from './message-facts.ts';

/** No message has this UID. Its row holds the name that the folder itself had before it was moved into Trash. */
export const WHOLE_FOLDER = 0;

const endFrom = (uid: string): string =>
  `(SELECT min(last_uid) FROM trash_origin WHERE folder = ?1 AND last_uid >= ${uid})`;
const noneIn = (table: string): string =>
  `NOT EXISTS (SELECT 1 FROM ${table} t WHERE t.folder = ?1 AND t.uid BETWEEN first_uid AND last_uid)`;

const COVERING = `folder = ?1 AND last_uid = ${endFrom('?2')} AND first_uid <= ?2`;
const EMPTIED = `folder = ?1 AND last_uid BETWEEN ?2 AND coalesce(${endFrom('?3')}, ${MAX_UID}) AND first_uid <= ?3
  AND ${noneIn('message')} AND ${noneIn('retained')}`;
const FOLDER_GONE = `folder = ?1 AND NOT EXISTS (SELECT 1 FROM folder WHERE id = ?1)
  AND NOT EXISTS (SELECT 1 FROM retained t WHERE t.folder = ?1)`;

export class OriginRows {
  readonly #database: Database;
  readonly #rows: TableRows;

  constructor(database: Database) {
    this.#database = database;
    this.#rows = new TableRows(database, 'trash_origin');
  }

  /** False until the cluster has the format level for the table. */
  get isAvailable(): boolean {
    return this.#database.has('trash_origin');
  }

  at(folderId: number, uid: number): Origin | undefined {
    return this.#rows.where(COVERING, folderId, uid).map(originOf)[0];
  }

  /** By ascending UID. */
  of(folderId: number): Origin[] {
    return this.#rows.where('folder = ?', folderId).map(originOf);
  }

  /** For apply.ts, the only writer. */
  set({ mailboxId, folders }: FactOf<'OriginsSet'>): void {
    for (const { folderId, origins } of folders) this.#add(mailboxId, folderId, origins);
  }

  /** A run that continues another one from the same folder is merged with it. */
  #add(mailboxId: number, folderId: number, origins: readonly Origin[]): void {
    for (const { first, last, folderId: originId, name } of origins) {
      const before = first > 1 ? this.at(folderId, first - 1) : undefined;
      const isContinued = before?.last === first - 1 && before.folderId === originId && before.name === name;
      if (isContinued) this.#rows.remove('folder = ? AND last_uid = ?', folderId, before.last);
      this.#rows.put(mailboxId, folderId, last, isContinued ? before.first : first, originId, name);
    }
  }

  /** For apply.ts, when messages, deleted items or their folder are gone. */
  removed(folderId: number, { first, last }: UidRange): void {
    if (!this.isAvailable) return;
    this.#rows.remove(EMPTIED, folderId, first, last);
    this.#rows.remove(FOLDER_GONE, folderId);
  }
}

function originOf([, , last, first, folderId, name]: Row): Origin {
  return { first: Number(first), last: Number(last), folderId: Number(folderId), name: String(name) };
}
