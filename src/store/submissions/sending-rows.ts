/**
 * The table `sending_object`: a mailbox's identities and submissions as JSON, and the log of their changes. It also has
 * the storage group's meeting checks (meeting-checks/meeting-checks.ts).
 */
import type { StatementSync } from 'node:sqlite';
import type { Database } from '../database/database.ts';
import type { Column } from '../database/row-sum.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import type { SendingRow } from './sending-facts.ts';

export interface StoredRow extends SendingRow {
  readonly mailboxId: number;
  readonly value: string;
}

/** Followed by a user's GUID, it is the kind of that user's identities. */
export const IDENTITY_PREFIX = 'identity ';
export const logOf = (kind: string): string => `log ${kind}`;

/** The kind of the row that has the LSN of the last epoch that began with a gap. */
const GAP = 'gap';
const MEETING_CHECK = 'meeting check';
const KEY = 'mailbox = ? AND kind = ? AND id = ?';
/** Skips the mailboxes that have moved away, because the target of the move sends their submissions. */
const NEXT_DUE = `SELECT mailbox, id, due_ms FROM sending_object s WHERE due_ms IS NOT NULL AND NOT EXISTS (
    SELECT 1 FROM removed_mailbox r JOIN moving_mailbox m ON m.mailbox = r.mailbox
    WHERE r.mailbox = s.mailbox AND m.storage_group IS NOT NULL
  ) ORDER BY due_ms LIMIT +?`;
const WITH_OPEN = 'SELECT mailbox FROM sending_object WHERE due_ms IS NOT NULL ORDER BY due_ms';
const WITH_ROWS = 'SELECT id FROM mailbox m WHERE EXISTS (SELECT 1 FROM sending_object WHERE mailbox = m.id)';
const PLACES_OF_SIZE = `SELECT body, folder, flags & 8, TRUE FROM retained WHERE mailbox = ?1 AND size_bytes = ?2
  UNION SELECT m.body, f.id, m.flags & 8, FALSE FROM folder f CROSS JOIN message m ON m.folder = f.id
  WHERE f.mailbox = ?1 AND m.size_bytes = ?2`;

export interface MessagePlace {
  readonly bodyId: number;
  readonly folderId: number;
  /** It has the flag \Deleted, or had it when it was expunged. */
  readonly isFlagged: boolean;
  /** It is flagged, or a deleted item. */
  readonly isDeleted: boolean;
}

export class SendingRows {
  readonly #database: Database;
  readonly #rows: TableRows;
  readonly #nextDue: () => StatementSync;
  readonly #placesOfSize: () => StatementSync;

  constructor(database: Database) {
    this.#database = database;
    this.#rows = new TableRows(database, 'sending_object');
    this.#nextDue = database.prepareLater(NEXT_DUE);
    this.#placesOfSize = database.prepareLater(PLACES_OF_SIZE);
  }

  /** False in the replay of an old log, and while the activation of an old backup plans its first records. */
  get #exists(): boolean {
    return this.#database.has('sending_object');
  }

  row(mailboxId: number, kind: string, id: string): StoredRow | undefined {
    return this.#where(KEY, mailboxId, kind, id)[0];
  }

  /** In the order of their ids. */
  ofKind(mailboxId: number, kind: string): StoredRow[] {
    return this.#where('mailbox = ? AND kind = ?', mailboxId, kind);
  }

  lastOfKind(mailboxId: number, kind: string): StoredRow | undefined {
    const own = 'mailbox = ?1 AND kind = ?2';
    return this.#where(`${own} AND id = (SELECT max(id) FROM sending_object WHERE ${own})`, mailboxId, kind)[0];
  }

  ofMailbox(mailboxId: number): StoredRow[] {
    return this.#where('mailbox = ?', mailboxId);
  }

  /** The identities of the owner and of all delegates. */
  identities(mailboxId: number): StoredRow[] {
    return this.#where('mailbox = ? AND kind > ? AND kind < ?', mailboxId, IDENTITY_PREFIX, `${IDENTITY_PREFIX}~`);
  }

  meetingCheck(id: string): string | undefined {
    return this.row(ALL_MAILBOXES, MEETING_CHECK, id)?.value;
  }

  meetingChecks(): StoredRow[] {
    return this.ofKind(ALL_MAILBOXES, MEETING_CHECK);
  }

  /** Changes whenever records of the mailbox may have been lost. */
  lastGap(mailboxId: number): string {
    return this.row(mailboxId, GAP, '')?.value ?? '0';
  }

  /** Includes the mailboxes that have moved away, because a restore can undo a move. */
  mailboxesWithOpen(): number[] {
    return this.#mailboxIds(WITH_OPEN);
  }

  /** The submissions that are not finished. */
  open(mailboxId: number): StoredRow[] {
    return this.#where("mailbox = ? AND kind = 'submission' AND due_ms IS NOT NULL", mailboxId);
  }

  /** The open submissions of all mailboxes, the earliest first. */
  nextDue(limit: number): { mailboxId: number; id: string; dueMs: number }[] {
    const rows = this.#nextDue().all(limit) as unknown as readonly [number, string, number][];
    return rows.map(([mailboxId, id, dueMs]) => ({ mailboxId, id, dueMs }));
  }

  /** Scans the mailbox's messages and deleted items. */
  placesOfSize(mailboxId: number, sizeBytes: number): MessagePlace[] {
    const rows = this.#placesOfSize().all(mailboxId, sizeBytes) as unknown as [number, number, number, number][];
    return rows.map(([bodyId, folderId, flag, item]) => {
      return { bodyId, folderId, isFlagged: flag !== 0, isDeleted: flag !== 0 || item !== 0 };
    });
  }

  /** For apply.ts, the only writer, as are the next three. */
  set({ mailboxId, rows }: Omit<FactOf<'SendingRowsSet'>, 'type'>): void {
    for (const { kind, id, dueMs, value } of rows) {
      if (value === null) this.#rows.remove(KEY, mailboxId, kind, id);
      else this.#rows.put(mailboxId, kind, id, dueMs, value);
    }
  }

  setMeetingChecks({ checks }: FactOf<'MeetingChecksSet'>): void {
    this.set({
      mailboxId: ALL_MAILBOXES,
      rows: checks.map((check) => ({ ...check, kind: MEETING_CHECK, dueMs: null })),
    });
  }

  epochStarted({ uidJump }: FactOf<'EpochStarted'>, lsn: number): void {
    if (uidJump > 0) for (const id of this.#mailboxIds(WITH_ROWS)) this.#rows.put(id, GAP, '', null, String(lsn));
  }

  /** A delegate's identities are in the mailboxes of others. */
  userErased(guid: string): void {
    const kind = IDENTITY_PREFIX + guid;
    if (this.#exists) this.#rows.remove('mailbox IN (SELECT id FROM mailbox) AND kind IN (?, ?)', kind, logOf(kind));
  }

  #mailboxIds(sql: string): number[] {
    if (!this.#exists) return [];
    return [...new Set((this.#database.prepare(sql).all() as unknown as readonly [number][]).flat())];
  }

  #where(condition: string, ...values: Column[]): StoredRow[] {
    return this.#rows.where(condition, ...values).map(([mailboxId, kind, id, dueMs, value]) => ({
      mailboxId: Number(mailboxId),
      kind: String(kind),
      id: String(id),
      dueMs: dueMs === null ? null : Number(dueMs),
      value: String(value),
    }));
  }
}
