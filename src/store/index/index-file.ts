/** The version of a content index's file, and what the parts of the index share. */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { Steps } from '../../base/async/turns.ts';
import { Problem } from '../../base/problem.ts';
import { FULL_CHECKPOINT_SYNC } from '../database/full-sync.ts';
import { INDEX_CACHE_KIB } from '../limits.ts';

/**
 * Raised whenever the tables change, or a message's words are made in another way: search-fold.ts, search-words.ts,
 * decoded-text.ts, charset.ts, and the extraction of attachments. A file of another version is built again.
 */
export const INDEX_VERSION = 7;

/** Whether a body contains a text. For a message with a head, the higher verdict of head and body counts. */
export const VERDICT = { absent: 0, open: 1, found: 2 } as const;

/** Body ids, inclusive. */
export interface BodyRange {
  readonly first: number;
  readonly last: number;
}

/** For each query, the verdicts on the messages with these bodies. A body that the index lacks is open. */
export type Lookup = (bodyIds: readonly number[]) => Steps<readonly Uint8Array[]>;

/**
 * Configures the connection, and tells what its file holds. Problem('IndexUnusable'): made by a later version, or for
 * another log. Throws what SQLite throws for a damaged file.
 */
export function openIndexFile(connection: DatabaseSync, signature: Uint8Array): 'empty' | 'current' | 'outdated' {
  connection.exec(`
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = NORMAL;
    ${FULL_CHECKPOINT_SYNC};
    PRAGMA cache_size = -${INDEX_CACHE_KIB};
    PRAGMA temp_store = MEMORY;
    PRAGMA secure_delete = ON;
  `);
  if (connection.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'meta'").get() === undefined) return 'empty';
  const made = String(metaValue(connection, 'made'));
  const version = Number.parseInt(made, 10);
  if (version >= 1 && version <= INDEX_VERSION && made === madeBy(version, signature))
    return version === INDEX_VERSION ? 'current' : 'outdated';
  throw new Problem(
    'IndexUnusable',
    'Cannot open the content index: its format is not supported, or it belongs to another log. It will be rebuilt.',
  );
}

/** Every release reads this value first, and discards a file of a later version. */
export function madeBy(version: number, signature: Uint8Array): string {
  return `${version} ${Buffer.from(signature).toString('hex')}`;
}

export function metaValue(connection: DatabaseSync, name: string): unknown {
  return connection.prepare('SELECT value FROM meta WHERE name = ?').get(name)?.['value'];
}

/** Prepares a statement that returns rows as arrays. */
export function prepare(connection: DatabaseSync, sql: string): StatementSync {
  const statement = connection.prepare(sql);
  statement.setReturnArrays(true);
  return statement;
}

/** The result of a query for one `json_group_array`, which is several times as fast as a row for each number. */
export function numbersOf(row: unknown, column = 0): number[] {
  return JSON.parse((row as readonly string[])[column] ?? '[]') as number[];
}

export function raise(verdicts: Uint8Array | undefined, place: number, verdict: number): void {
  if (verdicts !== undefined && verdict > (verdicts[place] ?? 0)) verdicts[place] = verdict;
}
