/**
 * The table `granted_right`: the rights of users and groups on folders, by their GUIDs. A row does not depend on where
 * the grantee is, so it outlasts a move of either side. The rights of `anyone` stay in `folder_right`, as do all rights
 * in a database from before this table.
 */
import type { StatementSync } from 'node:sqlite';
import { neededLevel } from '../../base/format-levels.ts';
import type { Database } from '../database/database.ts';
import { missingMigrations } from '../database/migrations.ts';
import { type Row, wholeRow } from '../database/row-sum.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';

export type GrantedRight = Omit<FactOf<'RightsGranted'>, 'type'>;

const GUID_DIGITS = 32;

export class GrantedRights {
  readonly #database: Database;
  readonly #rows: TableRows;
  readonly #pairs: () => StatementSync;

  constructor(database: Database) {
    this.#database = database;
    this.#rows = new TableRows(database, 'granted_right');
    this.#pairs = database.prepareLater(`SELECT DISTINCT f.mailbox, m.id FROM granted_right r
      CROSS JOIN folder f ON f.id = r.folder CROSS JOIN mailbox m ON m.guid = r.guid WHERE f.name NOT GLOB '/*'`);
  }

  onFolder(folderId: number): GrantedRight[] {
    return this.#rows.where('folder = ?', folderId).map(grantedRightOf);
  }

  granteesIn(mailboxId: number): string[] {
    const rows = this.#rows.where(
      "folder IN (SELECT id FROM folder WHERE mailbox = ? AND name NOT GLOB '/*')",
      mailboxId,
    );
    return [...new Set(rows.map((row) => grantedRightOf(row).guid))];
  }

  /** Includes the folders of removed mailboxes. */
  heldBy(guid: string): GrantedRight[] {
    return this.#rows.where('guid = ?', guid).map(grantedRightOf);
  }

  /** The letters of all these users and groups, in no order. */
  rightsOf(folderId: number, guids: readonly string[]): string {
    const rows = this.#rows.where(
      'folder = ? AND guid IN (SELECT value FROM json_each(?))',
      folderId,
      JSON.stringify(guids),
    );
    return rows.map((row) => grantedRightOf(row).rights).join('');
  }

  /**
   * The ids of each owner and grantee of a mail folder that this storage group has both of, while a copy of the last
   * release can become active. That one honours only the rights of its own users.
   */
  pairsBeforeUpgrade(): readonly (readonly [number, number])[] {
    if (missingMigrations(this.#database.schemaVersion, neededLevel.sharedFolders).length === 0) return [];
    return this.#pairs().all() as unknown as [number, number][];
  }

  /** For apply.ts, the only writer. */
  set({ folderId, guid, address, rights }: GrantedRight): void {
    if (rights === '') this.#rows.remove('folder = ? AND guid = ?', folderId, guid);
    else this.#rows.put(folderId, guid, address, rights);
  }
}

function grantedRightOf([folderId, guid, address, rights]: Row): GrantedRight {
  return { folderId: Number(folderId), guid: String(guid), address: String(address), rights: String(rights) };
}

/**
 * Fills the table in the record that creates it. Every row is checked as it is read, so that damage gets no new
 * checksum. Problem('DatabaseDamaged')
 */
export function migrateRights(database: Database): void {
  const granted = new GrantedRights(database);
  const movedAway = [new TableRows(database, 'removed_mailbox'), new TableRows(database, 'moving_mailbox')];
  const ofUsers = 'folder_right WHERE grantee <> 0';
  const all = database.prepare(`SELECT ${wholeRow('folder_right')} FROM ${ofUsers}`);
  const byId = database.prepare(`SELECT ${wholeRow('mailbox')} FROM mailbox WHERE id = ?`);
  for (const [id, held] of Map.groupBy(database.rows.all('folder_right', all), (row) => Number(row[1]))) {
    // Move-Mailbox -Force has ended these rights. They must not come back with the user.
    if (movedAway.every((table) => table.where('mailbox = ?', id).length > 0)) continue;
    // A repair may have lost the user. The entry is kept under a GUID that nobody has, and is shown as not in effect.
    const row = database.rows.get('mailbox', byId, id) ?? [id, id.toString(16).padStart(GUID_DIGITS, '0'), ''];
    const [guid, address] = [String(row[1]), String(row[2])];
    for (const [folderId, , rights] of held)
      granted.set({ folderId: Number(folderId), guid, address, rights: String(rights) });
  }
  database.prepare(`DELETE FROM ${ofUsers}`).run();
}
