/** Applies the records about deleted items and counted time (passed-time.ts). Only apply.ts calls it. */

import type { StatementSync } from 'node:sqlite';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { BodyReferences } from '../bodies/body-references.ts';
import type { Database } from '../database/database.ts';
import { endPeriod, printPeriods } from '../database/passed-time.ts';
import { impossible } from '../database/record-problem.ts';
import { PERIODS_ROW } from '../database/schema.ts';
import type { FactOf } from '../facts.ts';
import { HIDDEN_ITEM } from '../mailbox-state.ts';
import { MailboxStateQueries } from '../mailbox-state-queries.ts';
import type { OriginRows } from '../messages/origin-rows.ts';
import type { RestoredMessage } from './retention-facts.ts';

export class RetainedWriter {
  readonly #database: Database;
  readonly #mailboxState: MailboxStateQueries;
  readonly #origins: OriginRows;
  readonly #setPeriods: StatementSync;
  readonly #bodies: BodyReferences;
  readonly #item: StatementSync;
  readonly #insertMessage: StatementSync;
  readonly #deleteRun: StatementSync;
  readonly #hideRun: StatementSync;

  constructor(database: Database, origins: OriginRows) {
    this.#origins = origins;
    this.#database = database;
    this.#mailboxState = new MailboxStateQueries(database);
    this.#setPeriods = database.prepare(
      `INSERT INTO meta VALUES ('${PERIODS_ROW}', ?) ON CONFLICT DO UPDATE SET value = excluded.value`,
    );
    this.#bodies = new BodyReferences(database, 'retained');
    this.#item = database.prepare('SELECT flags, size_bytes FROM retained WHERE folder = ? AND uid = ?');
    this.#insertMessage = database.prepare(
      `INSERT INTO message SELECT ?, ?, body, flags & ~${FLAG_DELETED | HIDDEN_ITEM}, keywords, ?, internal_date_ms,
        size_bytes FROM retained WHERE folder = ? AND uid = ?`,
    );
    this.#deleteRun = database.prepare('DELETE FROM retained WHERE folder = ? AND uid BETWEEN ? AND ?');
    this.#hideRun = database.prepare(
      `UPDATE retained SET flags = flags | ${HIDDEN_ITEM} WHERE folder = ? AND uid BETWEEN ? AND ?`,
    );
  }

  timePassed({ passedMs, agedLsn }: FactOf<'TimePassed'>, lsn: number): void {
    const { tally } = this.#database;
    const periods = endPeriod(this.#mailboxState.periods(), tally, { passedMs, endLsn: lsn });
    this.#setPeriods.run(printPeriods(periods));
    if (tally.countedFromLsn === 0) tally.countedFromLsn = lsn;
    tally.agedLsn = agedLsn;
  }

  purged(fact: FactOf<'RetainedPurged'>): void {
    for (const { folderId, ranges } of fact.folders) {
      for (const range of ranges) {
        this.#bodies.release(folderId, range);
        if (Number(this.#deleteRun.run(folderId, range.first, range.last).changes) === 0)
          throw impossible(`folder ${folderId} has no deleted item ${range.first}..${range.last}`);
        this.#origins.removed(folderId, range);
      }
    }
  }

  hidden({ folders }: FactOf<'RetainedHidden'>): void {
    for (const { folderId, ranges } of folders)
      for (const { first, last } of ranges) this.#hideRun.run(folderId, first, last);
  }

  /** The item is a message of the target now; its body neither gains nor loses a reference. */
  restore(message: RestoredMessage, targetFolderId: number, lsn: number): { flags: number; sizeBytes: number } {
    const { folderId, uid, targetUid } = message;
    const row = this.#item.get(folderId, uid) as unknown as [number, number] | undefined;
    if (row === undefined) throw impossible(`deleted item ${folderId}/${uid} is not there`);
    this.#insertMessage.run(targetFolderId, targetUid, lsn, folderId, uid);
    this.#deleteRun.run(folderId, uid, uid);
    this.#origins.removed(folderId, { first: uid, last: uid });
    return { flags: row[0], sizeBytes: row[1] };
  }
}
