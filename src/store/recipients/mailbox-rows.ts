/** Queries over the whole table `mailbox`: batches of rows, and aggregates that SQLite computes. */
import type { StatementSync } from 'node:sqlite';
import type { Database, Prepared } from '../database/database.ts';
import { type Row, wholeRow } from '../database/row-sum.ts';
import type { Mailbox } from '../mail-types.ts';

/** A removed mailbox has this prefix and its GUID instead of an address key. Real keys have no capital letters. */
export const REMOVED_KEY = 'REMOVED ';

const IS_REMOVED = `address_key GLOB '${REMOVED_KEY}*'`;

const SQL = {
  byId: `SELECT ${wholeRow('mailbox')} FROM mailbox WHERE id > ? ORDER BY id LIMIT +?`,
  byAddress: `SELECT ${wholeRow('mailbox')} FROM mailbox WHERE address_key > ? ORDER BY address_key LIMIT +?`,
  count: `SELECT (SELECT count(*) FROM mailbox) - (SELECT count(*) FROM mailbox WHERE ${IS_REMOVED})`,
  sizes: `SELECT id, address_key, size_bytes FROM mailbox LEFT JOIN mailbox_usage ON mailbox = id
    WHERE id > ? ORDER BY id LIMIT +?`,
  credentialWithout: `SELECT 1 FROM mailbox WHERE instr(credential, ?) = 0 AND NOT ${IS_REMOVED} LIMIT 1`,
};

export interface RemovedMailbox extends Mailbox {
  readonly removedMs: number;
}

export interface MailboxSize {
  readonly id: number;
  /** Null for a removed mailbox. */
  readonly addressKey: string | null;
  readonly usedBytes: number;
}

export interface Stretch<Place, Item = Mailbox> {
  /** Excludes removed mailboxes, unless the query says otherwise. */
  readonly mailboxes: readonly Item[];
  /** The position after which the next batch begins. Undefined for the last batch. */
  readonly next: Place | undefined;
}

export class MailboxRows {
  readonly #database: Database;
  readonly #sql: Prepared<typeof SQL>;
  readonly #appPassword: () => StatementSync;

  constructor(database: Database) {
    this.#database = database;
    this.#sql = database.prepareAll(SQL);
    this.#appPassword = database.prepareLater(
      `SELECT 1 FROM app_password a CROSS JOIN mailbox m ON m.id = a.mailbox WHERE NOT ${IS_REMOVED} LIMIT 1`,
    );
  }

  byId(afterId: number, limit: number): Stretch<number> {
    const rows = this.#database.rows.all('mailbox', this.#sql.byId, afterId, limit);
    return { mailboxes: inUse(rows), next: rows[limit - 1]?.[0] as number | undefined };
  }

  byAddress(afterKey: string, limit: number): Stretch<string> {
    const rows = this.#database.rows.all('mailbox', this.#sql.byAddress, afterKey, limit);
    return { mailboxes: inUse(rows), next: rows[limit - 1]?.[3] as string | undefined };
  }

  /** The rows are not checked: they give an estimate, and nothing is written from them. */
  sizes(afterId: number, limit: number): Stretch<number, MailboxSize> {
    const rows = this.#sql.sizes.all(afterId, limit) as unknown as readonly [number, string, number | null][];
    const mailboxes = rows.map(([id, key, usedBytes]) => {
      return { id, addressKey: key.startsWith(REMOVED_KEY) ? null : key, usedBytes: usedBytes ?? 0 };
    });
    return { mailboxes, next: rows[limit - 1]?.[0] };
  }

  /** Includes groups, and excludes removed mailboxes. */
  count(): number {
    return (this.#sql.count.get() as unknown as readonly [number])[0];
  }

  hasPasswordWithout(part: string): boolean {
    if (this.#appPassword().get() !== undefined) return true;
    return this.#sql.credentialWithout.get(part) !== undefined;
  }
}

export function inUse(rows: readonly Row[]): Mailbox[] {
  return rows.filter((row) => !isRemoved(row)).map(mailboxOf);
}

export function isRemoved(row: Row): boolean {
  return String(row[3]).startsWith(REMOVED_KEY);
}

export function mailboxOf(row: Row): Mailbox {
  return {
    id: Number(row[0]),
    guid: String(row[1]),
    address: String(row[2]),
    displayName: String(row[4]),
    credential: row[5] as string | null,
    createdMs: Number(row[6]),
  };
}
