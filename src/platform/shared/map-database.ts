/**
 * The maps that sibling processes share, in a SQLite file in memory. In WAL mode a reader waits for no writer. No entry
 * is worth failing a client for: after an error a key counts as absent, and a write as evicted.
 */
import { DatabaseSync } from 'node:sqlite';
import { deserialize, serialize } from 'node:v8';
import { messageOf } from '../../base/problem.ts';
import type { SharedMap } from '../../base/shared/shared-state.ts';

/** How long a write waits for a sibling's. It blocks the event loop, so a stopped sibling must not cost more. */
const BUSY_MS = 100;

const SCHEMA = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = OFF;
  PRAGMA wal_autocheckpoint = 256;
  PRAGMA journal_size_limit = 1048576;
  PRAGMA cache_size = -256;
  PRAGMA recursive_triggers = ON;
  CREATE TABLE IF NOT EXISTS entries (map TEXT, key TEXT, weight INTEGER, value BLOB, UNIQUE (map, key));
  CREATE INDEX IF NOT EXISTS by_age ON entries (map);
  CREATE TABLE IF NOT EXISTS totals (map TEXT PRIMARY KEY, weight INTEGER) WITHOUT ROWID;
  CREATE TRIGGER IF NOT EXISTS added AFTER INSERT ON entries BEGIN
    INSERT INTO totals VALUES (new.map, new.weight) ON CONFLICT DO UPDATE SET weight = weight + new.weight;
  END;
  CREATE TRIGGER IF NOT EXISTS removed AFTER DELETE ON entries BEGIN
    UPDATE totals SET weight = weight - old.weight WHERE map = old.map;
  END;`;

export class MapDatabase {
  readonly #statements: ReturnType<typeof prepare>;
  readonly #onFailure: (reason: string) => void;

  /** SQLite may refuse two processes that create the file at once. */
  constructor(path: string, onFailure: (reason: string) => void) {
    const database = new DatabaseSync(path, { timeout: BUSY_MS });
    database.exec(SCHEMA);
    this.#statements = prepare(database);
    this.#onFailure = onFailure;
  }

  map<Value>(name: string, capacity: number, weightOf: (value: Value) => number = () => 1): SharedMap<Value> {
    const { count, exists, select, insert, remove, total, evict } = this.#statements;
    const attempt = this.#attempt.bind(this);
    return {
      get size() {
        return attempt(() => Number(count.get(name)?.['count'])) ?? 0;
      },
      has: (key) => attempt(() => exists.get(name, key)) !== undefined,
      get: (key) => {
        const row = attempt(() => select.get(name, key));
        return row && (deserialize(row['value'] as Uint8Array) as Value);
      },
      set: (key, value) => {
        const bytes = serialize(value);
        attempt(() => {
          insert.run(name, key, weightOf(value), bytes);
          while (Number(total.get(name)?.['weight']) > capacity) evict.run(name);
        });
      },
      delete: (key) => attempt(() => remove.run(name, key).changes > 0) ?? false,
    };
  }

  #attempt<T>(work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      this.#onFailure(messageOf(error));
      return undefined;
    }
  }
}

/** A replaced row gets a new rowid, so the lowest belongs to the entry that was set longest ago. */
function prepare(database: DatabaseSync) {
  return {
    count: database.prepare('SELECT count(*) AS count FROM entries WHERE map = ?'),
    exists: database.prepare('SELECT 1 FROM entries WHERE map = ? AND key = ?'),
    select: database.prepare('SELECT value FROM entries WHERE map = ? AND key = ?'),
    insert: database.prepare('REPLACE INTO entries VALUES (?, ?, ?, ?)'),
    remove: database.prepare('DELETE FROM entries WHERE map = ? AND key = ?'),
    total: database.prepare('SELECT weight FROM totals WHERE map = ?'),
    evict: database.prepare('DELETE FROM entries WHERE rowid = (SELECT min(rowid) FROM entries WHERE map = ?)'),
  };
}
