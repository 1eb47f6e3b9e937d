/**
 * The table `spam_lesson` (spam-lessons.ts). A body has at most one row, which says how it was last filed. A row does
 * not keep its body from being deleted.
 */
import type { StatementSync } from 'node:sqlite';
import type { Database } from '../database/database.ts';
import type { Row } from '../database/row-sum.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';
import { lessonLimits } from './limits.ts';

/** The order of lessons. An LSN is never reused, so a lossy failover cannot put a new lesson before a known one. */
export interface LessonPosition {
  readonly lsn: number;
  readonly bodyId: number;
}

export interface LessonRow extends LessonPosition {
  readonly mailboxId: number;
  readonly isSpam: boolean;
}

const PAGE = 'body IN (SELECT body FROM spam_lesson WHERE (lsn, body) > (?, ?) ORDER BY lsn, body LIMIT +?)';
/** The bodies whose lessons exceed a limit once those of ?1 are added. */
const beyond = (condition: string): string => `SELECT body FROM spam_lesson
  WHERE ${condition} AND body NOT IN (SELECT value FROM json_each(?1)) ORDER BY lsn DESC, body DESC LIMIT -1 OFFSET +?2`;
const PLACES = `SELECT uid, is_spam FROM
  (SELECT uid, body FROM message WHERE folder = ?1 UNION ALL SELECT uid, body FROM retained WHERE folder = ?1) AS place
  CROSS JOIN spam_lesson USING (body) WHERE mailbox = ?2 GROUP BY body ORDER BY uid`;

export class LessonRows {
  readonly #database: Database;
  readonly #rows: TableRows;
  readonly #sql: Readonly<Record<'beyondMailbox' | 'beyondAll' | 'count' | 'any' | 'places', () => StatementSync>>;

  constructor(database: Database) {
    this.#database = database;
    this.#rows = new TableRows(database, 'spam_lesson');
    this.#sql = {
      beyondMailbox: database.prepareLater(beyond('mailbox = ?3')),
      beyondAll: database.prepareLater(beyond('TRUE')),
      count: database.prepareLater('SELECT count(*) FROM spam_lesson'),
      any: database.prepareLater('SELECT 1 FROM spam_lesson WHERE mailbox = ? LIMIT 1'),
      places: database.prepareLater(PLACES),
    };
  }

  /** False until the cluster has the format level for the table. */
  get isAvailable(): boolean {
    return this.#database.has('spam_lesson');
  }

  of(bodyId: number): LessonRow | undefined {
    return this.#rows.where('body = ?', bodyId).map(lessonOf)[0];
  }

  /** The next page, in order. */
  after({ lsn, bodyId }: LessonPosition): LessonRow[] {
    const page = this.#rows.where(PAGE, lsn, bodyId, lessonLimits.perPage).map(lessonOf);
    return page.sort((one, other) => one.lsn - other.lsn || one.bodyId - other.bodyId);
  }

  /** The messages and deleted items of a folder that have a lesson. It scans the folder if the mailbox has any. */
  placesIn(mailboxId: number, folderId: number): { uid: number; isSpam: boolean }[] {
    if (!this.isAvailable || this.#sql.any().get(mailboxId) === undefined) return [];
    const rows = this.#sql.places().all(folderId, mailboxId) as unknown as readonly [number, number][];
    return rows.map(([uid, isSpam]) => ({ uid, isSpam: isSpam === 1 }));
  }

  /** Adds lessons, and displaces the oldest beyond the limits. */
  plan(mailboxId: number, isSpam: boolean, bodies: readonly number[]): FactOf<'LessonsSet'>[] {
    if (!this.isAvailable || bodies.length === 0) return [];
    const bodyIds = [...new Set(bodies)].slice(-lessonLimits.ofMailbox);
    const excess = (select: StatementSync, limit: number, ...more: number[]): number[] =>
      (select.all(JSON.stringify(bodyIds), limit - bodyIds.length, ...more) as unknown as [number][]).flat();
    const own = excess(this.#sql.beyondMailbox(), lessonLimits.ofMailbox, mailboxId);
    const limit = lessonLimits.ofStorageGroup + own.length;
    const [count] = this.#sql.count().get() as unknown as [number];
    const others = count + bodyIds.length > limit ? excess(this.#sql.beyondAll(), limit) : [];
    return [{ type: 'LessonsSet', mailboxId, isSpam, bodyIds, removedBodyIds: [...own, ...others] }];
  }

  /** Removes the lessons of these bodies, in whichever mailbox they were filed. */
  planRemoval(mailboxId: number, bodies: readonly number[]): FactOf<'LessonsSet'>[] {
    const removedBodyIds = bodies.filter((bodyId) => this.of(bodyId) !== undefined);
    if (removedBodyIds.length === 0) return [];
    return [{ type: 'LessonsSet', mailboxId, isSpam: false, bodyIds: [], removedBodyIds }];
  }

  /** For apply.ts, the only writer. */
  set({ mailboxId, isSpam, bodyIds, removedBodyIds }: FactOf<'LessonsSet'>, lsn: number): void {
    for (const bodyId of [...removedBodyIds, ...bodyIds]) this.#rows.remove('body = ?', bodyId);
    for (const bodyId of bodyIds) this.#rows.put(mailboxId, lsn, bodyId, Number(isSpam));
  }
}

function lessonOf([mailboxId, lsn, bodyId, isSpam]: Row): LessonRow {
  return { mailboxId: Number(mailboxId), lsn: Number(lsn), bodyId: Number(bodyId), isSpam: isSpam === 1 };
}
