/**
 * How the schema changes: the one list of steps that lead on from the first schema (schema.ts). A step is a record of
 * the log, so every copy takes it at the same place, within the transaction that a rollback takes back. It is written
 * from its format level on: until Set-ClusterVersion a host may go back to a version that would refuse the database.
 * A new database begins with the first schema too, because replay from zero must give what a year of service gave.
 *
 * Checks, repair and digests learn the tables from this list. They rely on two rules: a table is WITHOUT ROWID, and
 * its key begins with `mailbox`, with which its rows go. Its name is part of each row's checksum, so that a row found
 * on a stray page says whose it is.
 *
 * A step that was released never changes, down to its white space: databases are compared with its text.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { checksumColumn, type TableShape, table } from './table.ts';

export interface Migration {
  /** The schema version that a database has behind it. */
  readonly version: number;
  /** The format level of the cluster from which on it is taken. */
  readonly level: number;
  readonly tables: readonly MigratedTable[];
  readonly sql: string;
}

export const MIGRATED_TABLES = {
  account: table('mailbox', 'generation locked_ms'),
  sent_count: table('mailbox from_ms', 'recipients is_refused'),
  directory_identity: table('mailbox', 'identity'),
  mailbox_setting: table('mailbox name', 'value'),
} as const satisfies Record<string, TableShape>;

export type MigratedTable = keyof typeof MIGRATED_TABLES;

const checksumOf = (name: MigratedTable): string => checksumColumn([`'${name}'`, ...MIGRATED_TABLES[name].columns]);

/** Versions and levels ascend. */
export const MIGRATIONS: readonly Migration[] = [
  {
    version: 8,
    level: neededLevel.migrations,
    tables: ['account', 'sent_count', 'directory_identity'],
    sql: `
CREATE TABLE account (
  mailbox INTEGER PRIMARY KEY,
  generation INTEGER NOT NULL,
  locked_ms INTEGER,
  ${checksumOf('account')}
) STRICT, WITHOUT ROWID;

CREATE TABLE sent_count (
  mailbox INTEGER NOT NULL,
  from_ms INTEGER NOT NULL,
  recipients INTEGER NOT NULL,
  is_refused INTEGER NOT NULL,
  ${checksumOf('sent_count')},
  PRIMARY KEY (mailbox, from_ms)
) STRICT, WITHOUT ROWID;
CREATE INDEX sent_count_refused ON sent_count (from_ms) WHERE is_refused;

CREATE TABLE directory_identity (
  mailbox INTEGER PRIMARY KEY,
  identity TEXT NOT NULL UNIQUE,
  ${checksumOf('directory_identity')}
) STRICT, WITHOUT ROWID;
`,
  },
  {
    version: 9,
    level: neededLevel.mailboxSettings,
    tables: ['mailbox_setting'],
    sql: `
CREATE TABLE mailbox_setting (
  mailbox INTEGER NOT NULL,
  name TEXT NOT NULL,
  value TEXT NOT NULL,
  ${checksumOf('mailbox_setting')},
  PRIMARY KEY (mailbox, name)
) STRICT, WITHOUT ROWID;
`,
  },
];

/** The steps that a database of this schema version has behind it. */
export function migrationsUpTo(version: number): readonly Migration[] {
  return MIGRATIONS.filter((step) => step.version <= version);
}

/** The tables that they have made. */
export function migratedTables(version: number): readonly MigratedTable[] {
  return migrationsUpTo(version).flatMap(({ tables }) => tables);
}

/** The steps that a database of this schema version has yet to take in a cluster of this format level. */
export function missingMigrations(version: number, formatLevel: number): readonly Migration[] {
  return MIGRATIONS.filter((step) => step.version > version && step.level <= formatLevel);
}
