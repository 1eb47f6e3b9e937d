/**
 * The store's part of Search-Mailbox. A deleted item keeps its folder id and UID, so one cursor covers messages and
 * deleted items, and a message that is deleted during a search is seen exactly once.
 */

import type { Steps } from '../../base/async/turns.ts';
import { PENDING_FOLDER } from '../../mail/collection-names.ts';
import { isInDomains } from '../../mail/domains.ts';
import { MAX_UID } from '../../mail/limits.ts';
import type { ChangePort } from '../change-port.ts';
import { isSchedulingMail, isTnefMail, type ReceivedMessage } from '../collections/pending-messages.ts';
import type { Database } from '../database/database.ts';
import { wholeRow } from '../database/row-sum.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { FolderMatches, SearchScope, TextQuery } from '../index/content-index.ts';
import { DISCOVERY_INDEX_ROWS } from '../limits.ts';
import type { Folder, Mailbox } from '../mail-types.ts';
import { ALL_MAILBOXES, type DeletedItem } from '../mailbox-state.ts';
import { deletedItemOf } from '../mailbox-state-queries.ts';
import { planRemoval } from '../messages/plan-messages.ts';
import type { StoredMessages } from '../messages/stored-messages.ts';
import { isRemoved, mailboxOf } from '../recipients/mailbox-rows.ts';
import type { DeletedObjects } from '../retention/deleted-objects.ts';
import type { Submissions } from '../submissions/submissions.ts';
import { planPurgeOf } from './plan-purge.ts';
import type { Purge } from './purge-rows.ts';

export interface SearchedMailbox extends Mailbox {
  readonly isRemoved: boolean;
  /** The storage group to which the mailbox has moved, or from which it has not yet fully arrived. */
  readonly elsewhere: string | undefined;
}

export interface Item extends Omit<DeletedItem, 'removedMs' | 'isHidden'> {
  readonly isDeleted: boolean;
}

const MAILBOXES = `SELECT ${wholeRow('mailbox')} FROM mailbox WHERE id > ? ORDER BY id LIMIT +?`;
/** The plus sign keeps SQLite on the primary key. */
const DELETED_ITEMS = `SELECT ${wholeRow('retained')} FROM retained
  WHERE +mailbox = ? AND folder = ? AND uid > ? ORDER BY uid LIMIT +?`;
/** Reading the rows of 10,000 folders would take too long for one turn. A pending message is also in a mail folder. */
const FOLDERS_IN_USE = `SELECT json_group_array(id) FROM folder
  WHERE mailbox = ? AND message_count > 0 AND name <> '${PENDING_FOLDER}'`;
const FOLDERS_OF_DELETED = `SELECT max(removed_ms), folder FROM (SELECT removed_ms, folder FROM retained
  WHERE mailbox = ? AND (removed_ms, folder) > (?, ?) ORDER BY removed_ms, folder LIMIT ${DISCOVERY_INDEX_ROWS})
  GROUP BY folder ORDER BY 1, 2`;

export class Discovery {
  /** Takes the event of a purged invitation out of the calendar. Set by the copy's calendar service. */
  withdrawInvitation: ((mail: ReceivedMessage) => Promise<void>) | undefined;
  readonly stored: StoredMessages;
  readonly searchTexts: (scope: SearchScope, requests: readonly TextQuery[]) => Promise<FolderMatches | undefined>;
  readonly objects: Pick<DeletedObjects, 'kindOf' | 'pathOf'>;
  readonly #port: ChangePort;
  readonly #submissions: Omit<Submissions, 'note'>;
  readonly #rows: Database['rows'];
  readonly #sql: Readonly<Record<'mailboxes' | 'items' | 'inUse' | 'folders', ReturnType<Database['prepareLater']>>>;

  constructor(
    port: ChangePort,
    database: Database,
    store: Pick<Discovery, 'stored' | 'searchTexts'> & { readonly submissions: Omit<Submissions, 'note'> },
    objects: Discovery['objects'],
  ) {
    this.objects = objects;
    this.stored = store.stored;
    this.searchTexts = (scope, queries) => store.searchTexts(scope, queries);
    this.#port = port;
    this.#submissions = store.submissions;
    this.#rows = database.rows;
    this.#sql = {
      mailboxes: database.prepareLater(MAILBOXES),
      items: database.prepareLater(DELETED_ITEMS),
      inUse: database.prepareLater(FOLDERS_IN_USE),
      folders: database.prepareLater(FOLDERS_OF_DELETED),
    };
  }

  /** Call this after every wait, because the database may have been closed. Problem('NotActive') */
  mustBeActive(): Promise<void> {
    return this.#port.change(() => undefined);
  }

  /** Includes groups, and mailboxes that were removed or have moved. */
  mailboxes(afterId: number, limit: number): readonly SearchedMailbox[] {
    const rows = this.#rows.all('mailbox', this.#sql.mailboxes(), afterId, limit);
    return rows.map((row) => this.#located(mailboxOf(row), isRemoved(row)));
  }

  /** Undefined also for an erased mailbox whose rows are still being deleted. */
  mailbox(guid: string): SearchedMailbox | undefined {
    const { queries } = this.#port.state();
    const found = queries.mailboxByGuid(guid);
    if (found === undefined || (found.isRemoved && queries.former.isErased(found.mailbox.id))) return undefined;
    return this.#located(found.mailbox, found.isRemoved);
  }

  /**
   * Whether an administrator who is bound to `domains` may search it. A removed mailbox may belong to the domain's
   * previous owner, and the deleted items of a former spam quarantine are the mail of all customers.
   */
  isVisible(mailbox: SearchedMailbox, domains: readonly string[] | undefined): boolean {
    if (domains === undefined) return true;
    if (!isInDomains(domains, mailbox.address) || (mailbox.isRemoved && mailbox.elsewhere === undefined)) return false;
    return this.#port.state().queries.settings.of(mailbox.id).quarantineAgeLimitMs === undefined;
  }

  folder(mailboxId: number, folderId: number): Folder | undefined {
    const folder = this.#port.state().queries.folderById(folderId);
    return folder?.mailboxId === mailboxId ? folder : undefined;
  }

  /** The folders with messages or deleted items, including folders that no longer exist. */
  *folderIds(mailboxId: number): Steps<number[]> {
    const ids = new Set<number>(JSON.parse(String(this.#sql.inUse().get(mailboxId)?.[0])));
    for (let after: readonly number[] | undefined = [Number.MIN_SAFE_INTEGER, 0]; after !== undefined;) {
      const rows = this.#sql.folders().all(mailboxId, ...after) as unknown as readonly (readonly [number, number])[];
      for (const [, folderId] of rows) ids.add(folderId);
      after = rows.at(-1);
      yield;
    }
    return [...ids];
  }

  /** Ordered by UID. */
  items(mailboxId: number, folderId: number, afterUid: number, limit: number): readonly Item[] {
    const deleted = this.#rows.all('retained', this.#sql.items(), mailboxId, folderId, afterUid, limit);
    const items: Item[] = deleted.map((row) => ({ ...deletedItemOf(row), isDeleted: true }));
    const folder = this.folder(mailboxId, folderId);
    if (folder === undefined) return items;
    for (const row of this.#port.state().queries.messages(folderId, afterUid + 1, MAX_UID, limit))
      items.push({ ...row, folderId, folderName: folder.name, isDeleted: false });
    return items.sort((one, other) => one.uid - other.uid).slice(0, limit);
  }

  /** Stores the criteria, for one mailbox or for all. A mailbox that has moved gets them in its new storage group. */
  beginPurge(guid: string | undefined, { criteria, domains }: Omit<Purge, 'purgedMs'>): Promise<void> {
    return this.#port.change(({ queries, wallMs }) => {
      const mailbox = guid === undefined ? undefined : this.mailbox(guid);
      if (guid !== undefined && (mailbox?.isRemoved !== false || !this.isVisible(mailbox, domains))) return;
      const purge = { purgedMs: Math.floor(wallMs), criteria, domains: mailbox ? undefined : domains?.toSorted() };
      for (const fact of queries.purges.plan(mailbox?.id ?? ALL_MAILBOXES, [purge])) this.#port.record([fact]);
    });
  }

  purgesOf(mailbox: Mailbox): Purge[] {
    return this.#port.state().queries.purges.covering(mailbox);
  }

  /**
   * Makes deleted items of the messages with these ascending UIDs, unless the mailbox would not keep them. `deleted`
   * counts those that are deleted items afterwards, so a request that is repeated after a failover has the same result.
   */
  async remove(mailboxId: number, folderId: number, uids: readonly number[]) {
    const { invitations, ...result } = await this.#port.change((state) => {
      const isInUse = state.queries.mailboxById(mailboxId) !== undefined;
      const folder = isInUse ? this.folder(mailboxId, folderId) : undefined;
      const present = uids.filter((uid) => state.queries.message(folderId, uid) !== undefined);
      const removal = folder && present.length > 0 ? [planRemoval(state, folder, runsOf(present))] : [];
      const hasNoRetention = removal[0]?.type === 'MessagesExpunged';
      const facts = isInUse ? planPurgeOf(state, { mailboxId, folderId, uids }, this.#submissions) : [];
      if (facts.length > 0 && !hasNoRetention) this.#port.record(facts);
      const items = uids.flatMap((uid) => state.mailboxState.deletedItem(mailboxId, folderId, uid) ?? []);
      return { deleted: items.length, hasNoRetention, invitations: isInUse ? this.#invitations(mailboxId, items) : [] };
    });
    for (const invitation of invitations) await this.withdrawInvitation?.(invitation);
    return result;
  }

  #invitations(mailboxId: number, items: readonly DeletedItem[]): ReceivedMessage[] {
    return items.flatMap(({ bodyId, internalDateMs }) => {
      const contents = this.stored.contents(bodyId);
      const { sender, trace } = contents.source;
      const structure = Buffer.from(contents.keptStructure().bytes);
      const isInvitation = trace !== null && (isSchedulingMail(structure, trace) || isTnefMail(structure, trace));
      return isInvitation ? { mailboxId, bodyId, internalDateMs, sender, trace } : [];
    });
  }

  #located(mailbox: Mailbox, wasRemoved: boolean): SearchedMailbox {
    const elsewhere = wasRemoved ? this.#port.state().queries.recipients.moveOf(mailbox.id).storageGroup : undefined;
    return { ...mailbox, isRemoved: wasRemoved, elsewhere };
  }
}
