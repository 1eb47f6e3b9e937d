/**
 * A hash of a copy's contents, to compare copies at the same LSN. It covers all rows in key order, and bodies by their
 * stored checksums; the scrub verifies the packs themselves. On a large database it takes seconds, so run it in a
 * helper thread on its own connection (openReader), which sees the last commit.
 */
import { createHash } from 'node:crypto';
import type { DatabaseSync } from 'node:sqlite';
import { type Database, readTally, schemaVersionOf } from './database/database.ts';
import { DIGESTED_TABLES, migratedRows } from './database/schema.ts';

export interface Digest {
  readonly lsn: number;
  /** SHA-256 as hex. */
  readonly sha256: string;
}

/** Hashes one consistent snapshot of the database. */
export function digestOf(connection: DatabaseSync): Digest {
  return inOneMoment(connection, () => {
    const hash = createHash('sha256');
    const tally = readTally(connection);
    const { appliedLsn, nextMailboxId, nextFolderId, nextBodyId, lastUidValidity } = tally;
    hash.update(JSON.stringify([appliedLsn, nextMailboxId, nextFolderId, nextBodyId, lastUidValidity]));
    for (const { table, order, columns = '*' } of DIGESTED_TABLES) {
      hash.update(`\n${table}\n`);
      addRows(hash, connection, `SELECT ${columns} FROM ${table} ORDER BY ${order}`);
    }
    for (const sql of migratedRows(schemaVersionOf(connection))) addRows(hash.update(`\n${sql}\n`), connection, sql);
    return { lsn: tally.appliedLsn, sha256: hash.digest('hex') };
  });
}

/** Includes what is applied but not committed. */
export function digestApplied(database: Database): Digest {
  database.writeTally();
  return digestOf(database.connection);
}

function inOneMoment<T>(connection: DatabaseSync, read: () => T): T {
  if (connection.isTransaction) return read();
  connection.exec('BEGIN');
  try {
    return read();
  } finally {
    connection.exec('COMMIT');
  }
}

function addRows(hash: ReturnType<typeof createHash>, connection: DatabaseSync, sql: string): void {
  const statement = connection.prepare(sql);
  statement.setReturnArrays(true);
  for (const row of statement.iterate()) hash.update(canonical(row as unknown as readonly unknown[]));
}

/** JSON keeps texts, numbers and NULL apart; a blob is an object, as no other column is. */
function canonical(row: readonly unknown[]): string {
  const columns = row.map((column) =>
    column instanceof Uint8Array ? { hex: Buffer.from(column).toString('hex') } : column,
  );
  return `${JSON.stringify(columns)}\n`;
}
