/**
 * The parts of the mail policy before schema 26 (policy-rows.ts): annotations of a reserved owner. A part is
 * split into short rows, because SQLite reads all of a long row whenever a lookup of any annotation compares its key.
 */
import type { Database } from '../database/database.ts';
import { ALL_MAILBOXES, type Annotation } from '../mailbox-state.ts';
import { type OwnersRow, OwnersRows } from './owners-rows.ts';

const POLICY_OWNER = 0xff_ff_ff_00;
const ROW_BYTES = 800;
/** A row is named after its part, followed by a space and its number. */
const NUMBER_DIGITS = 5;

export class AnnotatedPolicy {
  readonly #database: Database;
  readonly #rows: OwnersRows;

  constructor(database: Database) {
    this.#database = database;
    this.#rows = new OwnersRows(database, POLICY_OWNER);
  }

  all(): readonly Annotation[] {
    return joinRows(this.#rows.ofMailbox(ALL_MAILBOXES));
  }

  get(name: string): Annotation | undefined {
    return joinRows(this.#rows.beginningWith(ALL_MAILBOXES, name))[0];
  }

  /** Null removes the part. */
  set(name: string, value: Uint8Array | null): void {
    for (const row of this.#rows.beginningWith(ALL_MAILBOXES, name)) this.#rows.set(ALL_MAILBOXES, row.name, null);
    if (value === null) return;
    for (let offset = 0; offset < value.length; offset += ROW_BYTES) {
      const number = String(offset / ROW_BYTES).padStart(NUMBER_DIGITS, '0');
      this.#rows.set(ALL_MAILBOXES, `${name} ${number}`, value.subarray(offset, offset + ROW_BYTES));
    }
  }

  clear(): void {
    this.#database.prepare(`DELETE FROM ${this.#rows.rows}`).run();
  }
}

function joinRows(rows: readonly OwnersRow[]): readonly Annotation[] {
  const parts = Map.groupBy(rows, ({ name }) => name.slice(0, -NUMBER_DIGITS - 1));
  return [...parts].map(([name, own]) => ({ name, value: Buffer.concat(own.map(({ value }) => value)) }));
}
