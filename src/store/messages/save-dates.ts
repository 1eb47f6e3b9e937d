/**
 * When each message arrived in its folder (RFC 8514). For a delivery that is its internal date, which needs no row.
 * Appended, copied, moved and restored messages have one row of `save_date` for each run of UIDs: one for a copy of
 * thousands, or for all that an import adds within a second. Messages older than that table use their internal date.
 *
 * The record follows the one that adds the messages. If the log ends between the two, the messages were never
 * acknowledged, and use their internal dates too. In the other order it could name UIDs that other messages get.
 */
import type { StatementSync } from 'node:sqlite';
import { MAX_UID } from '../../mail/limits.ts';
import type { UidRange } from '../../mail/uid-set.ts';
import type { Database } from '../database/database.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';
import type { Folder } from '../mail-types.ts';

/**
 * Plans the save date of the next `count` messages in `folder`. No fact is needed if all their `internalDatesMs` are
 * within the current second.
 */
export function planSaved(
  { wallMs }: { readonly wallMs: number },
  folder: Folder,
  count: number,
  internalDatesMs?: readonly number[],
): FactOf<'MessagesSaved'>[] {
  const savedSeconds = Math.floor(wallMs / 1_000);
  const isKnown = internalDatesMs?.every((dateMs) => Math.floor(dateMs / 1_000) === savedSeconds);
  if (isKnown === true) return [];
  const runs = [{ first: folder.uidNext, last: folder.uidNext + count - 1, savedSeconds }];
  return [{ type: 'MessagesSaved', folderId: folder.id, runs }];
}

/** SQL: the end of the first run of folder ?1 that ends at or after a UID. */
const endFrom = (uid: string): string =>
  `(SELECT min(last_uid) FROM save_date WHERE folder = ?1 AND last_uid >= ${uid})`;

const FIRST_FROM = `folder = ?1 AND last_uid = ${endFrom('?2')}`;
const EMPTIED = `folder = ?1 AND last_uid BETWEEN ?2 AND coalesce(${endFrom('?3')}, ${MAX_UID}) AND first_uid <= ?3
  AND NOT EXISTS (SELECT 1 FROM message m WHERE m.folder = ?1 AND m.uid BETWEEN first_uid AND last_uid)`;

interface Span extends UidRange {
  readonly folderId: number;
  readonly savedSeconds: number | undefined;
}

export class SaveDates {
  readonly #database: Database;
  readonly #rows: TableRows;
  readonly #uidNext: StatementSync;
  /** The run, or the gap before one, that was looked up last. Callers usually read a folder in UID order. */
  #span: Span | undefined;

  constructor(database: Database) {
    this.#database = database;
    this.#rows = new TableRows(database, 'save_date');
    this.#uidNext = database.prepare('SELECT uid_next FROM folder WHERE id = ?');
  }

  /** The message must exist. Undefined means that its internal date applies. */
  secondsOf(folderId: number, uid: number): number | undefined {
    const span = this.#span;
    if (span?.folderId === folderId && span.first <= uid && uid <= span.last) return span.savedSeconds;
    this.#span = this.#spanFrom(folderId, uid);
    return this.#span.savedSeconds;
  }

  #spanFrom(folderId: number, uid: number): Span {
    const [row] = this.#rows.where(FIRST_FROM, folderId, uid);
    if (row !== undefined && Number(row[2]) <= uid)
      return { folderId, first: uid, last: Number(row[1]), savedSeconds: Number(row[3]) };
    const next = row?.[2] ?? (this.#uidNext.get(folderId) as unknown as [number] | undefined)?.[0] ?? uid;
    return { folderId, first: uid, last: Number(next) - 1, savedSeconds: undefined };
  }

  /** For apply.ts, the only writer. A run that continues another one of the same second is merged with it. */
  saved({ folderId, runs }: FactOf<'MessagesSaved'>): void {
    for (const { first, last, savedSeconds } of runs) {
      const [before] = this.#rows.where(
        'folder = ? AND last_uid = ? AND saved_seconds = ?',
        folderId,
        first - 1,
        savedSeconds,
      );
      if (before !== undefined) this.#rows.remove('folder = ? AND last_uid = ?', folderId, first - 1);
      this.#rows.put(folderId, last, before?.[2] ?? first, savedSeconds);
    }
  }

  /** For apply.ts, when messages are gone. A run is deleted with its last message, or by a trigger with its folder. */
  removed(folderId: number, { first, last }: UidRange): void {
    if (this.#database.has('save_date')) this.#rows.remove(EMPTIED, folderId, first, last);
  }
}
