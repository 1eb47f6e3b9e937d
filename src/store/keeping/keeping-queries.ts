/**
 * What is asked of deleted items, limits, rights and annotations, as kept, checked
 * statements: as queries.ts for the rest.
 */
import type { StatementSync } from 'node:sqlite';
import { MAX_UID } from '../../mail/limits.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import type { Database } from '../database/database.ts';
import { type Dates, type Period, parsePeriods } from '../database/passed-time.ts';
import { type CheckedRows, type Row, wholeRow } from '../database/row-sum.ts';
import { PERIODS_ROW } from '../database/schema.ts';
import { DELETED_ITEM_RETENTION_MS } from '../limits.ts';
import type {
  Annotation,
  AnnotationPlace,
  DeletedItem,
  FolderRights,
  MailboxLimits,
  MailboxQuota,
} from '../mailbox-keeping.ts';

const DELETED_ITEM = wholeRow('retained');

export interface StoredItem extends DeletedItem {
  readonly flags: number;
  readonly keywords: readonly string[];
}

export class KeepingQueries {
  readonly #rows: CheckedRows;
  readonly #usage: StatementSync;
  readonly #limits: StatementSync;
  readonly #deletedItems: StatementSync;
  readonly #deletedItem: StatementSync;
  readonly #expired: StatementSync;
  readonly #itemsOf: StatementSync;
  readonly #itemCounts: StatementSync;
  readonly #periods: StatementSync;
  readonly #annotations: StatementSync;
  readonly #annotationOwners: StatementSync;
  readonly #rights: StatementSync;
  readonly #shared: StatementSync;
  readonly #sharedBetween: StatementSync;

  constructor(database: Database) {
    const prepare = (sql: string) => database.prepare(sql);
    this.#rows = database.rows;
    this.#usage = prepare(`SELECT ${wholeRow('mailbox_usage')} FROM mailbox_usage WHERE mailbox = ?`);
    this.#limits = prepare(`SELECT ${wholeRow('mailbox_limit')} FROM mailbox_limit WHERE mailbox = ?`);
    this.#deletedItems = prepare(
      `SELECT ${DELETED_ITEM} FROM retained WHERE mailbox = ? ORDER BY removed_ms DESC, folder DESC, uid DESC LIMIT +?`,
    );
    this.#deletedItem = prepare(`SELECT ${DELETED_ITEM} FROM retained WHERE folder = ? AND uid = ? AND mailbox = ?`);
    this.#rights = prepare(`SELECT ${wholeRow('folder_right')} FROM folder_right WHERE folder = ? ORDER BY grantee`);
    this.#shared = prepare(
      `SELECT DISTINCT r.folder FROM folder_right r JOIN folder f ON f.id = r.folder
        WHERE r.grantee IN (0, ?1) AND f.mailbox <> ?1 AND instr(r.rights, 'l') > 0 ORDER BY f.mailbox, f.name`,
    );
    this.#sharedBetween = prepare(
      `SELECT count(DISTINCT r.folder) FROM folder_right r JOIN folder f ON f.id = r.folder
        WHERE r.grantee <> 0 AND (r.grantee = ?1 OR f.mailbox = ?1)`,
    );
    this.#itemsOf = prepare(
      `SELECT ${DELETED_ITEM} FROM retained WHERE folder = ? AND uid BETWEEN ? AND ? ORDER BY uid`,
    );
    this.#itemCounts = prepare(
      'SELECT folder, max(folder_name), count(*) FROM retained WHERE mailbox = ? GROUP BY folder ORDER BY folder',
    );
    this.#annotationOwners = prepare(
      'SELECT DISTINCT owner FROM annotation WHERE mailbox = ? AND folder = ? ORDER BY owner',
    );
    this.#annotations = prepare(
      `SELECT ${wholeRow('annotation')} FROM annotation WHERE mailbox = ? AND folder = ? AND owner = ? ORDER BY name`,
    );
    const dated = `SELECT ${DELETED_ITEM} FROM retained WHERE mailbox = ?1 AND removed_ms`;
    this.#expired = prepare(`${dated} < ?2 UNION ALL ${dated} > ?3 LIMIT +?4`);
    this.#periods = prepare(`SELECT ${wholeRow('meta')} FROM meta WHERE name = '${PERIODS_ROW}'`);
  }

  quota(mailboxId: number): MailboxQuota | undefined {
    const row = this.#rows.get('mailbox_usage', this.#usage, mailboxId);
    if (row === undefined) return undefined;
    const own = this.limits(mailboxId);
    const general = this.limits(0);
    return {
      retentionMs: own.retentionMs ?? general.retentionMs ?? DELETED_ITEM_RETENTION_MS,
      warningBytes: own.warningBytes ?? general.warningBytes ?? UNLIMITED,
      storageBytes: own.storageBytes ?? general.storageBytes ?? UNLIMITED,
      messages: own.messages ?? general.messages ?? UNLIMITED,
      usedBytes: Number(row[1]),
      usedMessages: Number(row[2]),
    };
  }

  /** As set; nothing set is null everywhere. */
  limits(mailboxId: number): MailboxLimits {
    const row = (this.#rows.get('mailbox_limit', this.#limits, mailboxId) ?? []) as readonly (number | null)[];
    const [, retentionMs = null, warningBytes = null, storageBytes = null, messages = null] = row;
    return { retentionMs, warningBytes, storageBytes, messages };
  }

  deletedItems(mailboxId: number, limit: number): DeletedItem[] {
    return this.#rows.all('retained', this.#deletedItems, mailboxId, limit).map(deletedItemOf);
  }

  deletedItem(mailboxId: number, folderId: number, uid: number): DeletedItem | undefined {
    const row = this.#rows.get('retained', this.#deletedItem, folderId, uid, mailboxId);
    return row === undefined ? undefined : deletedItemOf(row);
  }

  rights(folderId: number): FolderRights[] {
    const rows = this.#rows.all('folder_right', this.#rights, folderId);
    return rows.map(([, granteeId, rights]) => ({ granteeId: Number(granteeId), rights: String(rights) }));
  }

  /** In which this mailbox has rights of another one's, or another one has some of this one's. */
  foldersSharedBetween(mailboxId: number): number {
    return (this.#sharedBetween.get(mailboxId) as unknown as readonly [number])[0];
  }

  /** Deleted items that were in this folder, by UID. */
  itemsOf(folderId: number, first = 1, last = MAX_UID): StoredItem[] {
    return this.#rows.all('retained', this.#itemsOf, folderId, first, last).map((row) => {
      const keywords = row[6] === null ? [] : String(row[6]).split(' ');
      return { ...deletedItemOf(row), flags: Number(row[5]), keywords };
    });
  }

  /** By folder, also of those that are gone. */
  itemCounts(mailboxId: number): ReadonlyMap<number, { readonly folderName: string; readonly count: number }> {
    const rows = this.#itemCounts.all(mailboxId) as unknown as readonly (readonly [number, string, number])[];
    return new Map(rows.map(([folderId, folderName, count]) => [folderId, { folderName, count }]));
  }

  /** Ids of folders of others that it, or anyone, may list. */
  foldersSharedWith(mailboxId: number): number[] {
    return (this.#shared.all(mailboxId) as unknown as readonly (readonly [number])[]).map(([id]) => id);
  }

  annotationOwners(mailboxId: number, folderId: number): number[] {
    const rows = this.#annotationOwners.all(mailboxId, folderId) as unknown as readonly (readonly [number])[];
    return rows.map(([owner]) => owner);
  }

  annotations({ mailboxId, folderId, owner }: AnnotationPlace): Annotation[] {
    const rows = this.#rows.all('annotation', this.#annotations, mailboxId, folderId, owner);
    return rows.map((row) => ({ name: String(row[3]), value: Buffer.from(row[4] as Uint8Array) }));
  }

  /** Those whose date is none of `recent`. */
  expiredItems(mailboxId: number, recent: Dates | null, limit: number): DeletedItem[] {
    const { fromMs, toMs } = recent ?? { fromMs: Number.MAX_SAFE_INTEGER, toMs: Number.MAX_SAFE_INTEGER };
    return this.#rows.all('retained', this.#expired, mailboxId, fromMs, toMs, limit).map(deletedItemOf);
  }

  /** Of the time that was counted; none when it never was. */
  periods(): readonly Period[] {
    const row = this.#rows.get('meta', this.#periods);
    return row === undefined ? [] : parsePeriods(String(row[1]));
  }
}

function deletedItemOf(row: Row): DeletedItem {
  return {
    folderId: Number(row[0]),
    uid: Number(row[1]),
    folderName: String(row[3]),
    bodyId: Number(row[4]),
    internalDateMs: Number(row[7]),
    sizeBytes: Number(row[8]),
    removedMs: Number(row[9]),
  };
}
