/**
 * The table `thread_key`. A key is the hash of a Message-ID (mail/message/identity.ts), and its value gives the thread
 * of the messages whose References start with that id. Two other kinds of key hold the progress of threads.ts.
 */
import type { Database } from '../database/database.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';

/**
 * The prefix of a value that is a thread id. Such a link never changes. The empty value is also final, and means that
 * the key itself is the thread id.
 */
export const LINK = '=';
/** The prefix of a value that is another key of the conversation. No client has seen a thread id for such a row. */
export const HINT = '>';
export const STATE_KEY = 'state';
export const progressKey = (folderId: number): string => `folder ${folderId}`;

export interface ThreadState {
  /** Clients may know the thread ids of the bodies up to this one, so they get no new link. */
  readonly settledBodyId: number;
  /** `learning`: the first pass over the mailbox is not finished. `clearing`: outdated rows are being removed. */
  readonly phase: 'learning' | 'linking' | 'clearing';
  readonly links: number;
  /** The messages that have added rows, and the count at which the mailbox is checked for outdated rows. */
  readonly messages: number;
  readonly checkAt: number;
}

export function firstState(settledBodyId: number, links = 0): ThreadState {
  return { settledBodyId, phase: 'learning', links, messages: 0, checkAt: 0 };
}

/** Under this mailbox id, the migration has stored the highest body id that existed when it ran. */
const ALL_MAILBOXES = 0;
const IS_LINK = `substr(value, 1, 1) = '${LINK}'`;

export class ThreadRows {
  readonly #rows: TableRows;

  constructor(database: Database) {
    this.#rows = new TableRows(database, 'thread_key');
  }

  value(mailboxId: number, key: string): string | undefined {
    return this.#rows.where('mailbox = ? AND key = ?', mailboxId, key)[0]?.[2] as string | undefined;
  }

  state(mailboxId: number): ThreadState {
    const stored = this.value(mailboxId, STATE_KEY);
    if (stored !== undefined) return JSON.parse(stored) as ThreadState;
    return firstState(Number(this.value(ALL_MAILBOXES, STATE_KEY) ?? 0));
  }

  /** Pairs of a key and its thread id. */
  links(mailboxId: number): [string, string][] {
    const rows = this.#rows.where(`mailbox = ? AND ${IS_LINK}`, mailboxId);
    return rows.map(([, key, value]) => [String(key), String(value).slice(LINK.length)]);
  }

  /** Some of the keys that can be derived from the mail again. */
  derivedKeys(mailboxId: number, afterKey: string, limit: number): string[] {
    const page = `SELECT key FROM thread_key WHERE mailbox = ?1 AND key > ?2 AND key <> '${STATE_KEY}'
      AND NOT ${IS_LINK} ORDER BY key LIMIT +?3`;
    return this.#rows
      .where(`mailbox = ?1 AND key IN (${page})`, mailboxId, afterKey, limit)
      .map(([, key]) => String(key));
  }

  /** For apply.ts, the only writer. */
  set({ mailboxId, rows, removedKeys }: FactOf<'ThreadKeysSet'>): void {
    for (const key of removedKeys) this.#rows.remove('mailbox = ? AND key = ?', mailboxId, key);
    for (const { key, value } of rows) this.#rows.put(mailboxId, key, value);
  }
}
