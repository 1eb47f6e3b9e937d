/** The table `directory_identity`. A migration creates it and a rollback may undo that, so statements are lazy. */
import type { StatementSync } from 'node:sqlite';
import type { Database } from '../../database/database.ts';
import { type Row, wholeRow } from '../../database/row-sum.ts';
import type { FactOf } from '../../facts.ts';

const TABLE = 'directory_identity';

export class IdentityRows {
  readonly #database: Database;
  readonly #byColumn: Partial<Record<'mailbox' | 'identity', StatementSync>> = {};

  constructor(database: Database) {
    this.#database = database;
  }

  identityOf(mailboxId: number): string | undefined {
    const row = this.#find('mailbox', mailboxId);
    return row && String(row[1]);
  }

  /** The result may be a removed mailbox. */
  mailboxOf(identity: string): number | undefined {
    const row = this.#find('identity', identity);
    return row && Number(row[0]);
  }

  bound({ mailboxId, identity }: FactOf<'IdentityBound'>): void {
    this.#database.prepare(`DELETE FROM ${TABLE} WHERE mailbox = ? OR identity = ?`).run(mailboxId, identity);
    if (identity !== null) this.#database.prepare(`INSERT INTO ${TABLE} VALUES (?, ?)`).run(mailboxId, identity);
  }

  #find(column: 'mailbox' | 'identity', value: number | string): Row | undefined {
    const database = this.#database;
    this.#byColumn[column] ??= database.prepare(`SELECT ${wholeRow(TABLE)} FROM ${TABLE} WHERE ${column} = ?`);
    return database.rows.get(TABLE, this.#byColumn[column], value);
  }
}
