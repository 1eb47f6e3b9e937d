/** Applies the records of the email index: its rows, the counts of folders and the change log. */

import { present } from '../../base/assert.ts';
import { FLAG_DRAFT, FLAG_SEEN } from '../../mail/flags.ts';
import { marksOf } from '../../mail/read-marks.ts';
import type { Database } from '../database/database.ts';
import { TableRows } from '../database/table-rows.ts';
import type { FactOf } from '../facts.ts';
import type { IdentifiedMessage } from './email-facts.ts';
import { isUnread } from './email-keywords.ts';
import {
  ALL_FOLDERS,
  type EmailRows,
  type FolderCounts,
  IMPACT,
  type IndexedFolder,
  type IndexedMessage,
  type LoggedChange,
  positionOf,
  sequenceOf,
} from './email-rows.ts';
import { NO_COUNTS } from './emails.ts';
import { emailLimits } from './limits.ts';

type Indexed = FactOf<'EmailsIndexed'>;
type Tables = Readonly<Record<'messages' | 'folders' | 'changes' | 'outlines', TableRows>>;
/** Maps the folders of an email or a thread to whether it is unread there. */
type Presence = ReadonlyMap<number, boolean>;

export function emailHandlers(database: Database, rows: EmailRows) {
  const tables: Tables = {
    messages: new TableRows(database, 'email_message'),
    folders: new TableRows(database, 'email_folder'),
    changes: new TableRows(database, 'email_change'),
    outlines: new TableRows(database, 'email_outline'),
  };
  return {
    EmailsIndexed: (fact: Indexed): void => {
      // After a repair has emptied the index, the remaining records would mark incomplete folders as complete.
      if (fact.position === rows.position(fact.mailboxId)) new IndexUpdate(tables, rows, fact).apply();
    },
    OutlineSaved: ({ mailboxId, hash, entries, keptCount }: FactOf<'OutlineSaved'>, lsn: number): void => {
      tables.outlines.put(mailboxId, hash, lsn, entries);
      const newest = 'SELECT lsn FROM email_outline WHERE mailbox = ?1 ORDER BY lsn DESC LIMIT +?2';
      tables.outlines.remove(`mailbox = ?1 AND lsn NOT IN (${newest})`, mailboxId, keptCount);
    },
  };
}

/**
 * Invalidates all JMAP states after a possible loss of records. Even a client whose state is still in the change log
 * may have fetched changes that are now lost.
 */
export function endEmailStates(database: Database, { epoch, uidJump }: FactOf<'EpochStarted'>): void {
  if (uidJump > 0 && database.has('email_folder'))
    database.prepare('UPDATE email_folder SET validity = ? WHERE folder = ?').run(epoch, ALL_FOLDERS);
}

class IndexUpdate {
  readonly #tables: Tables;
  readonly #rows: EmailRows;
  readonly #fact: Indexed;
  /** The folder rows that this record changes. They are written once, at the end. */
  readonly #folders = new Map<number, IndexedFolder>();
  /** The end of the change log. Empty before the mailbox's first record. */
  #position: string;

  constructor(tables: Tables, rows: EmailRows, fact: Indexed) {
    this.#tables = tables;
    this.#rows = rows;
    this.#fact = fact;
    this.#position = fact.position;
  }

  apply(): void {
    const { mailboxId, folderId, validity, modseq, removedUids, messages, needsRescan } = this.#fact;
    const known = this.#folder(folderId);
    const hasNewId = validity !== 0 && validity !== known.validity && known.counts.totalEmails > 0;
    if (this.#position === '' || hasNewId) this.#restartLog();
    const removed = removedUids.flatMap((uid) => this.#rows.message(mailboxId, folderId, uid) ?? []);
    for (const [id, group] of Map.groupBy(removed, ({ emailId }) => emailId)) this.#changeEmail(id, group, []);
    for (const [id, group] of Map.groupBy(messages, ({ emailId }) => `M${emailId}`)) this.#changeEmail(id, [], group);
    this.#update(folderId, { validity, modseq });
    if (needsRescan) for (const folder of this.#rows.folders(mailboxId)) this.#update(folder.folderId, { modseq: 0 });
    for (const folder of this.#folders.values()) this.#writeFolder(folder);
    this.#trimLog(emailLimits.changes);
  }

  /** Invalidates all earlier states. When a folder gets a new id, all its emails change, which is too much to log. */
  #restartLog(): void {
    this.#trimLog(0);
    this.#log({ impact: IMPACT.arrival, emailId: '', threadId: '', email: [[], []], thread: [[], []] });
  }

  #trimLog(keptCount: number): void {
    const lastDropped = sequenceOf(this.#position) - keptCount;
    this.#tables.changes.remove('mailbox = ? AND sequence <= ?', this.#fact.mailboxId, lastDropped);
  }

  #changeEmail(emailId: string, removed: readonly IndexedMessage[], changed: readonly IdentifiedMessage[]): void {
    const { mailboxId, folderId } = this.#fact;
    const before = this.#rows.ofEmail(mailboxId, emailId);
    const { threadId, receivedMs } = before[0] ?? newEmail(present(changed[0], 'A new email has a message'));
    const threadBefore = this.#rows.threadFolders(mailboxId, threadId);
    const uids = new Set([...removed, ...changed].map(({ uid }) => uid));
    const kept = before.filter((row) => row.folderId !== folderId || !uids.has(row.uid));
    const shared = { isUnread: isUnread([...kept, ...changed]), hasDuplicates: kept.length + changed.length > 1 };
    const added = changed.map((message) => ({ ...message, folderId, emailId, threadId, receivedMs, ...shared }));
    const outdated = kept.filter(
      (row) => row.isUnread !== shared.isUnread || row.hasDuplicates !== shared.hasDuplicates,
    );
    for (const { uid } of removed)
      this.#tables.messages.remove('mailbox = ? AND folder = ? AND uid = ?', mailboxId, folderId, uid);
    for (const row of [...added, ...outdated]) this.#writeMessage({ ...row, ...shared });

    const after = [...kept, ...added];
    const [emailBefore, emailAfter] = [presenceOf(before), presenceOf(after)];
    // For a new email, the thread's folders are computed without a second query. Index builds add only new emails.
    const threadAfter =
      before.length === 0
        ? withEmail(threadBefore, folderId, shared.isUnread)
        : this.#rows.threadFolders(mailboxId, threadId);
    this.#count('totalEmails', 'unreadEmails', emailBefore, emailAfter);
    this.#count('totalThreads', 'unreadThreads', threadBefore, threadAfter);
    this.#log({
      impact: impactOf(folderId, before, after),
      emailId,
      threadId,
      email: [[...emailBefore.keys()], [...emailAfter.keys()]],
      thread: [[...threadBefore.keys()], [...threadAfter.keys()]],
    });
  }

  #count(total: keyof FolderCounts, unread: keyof FolderCounts, before: Presence, after: Presence): void {
    for (const folderId of new Set([ALL_FOLDERS, ...before.keys(), ...after.keys()])) {
      const [was, is] = [isUnreadIn(before, folderId), isUnreadIn(after, folderId)];
      if (was === is) continue;
      const counts = { ...this.#folder(folderId).counts };
      counts[total] += Number(is !== undefined) - Number(was !== undefined);
      counts[unread] += Number(is === true) - Number(was === true);
      this.#update(folderId, { counts });
    }
  }

  #log({ impact, emailId, threadId, email, thread }: Omit<LoggedChange, 'position' | 'folderId'>): void {
    const { mailboxId, folderId, nonce } = this.#fact;
    const sequence = sequenceOf(this.#position) + 1;
    const transitions = JSON.stringify([email, thread]);
    this.#tables.changes.put(mailboxId, sequence, nonce, folderId, impact, emailId, threadId, transitions);
    this.#position = positionOf(sequence, nonce);
    for (const id of [ALL_FOLDERS, folderId])
      this.#update(id, { positions: [...this.#folder(id).positions].fill(this.#position, 0, impact + 1) });
  }

  #folder(folderId: number): IndexedFolder {
    const known = this.#folders.get(folderId) ?? this.#rows.folder(this.#fact.mailboxId, folderId);
    if (known !== undefined) return known;
    const positions = Object.values(IMPACT).map(() => this.#position);
    return { folderId, validity: 0, modseq: 0, counts: NO_COUNTS, positions };
  }

  #update(folderId: number, change: Partial<IndexedFolder>): void {
    this.#folders.set(folderId, { ...this.#folder(folderId), ...change });
  }

  #writeMessage(row: IndexedMessage): void {
    const key = [this.#fact.mailboxId, row.folderId, row.uid];
    const fixed = [row.bodyId, row.emailId, row.threadId, row.receivedMs, row.sizeBytes];
    const flags = [row.flags, row.keywords.join(' ') || null, Number(row.isUnread), Number(row.hasDuplicates)];
    this.#tables.messages.put(...key, ...fixed, ...flags);
  }

  #writeFolder({ folderId, validity, modseq, counts, positions }: IndexedFolder): void {
    const { mailboxId } = this.#fact;
    const numbers = [counts.totalEmails, counts.unreadEmails, counts.totalThreads, counts.unreadThreads];
    const isGone = folderId !== ALL_FOLDERS && validity === 0 && counts.totalEmails === 0;
    if (isGone) this.#tables.folders.remove('mailbox = ? AND folder = ?', mailboxId, folderId);
    else this.#tables.folders.put(mailboxId, folderId, validity, modseq, ...numbers, positions.join(' '));
  }
}

function newEmail({ threadId, internalDateMs }: IdentifiedMessage): Pick<IndexedMessage, 'threadId' | 'receivedMs'> {
  return { threadId: `T${threadId}`, receivedMs: internalDateMs };
}

/** In the order of `threadFolders`, because the change log stores it. */
function withEmail(thread: Presence, folderId: number, isUnreadEmail: boolean): Presence {
  const folders = new Map(thread).set(folderId, isUnreadEmail || thread.get(folderId) === true);
  return folders.size === 1 ? folders : new Map([...folders].sort(([one], [other]) => other - one));
}

function presenceOf(messages: readonly IndexedMessage[]): Presence {
  const unread = isUnread(messages);
  return new Map(messages.map(({ folderId }) => [folderId, unread]));
}

/** Undefined if the email or thread is not in that folder. */
function isUnreadIn(presence: Presence, folderId: number): boolean | undefined {
  if (folderId !== ALL_FOLDERS) return presence.get(folderId);
  return presence.size === 0 ? undefined : [...presence.values()].includes(true);
}

/** The impact is judged within this folder alone, because a user may see none of the email's other folders. */
function impactOf(folderId: number, before: readonly IndexedMessage[], after: readonly IndexedMessage[]): number {
  if (before.length === 0) return IMPACT.arrival;
  const isHere = (row: IndexedMessage): boolean => row.folderId === folderId;
  if (before.some(isHere) !== after.some(isHere)) return IMPACT.membership;
  return readStateOf(before.filter(isHere)) === readStateOf(after.filter(isHere)) ? IMPACT.keywords : IMPACT.counts;
}

/** It changes whenever the email becomes read or unread for some user. */
function readStateOf(messages: readonly IndexedMessage[]): string {
  if (messages.every((row) => marksOf(row) === undefined)) return String(isUnread(messages));
  return messages.map((row) => `${row.flags & (FLAG_SEEN | FLAG_DRAFT)} ${marksOf(row)}`).join();
}
