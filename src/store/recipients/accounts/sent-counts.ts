/** The table `sent_count`: recipients in other domains, by account and period. */
import type { StatementSync } from 'node:sqlite';
import type { Database } from '../../database/database.ts';
import { wholeRow } from '../../database/row-sum.ts';
import type { FactOf } from '../../facts.ts';
import type { SentCount } from './account-facts.ts';

export class SentCounts {
  readonly #database: Database;
  readonly #ofMailbox: () => StatementSync;
  readonly #refused: () => StatementSync;
  readonly #set: () => StatementSync;
  readonly #forget: () => StatementSync;

  constructor(database: Database) {
    const rows = `SELECT ${wholeRow('sent_count')} FROM sent_count`;
    this.#database = database;
    this.#ofMailbox = database.prepareLater(`${rows} WHERE mailbox = ?`);
    this.#refused = database.prepareLater(`${rows} WHERE is_refused AND from_ms >= ?`);
    this.#set = database.prepareLater('INSERT OR REPLACE INTO sent_count VALUES (?, ?, ?, ?)');
    this.#forget = database.prepareLater('DELETE FROM sent_count WHERE mailbox = ? AND from_ms < ?');
  }

  of(mailboxId: number): readonly SentCount[] {
    return this.#read(this.#ofMailbox, mailboxId);
  }

  refusedSince(fromMs: number): readonly SentCount[] {
    return this.#read(this.#refused, fromMs);
  }

  /** For apply.ts, the only writer. */
  counted({ mailboxId, fromMs, recipients, isRefused, keptFromMs }: FactOf<'SentCounted'>): void {
    this.#forget().run(mailboxId, keptFromMs);
    this.#set().run(mailboxId, fromMs, recipients, Number(isRefused));
  }

  #read(statement: () => StatementSync, parameter: number): readonly SentCount[] {
    return this.#database.rows.all('sent_count', statement(), parameter).map((row) => ({
      mailboxId: Number(row[0]),
      fromMs: Number(row[1]),
      recipients: Number(row[2]),
      isRefused: row[3] === 1,
    }));
  }
}
