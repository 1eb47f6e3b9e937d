/** The record that counts time (passed-time.ts), as a row. Part of apply.ts, the only writer. */
import type { StatementSync } from 'node:sqlite';
import type { Database } from '../database/database.ts';
import { endPeriod, printPeriods } from '../database/passed-time.ts';
import { PERIODS_ROW } from '../database/schema.ts';
import type { FactOf } from '../facts.ts';
import type { FolderEvent } from '../mail-store.ts';
import { MailboxStateQueries } from '../mailbox-settings/mailbox-state-queries.ts';

export class TimeWriter {
  readonly #database: Database;
  readonly #keeping: MailboxStateQueries;
  readonly #setPeriods: StatementSync;

  constructor(database: Database) {
    this.#database = database;
    this.#keeping = new MailboxStateQueries(database);
    this.#setPeriods = database.prepare(
      `INSERT INTO meta VALUES ('${PERIODS_ROW}', ?) ON CONFLICT DO UPDATE SET value = excluded.value`,
    );
  }

  passed({ passedMs, agedLsn }: FactOf<'TimePassed'>, lsn: number): FolderEvent[] {
    const { tally } = this.#database;
    const periods = endPeriod(this.#keeping.periods(), tally, { passedMs, endLsn: lsn });
    this.#setPeriods.run(printPeriods(periods));
    if (tally.countedFromLsn === 0) tally.countedFromLsn = lsn;
    tally.agedLsn = agedLsn;
    return [];
  }
}
