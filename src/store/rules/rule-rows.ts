/** The tables `sieve_script` and `sieve_mark`. */
import type { StatementSync } from 'node:sqlite';
import type { NamedScript, ScriptSet } from '../../mail/sieve/script-set.ts';
import type { Database } from '../database/database.ts';
import type { Row } from '../database/row-sum.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';
import { MARKS_PURGED_AT_ONCE } from '../limits.ts';
import type { Mark } from './rule-facts.ts';

const OLDEST_MARKS = 'SELECT mailbox, key FROM sieve_mark WHERE until_ms < ? ORDER BY until_ms, mailbox, key LIMIT +?';

export class RuleRows {
  readonly #scripts: TableRows;
  readonly #marks: TableRows;
  readonly #activate: () => StatementSync;
  readonly #owners: () => number[];

  constructor(database: Database) {
    this.#scripts = new TableRows(database, 'sieve_script');
    this.#marks = new TableRows(database, 'sieve_mark');
    const owners = database.prepareLater('SELECT mailbox FROM sieve_script WHERE is_active');
    this.#owners = () => (database.has('sieve_script') ? owners().all() : []).map((row) => Number(row[0]));
    this.#activate = database.prepareLater(
      'UPDATE sieve_script SET is_active = NOT is_active WHERE mailbox = ? AND is_active <> (name IS ?)',
    );
  }

  scriptsOf(mailboxId: number): ScriptSet {
    return this.#scripts.where('mailbox = ?', mailboxId).map(scriptOf);
  }

  /** The ids of the mailboxes that have an active script, including removed ones. */
  owners(): number[] {
    return this.#owners();
  }

  /** The scripts of all mailboxes that contain this text. It scans the table. */
  scriptsWith(part: string): { readonly mailboxId: number; readonly text: string }[] {
    return this.#scripts.where('instr(text, ?)', part).map((row) => ({ ...scriptOf(row), mailboxId: Number(row[0]) }));
  }

  /** Without a name, returns the active script. */
  script(mailboxId: number, name: string | undefined): NamedScript | undefined {
    const [row] =
      name === undefined
        ? this.#scripts.where('mailbox = ? AND is_active', mailboxId)
        : this.#scripts.where('mailbox = ? AND name = ?', mailboxId, name.normalize());
    return row && scriptOf(row);
  }

  mark(mailboxId: number, key: Buffer): Mark | undefined {
    const [row] = this.#marks.where('mailbox = ? AND key = ?', mailboxId, key);
    return row && { mailboxId, key, untilMs: Number(row[2]), note: Number(row[3]) };
  }

  marksOf(mailboxId: number): Mark[] {
    return this.#marks.where('mailbox = ?', mailboxId).map(([, key, untilMs, note]) => {
      return { mailboxId, key: Buffer.from(key as Uint8Array), untilMs: Number(untilMs), note: Number(note) };
    });
  }

  /** For apply.ts, the only writer. */
  scriptsChanged({ mailboxId, scripts, active }: FactOf<'ScriptsChanged'>): void {
    for (const { name, text } of scripts) {
      if (text === null) this.#scripts.remove('mailbox = ? AND name = ?', mailboxId, name);
      else this.#scripts.put(mailboxId, name, 0, text);
    }
    this.#activate().run(mailboxId, active);
  }

  /** For apply.ts. It also deletes expired marks, up to a few more than the number that it adds. */
  marksSet({ nowMs, marks }: FactOf<'MarksSet'>): void {
    this.#marks.remove(`(mailbox, key) IN (${OLDEST_MARKS})`, nowMs, marks.length + MARKS_PURGED_AT_ONCE);
    for (const { mailboxId, key, untilMs, note } of marks) this.#marks.put(mailboxId, key, untilMs, note);
  }
}

function scriptOf([, name, isActive, text]: Row): NamedScript {
  return { name: String(name), text: String(text), isActive: isActive === 1 };
}
