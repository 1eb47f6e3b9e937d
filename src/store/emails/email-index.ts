/**
 * Keeps the email index of a storage group up to date. A JMAP reader compares the messages with the index and records
 * the differences, and a background build does the same for large amounts. Other changes merely note their UID range.
 * The reasons are in docs/internals/design/jmap.md.
 */

import type { Pacer } from '../../base/async/turns.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { addListener } from '../../base/listener-sets.ts';
import { isProblem } from '../../base/problem.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import type { Fact } from '../facts.ts';
import type { FolderEvent } from '../mail-types.ts';
import type { Queries } from '../queries.ts';
import { BackgroundBuilds } from './background-builds.ts';
import { Backlog } from './backlog.ts';
import type { Coverage, Extent } from './emails.ts';
import { type IndexParts, IndexPass } from './index-pass.ts';
import { emailLimits } from './limits.ts';
import { ReaderCounts } from './reader-counts.ts';
import { RecentPass, type Wanted } from './recent-pass.ts';
import { Threads } from './threads.ts';

type EmailIndexOptions = Pick<IndexParts, 'port' | 'queries' | 'clock' | 'random' | 'store'> & {
  readonly recentEmails?: number | undefined;
};

const COMPLETE: Coverage = new Map();

export class EmailIndex {
  readonly queries: Pick<Queries, 'emails' | 'message' | 'folders' | 'tally'>;
  readonly threads: Threads;
  readonly readerCounts: ReaderCounts;
  readonly builds: BackgroundBuilds;
  readonly recentEmails: number;
  readonly #parts: IndexParts;
  readonly #buildListeners = new Map<number, Set<() => void>>();
  readonly #byFolder = new Map<number, Backlog>();
  readonly #byMailbox = new BoundedMap<number, Backlog>(emailLimits.trackedFolders, {
    weightOf: ({ folderIds }) => emailLimits.mailboxWeight + folderIds.size,
    onEvict: (mailboxId, backlog) => this.#forget(mailboxId, backlog),
  });

  constructor(options: EmailIndexOptions) {
    this.queries = options.queries;
    this.threads = new Threads(options.port, options.queries.threads, options.store);
    this.readerCounts = new ReaderCounts(options.queries.emails);
    this.recentEmails = options.recentEmails ?? emailLimits.recentEmails;
    const { threads, recentEmails } = this;
    this.#parts = { ...options, threads, recentEmails, backlogOf: (mailboxId) => this.#backlogOf(mailboxId) };
    this.builds = new BackgroundBuilds(this.#parts, (mailboxId) => {
      for (const listener of this.#buildListeners.get(mailboxId) ?? []) listener();
    });
  }

  noteEvent(event: FolderEvent): void {
    this.#byFolder.get(event.folderId)?.note(event);
  }

  noteFact(fact: Fact): void {
    const backlog = fact.type === 'FoldersCreated' ? this.#byMailbox.get(fact.mailboxId) : undefined;
    if (backlog !== undefined) backlog.needsFolders = true;
  }

  /** `listener` runs when a background build of the mailbox has ended. The result unsubscribes. */
  listenToBuilds(mailboxId: number, listener: () => void): () => void {
    return addListener(this.#buildListeners, mailboxId, () => listener());
  }

  /**
   * Indexes the changes made before the call, and returns what it has left out. While the storage group is read-only,
   * a finished index stays as it is, so that users can still read. `readableIds` is absent for a user who may read all
   * folders. Throws the journal's other Problems.
   */
  async catchUp(mailboxId: number, pacer: Pacer, readableIds?: ReadonlySet<number>, extent: Extent = 'all') {
    const { clock } = this.#parts;
    this.#byMailbox.get(mailboxId)?.retryDamaged(clock.monotonicMs());
    if (readableIds !== undefined) this.#backlogOf(mailboxId).include(readableIds);
    const pass = new IndexPass(this.#parts, mailboxId, pacer);
    try {
      return extent === 'all' ? await this.#indexAll(pass) : await this.#indexRecent(pass);
    } catch (error) {
      if (!isReadOnly(error) || this.#isUnfinished(mailboxId)) throw error;
      return COMPLETE;
    }
  }

  /** Indexes the `count` newest messages that these folders lack. Throws the journal's Problems. */
  extend(mailboxId: number, pacer: Pacer, count: number, folderIds?: ReadonlySet<number>): Promise<void> {
    return new RecentPass(new IndexPass(this.#parts, mailboxId, pacer)).extend(count, folderIds);
  }

  /** Likewise for the messages of these emails. */
  async include(mailboxId: number, pacer: Pacer, emails: readonly Wanted[]): Promise<void> {
    const pass = new RecentPass(new IndexPass(this.#parts, mailboxId, pacer));
    await pass.survey(0);
    await pass.include(emails);
  }

  /** For IMAP, which needs no index. While the storage group is read-only, new replies show their own thread ids. */
  async decideThreads(mailboxId: number, pacer: Pacer): Promise<void> {
    try {
      await this.threads.catchUp(mailboxId, pacer);
    } catch (error) {
      if (!isReadOnly(error)) throw error;
    }
  }

  /** Returns false if the outline is new and the storage group is read-only. */
  async saveOutline(mailboxId: number, hash: string, entries: string): Promise<boolean> {
    const { port, queries } = this.#parts;
    if (queries.emails.outline(mailboxId, hash) !== undefined) return true;
    const { min, max, bytes } = emailLimits.outlines;
    const keptCount = Math.max(min, Math.min(max, Math.floor(bytes / entries.length)));
    try {
      await port.change(() => {
        if (queries.mailboxById(mailboxId))
          port.record([{ type: 'OutlineSaved', mailboxId, hash, entries, keptCount }]);
      });
      return true;
    } catch (error) {
      if (!isReadOnly(error)) throw error;
      return false;
    }
  }

  /** An email that another session moves during a pass cannot be found until the next one. */
  async #indexAll(pass: IndexPass): Promise<Coverage> {
    for (let count = 0; count <= emailLimits.extraPasses && pass.backlog.next(Infinity) !== undefined; count++)
      await pass.complete(this.#parts.queries.tally.appliedLsn);
    return COMPLETE;
  }

  async #indexRecent(pass: IndexPass): Promise<Coverage> {
    const recent = new RecentPass(pass);
    for (let count = 0; ; count++) {
      if (!(await recent.run(this.#parts.queries.tally.appliedLsn))) this.builds.noteInUse(pass.mailboxId);
      if (count < emailLimits.extraPasses && pass.backlog.nextPrompt(Infinity) !== undefined) continue;
      const coverage = recent.coverage();
      if (coverage !== undefined) return coverage;
    }
  }

  /** Whether a build has stopped midway, so that the index shows the mailbox as it never was. */
  #isUnfinished(mailboxId: number): boolean {
    const { queries, recentEmails } = this.#parts;
    if (queries.emails.position(mailboxId) === '') return true;
    const rows = queries.emails.folders(mailboxId);
    const openIds = new Set(rows.flatMap(({ folderId, modseq }) => (modseq === 0 ? folderId : [])));
    if (openIds.size === 0) return false;
    if (this.#backlogOf(mailboxId).gaps.some(({ folderId }) => openIds.has(folderId))) return true;
    const folders = queries.folders(mailboxId).filter(isMailFolder);
    const messageCount = folders.reduce((sum, folder) => sum + folder.messageCount, 0);
    return messageCount - rows.reduce((sum, { counts }) => sum + counts.totalEmails, 0) > recentEmails;
  }

  #backlogOf(mailboxId: number): Backlog {
    const { queries } = this.#parts;
    const backlog = this.#byMailbox.get(mailboxId) ?? new Backlog();
    if (backlog.needsFolders) {
      this.#forget(mailboxId, backlog);
      backlog.setFolders(queries.ownFolders(mailboxId).filter(isMailFolder), queries.emails.folders(mailboxId));
      for (const folderId of backlog.folderIds) this.#byFolder.set(folderId, backlog);
    }
    this.#byMailbox.set(mailboxId, backlog);
    return backlog;
  }

  #forget(mailboxId: number, backlog: Backlog): void {
    this.#byMailbox.delete(mailboxId);
    for (const folderId of backlog.folderIds) this.#byFolder.delete(folderId);
  }
}

function isReadOnly(error: unknown): boolean {
  return isProblem(error, 'DiskFull') || isProblem(error, 'NotRedundant');
}
