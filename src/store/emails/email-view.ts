/** Implements `Emails` on a mailbox's index. Each read leaves out the unreadable folders. */

import { runInTurns, type Steps } from '../../base/async/turns.ts';
import { seenBy } from '../../mail/read-marks.ts';
import { ChangeLog, type Scope, shortHash } from './change-log.ts';
import type { EmailIndex } from './email-index.ts';
import { isUnread, keywordsOf } from './email-keywords.ts';
import { ALL_FOLDERS, type EmailRows, type FolderCounts, type IndexedMessage, type Subset } from './email-rows.ts';
import {
  type Changes,
  type Coverage,
  type Email,
  type Emails,
  type Extent,
  type FolderGaps,
  type MailboxChanges,
  NO_COUNTS,
  type OutlineEntry,
  type StateType,
} from './emails.ts';
import { emailLimits } from './limits.ts';
import { MailboxStates } from './mailbox-changes.ts';
import type { UnreadByFolder } from './reader-counts.ts';

export class EmailView implements Emails {
  readonly mailboxId: number;
  readonly #index: EmailIndex;
  readonly #rows: EmailRows;
  readonly #currentScope: () => Scope;
  #scope: Scope;
  #log: ChangeLog;
  #refreshedLsn = -1;
  #extent: Extent;
  /** The gaps that the index had in the readable folders at the last refresh. */
  #coverage: Coverage = new Map();
  /** The messages that `extend` has added. */
  #extendedCount = 0;
  /** The user's own counts, from their first use until the next refresh. */
  #unread: UnreadByFolder | undefined;

  /** `currentScope` is called again at each `refresh`. */
  constructor(index: EmailIndex, currentScope: () => Scope, extent: Extent = 'all') {
    this.#extent = extent;
    this.#index = index;
    this.#rows = index.queries.emails;
    this.#currentScope = currentScope;
    this.#scope = currentScope();
    this.#log = new ChangeLog(this.#rows, this.#scope);
    this.mailboxId = this.#scope.mailboxId;
    // The counts of a partial index do not tell the users apart.
    if (this.#scope.reader !== undefined) this.#extent = 'all';
  }

  get log(): ChangeLog {
    return this.#log;
  }

  async refresh(): Promise<void> {
    const { appliedLsn } = this.#index.queries.tally;
    if (appliedLsn === this.#refreshedLsn) return;
    const coverage = await this.#index.catchUp(this.mailboxId, this.#scope.pacer, this.#scope.folderIds, this.#extent);
    this.#refreshedLsn = appliedLsn;
    this.#unread = undefined;
    this.#scope = this.#currentScope();
    this.#log = new ChangeLog(this.#rows, this.#scope);
    this.#coverage = new Map(coverage.entries().filter(([folderId]) => this.#log.isReadable(folderId)));
    // A method that has seen the whole mailbox must go on seeing it.
    if (coverage.size === 0) this.#extent = 'all';
  }

  /** The index has every message of the folder that is newer than this time. -Infinity if the folder is complete. */
  horizonMs(folderId = ALL_FOLDERS): number {
    return this.#gapsIn(folderId).reduce((latest, { newestMs }) => Math.max(latest, newestMs), -Infinity);
  }

  isComplete(folderId = ALL_FOLDERS): boolean {
    return this.#gapsIn(folderId).length === 0;
  }

  /**
   * If the folder lacks many messages, the whole mailbox is indexed: threads are decided best when all mail is known.
   */
  async complete(folderId = ALL_FOLDERS): Promise<void> {
    while (!this.isComplete(folderId)) {
      const missingCount = this.#coverage.get(folderId)?.missingCount;
      await this.extend(folderId, missingCount ?? Infinity);
    }
  }

  /** Indexes the next older messages of the folder, more with each call, and the whole mailbox in the end. */
  async extend(folderId = ALL_FOLDERS, count = this.#extendedCount + this.#index.recentEmails): Promise<void> {
    const { folderIds, pacer } = this.#scope;
    this.#extendedCount += count;
    if (this.#extendedCount > emailLimits.extensionFactor * this.#index.recentEmails) this.#extent = 'all';
    else
      await this.#index.extend(
        this.mailboxId,
        pacer,
        count,
        folderId === ALL_FOLDERS ? folderIds : new Set([folderId]),
      );
    this.#refreshedLsn = -1;
    await this.refresh();
  }

  async find(id: string): Promise<Email | undefined> {
    const email = this.email(id);
    if (email !== undefined || this.isComplete()) return email;
    await this.complete();
    return this.email(id);
  }

  async include(emails: readonly Pick<Email, 'id' | 'sizeBytes'>[]): Promise<void> {
    if (this.isComplete()) return;
    const wanted = emails.map(({ id, sizeBytes }) => ({ emailId: id, sizeBytes }));
    await this.#index.include(this.mailboxId, this.#scope.pacer, wanted);
    await this.refresh();
  }

  #gapsIn(folderId: number) {
    return folderId === ALL_FOLDERS ? [...this.#coverage.values()] : [this.#coverage.get(folderId) ?? []].flat();
  }

  state(type: StateType): string {
    return this.#log.state(type);
  }

  email(id: string): Email | undefined {
    const rows = this.messagesOf(id);
    const messages = rows.flatMap(({ folderId, uid, bodyId }) => {
      const message = this.#index.queries.message(folderId, uid);
      return message?.bodyId === bodyId ? { ...seenBy(message, this.#scope.reader), folderId } : [];
    });
    if (rows[0] === undefined || messages[0] === undefined) return undefined;
    const [{ threadId, receivedMs }, { bodyId, sizeBytes }] = [rows[0], messages[0]];
    const folderIds = [...new Set(messages.map(({ folderId }) => folderId))];
    const keywords = keywordsOf(messages);
    return { id, threadId, receivedMs: wholeSecondMs(receivedMs), sizeBytes, bodyId, folderIds, keywords, messages };
  }

  async thread(id: string): Promise<readonly string[]> {
    const members = await runInTurns(this.threadMembers(id), this.#scope.pacer.step);
    return members.flatMap(([first]) => first?.emailId ?? []);
  }

  async ids(key: 'emailId' | 'threadId', limit: number): Promise<readonly string[]> {
    const ids = new Set<string>();
    for (const [first] of this.byDate(false)) {
      if (first !== undefined && ids.add(first[key]).size >= limit) break;
      await this.#scope.pacer.step();
    }
    return [...ids];
  }

  async counts(folderId: number): Promise<FolderCounts> {
    const [gaps, counts] = [this.#coverage.get(folderId), this.storedCounts(folderId)];
    if (gaps !== undefined) return countsWithGaps(counts ?? NO_COUNTS, gaps);
    const { folderIds, reader } = this.#scope;
    if (counts !== undefined && reader !== undefined) {
      this.#unread ??= await this.#index.readerCounts.of(this.#log, this.#scope, reader);
      return { ...counts, ...this.#unread(folderId) };
    }
    if (counts === undefined || folderIds === undefined) return counts ?? NO_COUNTS;
    // An email that was read only in an unreadable folder is unread for this user.
    const [emailIds, threadIds] = [new Set<string>(), new Set<string>()];
    for (const { emailId, threadId } of this.#rows.readElsewhere(this.mailboxId, folderId)) {
      await this.#scope.pacer.step();
      if (!isUnread(this.messagesOf(emailId))) continue;
      emailIds.add(emailId);
      if (this.#rows.threadFolders(this.mailboxId, threadId).get(folderId) === false) threadIds.add(threadId);
    }
    const { unreadEmails, unreadThreads } = counts;
    return { ...counts, unreadEmails: unreadEmails + emailIds.size, unreadThreads: unreadThreads + threadIds.size };
  }

  changes(type: 'Email' | 'Thread', sinceState: string, maxChanges: number): Promise<Changes | undefined> {
    return this.#log.changes(type, sinceState, maxChanges);
  }

  /** With gaps, the state ends in another tag, so its changes list every Mailbox, as after a change of rights. */
  async mailboxState(outline: readonly OutlineEntry[] | string): Promise<string> {
    const counts = [...this.#coverage].map(([id, gaps]) => `${id} ${gaps.totalEmails} ${gaps.unreadEmails}`).sort();
    const state = await new MailboxStates(this.#index, this.#log, this.#scope).state(outline);
    return counts.length === 0 ? state : `${state}p${shortHash(counts.join())}`;
  }

  async mailboxChanges(
    outline: readonly OutlineEntry[],
    sinceState: string,
    maxChanges: number,
  ): Promise<MailboxChanges | undefined> {
    const states = new MailboxStates(this.#index, this.#log, this.#scope);
    return await states.changes(await states.state(outline), sinceState, maxChanges);
  }

  /**
   * `totalEmails` and `totalThreads` are the same for every user. ALL_FOLDERS has counts only for a user who may read
   * everything.
   */
  storedCounts(folderId: number): FolderCounts | undefined {
    return this.#log.isReadable(folderId) ? this.#rows.folder(this.mailboxId, folderId)?.counts : undefined;
  }

  message(folderId: number, uid: number): IndexedMessage | undefined {
    const row = this.#log.isReadable(folderId) ? this.#rows.message(this.mailboxId, folderId, uid) : undefined;
    return row && seenBy(row, this.#scope.reader);
  }

  messagesOf(emailId: string): IndexedMessage[] {
    const rows = this.#rows.ofEmail(this.mailboxId, emailId).filter(({ folderId }) => this.#log.isReadable(folderId));
    return rows.map((row) => seenBy(row, this.#scope.reader));
  }

  /** The readable messages of each email in a thread, oldest first. */
  *threadMembers(threadId: string): Steps<IndexedMessage[][]> {
    const messages: IndexedMessage[] = [];
    for (const row of this.#rows.ofThread(this.mailboxId, threadId)) {
      if (this.#log.isReadable(row.folderId)) messages.push(seenBy(row, this.#scope.reader));
      if (this.#scope.pacer.isOver()) yield;
    }
    return [...Map.groupBy(messages.sort(compareDates), ({ emailId }) => emailId).values()];
  }

  /**
   * The readable messages of each email, in the order of `compareDates`. An empty list stands for an unreadable email,
   * and only lets the caller yield.
   */
  *byDate(isAscending: boolean, folderId = ALL_FOLDERS, subset?: Subset): Generator<IndexedMessage[]> {
    let lastId = '';
    // The index of unseen messages lacks those that only other users have read.
    const indexed = subset === 'unseen' && this.#scope.reader !== undefined ? undefined : subset;
    for (const row of this.#rows.byDate(this.mailboxId, folderId, isAscending, indexed)) {
      if (row.emailId === lastId) continue;
      lastId = row.emailId;
      if (row.hasDuplicates) yield this.messagesOf(row.emailId);
      else yield this.#log.isReadable(row.folderId) ? [seenBy(row, this.#scope.reader)] : [];
    }
  }
}

/** A message that is not indexed yet belongs to no thread, and counts as one of its own. */
function countsWithGaps(indexed: FolderCounts, { totalEmails, unreadEmails }: FolderGaps): FolderCounts {
  const totalThreads = indexed.totalThreads + Math.max(0, totalEmails - indexed.totalEmails);
  const unreadThreads = indexed.unreadThreads + Math.max(0, unreadEmails - indexed.unreadEmails);
  return { totalEmails, unreadEmails, totalThreads, unreadThreads: Math.min(unreadThreads, totalThreads) };
}

/** Clients see whole seconds, as in IMAP. The index has milliseconds, which order the emails within a second. */
export function wholeSecondMs(timeMs: number): number {
  return Math.floor(timeMs / 1_000) * 1_000;
}

export function compareDates(one: IndexedMessage, other: IndexedMessage): number {
  return one.receivedMs - other.receivedMs || Number(one.emailId > other.emailId) - Number(one.emailId < other.emailId);
}
