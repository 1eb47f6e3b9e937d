/** One caller's work on a mailbox's backlog: it compares ranges with the index, and records the differences. */
import type { Pacer } from '../../base/async/turns.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import type { MessageIdentity } from '../../mail/message/identity.ts';
import type { ChangePort } from '../change-port.ts';
import type { Queries } from '../queries.ts';
import type { Backlog, PendingRange } from './backlog.ts';
import { emailLimits } from './limits.ts';
import { planDifferences } from './plan-emails.ts';
import type { ThreadSource, Threads } from './threads.ts';

const NONCE_BYTES = 6;

export interface IndexParts {
  readonly port: ChangePort;
  readonly queries: Queries;
  readonly clock: Clock;
  readonly random: Random;
  readonly store: ThreadSource;
  readonly threads: Threads;
  readonly recentEmails: number;
  backlogOf(mailboxId: number): Backlog;
}

/** Its methods throw the journal's Problems. */
export class IndexPass {
  readonly parts: IndexParts;
  readonly mailboxId: number;
  readonly pacer: Pacer;

  constructor(parts: IndexParts, mailboxId: number, pacer: Pacer) {
    this.parts = parts;
    this.mailboxId = mailboxId;
    this.pacer = pacer;
  }

  /** Other passes share the backlog, and it may be replaced during a yield. */
  get backlog(): Backlog {
    return this.parts.backlogOf(this.mailboxId);
  }

  /** Indexes all changes up to `lsn`. */
  async complete(lsn: number): Promise<void> {
    const changedIds = this.backlog.changedFolderIds();
    if (changedIds.size > 0) await this.parts.threads.catchUp(this.mailboxId, this.pacer, changedIds);
    await this.each(() => this.backlog.next(lsn), this.compare);
  }

  /** Runs one step on each range that `next` returns, until there is none. */
  async each(next: () => PendingRange | undefined, step: (range: PendingRange) => void): Promise<void> {
    while (next() !== undefined) {
      await this.pacer.step();
      await this.parts.port.change(() => {
        const range = next();
        if (range !== undefined) step(range);
      });
    }
  }

  /** How many differences fit into one record. */
  get maxCount(): number {
    const { messagesPerRecord, folderLookupsPerRecord } = emailLimits;
    return Math.min(messagesPerRecord, Math.ceil(folderLookupsPerRecord / this.backlog.folderIds.size));
  }

  /** Call it inside `port.change`. It indexes the beginning of the range. */
  readonly compare = (range: PendingRange): void => {
    const { backlog } = this;
    const { uids, throughUid } = this.parts.queries.emails.differences(this.mailboxId, range, this.maxCount);
    const needsRescan = this.record(range.folderId, uids, () => backlog.completes(range, throughUid));
    backlog.advance(range, throughUid);
    if (needsRescan) backlog.rescan();
  };

  /**
   * Call it inside `port.change`. It updates the index for these UIDs. Returns whether all folders must be compared
   * again. `isLast` tells whether the folder then matches the index.
   */
  record(folderId: number, uids: readonly number[], isLast = () => false): boolean {
    const { mailboxId, parts } = this;
    const { queries, clock, threads } = parts;
    const plan = planDifferences(queries, { mailboxId, folderId, uids }, (bodyId) => {
      const identity = this.identify(bodyId);
      if (identity === undefined) this.backlog.noteDamage(folderId, clock.monotonicMs());
      return identity && { ...identity, threadId: threads.decideNow(mailboxId, bodyId, identity.threadId) };
    });
    const folder = queries.folderById(folderId);
    const known = queries.emails.folder(mailboxId, folderId);
    const modseq = folder !== undefined && isLast() ? folder.highestModseq : 0;
    const hasRows = plan.messages.length + plan.removedUids.length > 0;
    if (hasRows || this.#validity(folderId) !== (known?.validity ?? 0) || (modseq !== 0 && modseq !== known?.modseq))
      this.#write(folderId, modseq, plan);
    return plan.needsRescan;
  }

  /** Call it inside `port.change`, and only if the folder differs from the index. */
  markUnfinished(folderId: number): void {
    if (this.parts.queries.emails.folder(this.mailboxId, folderId)?.modseq !== 0)
      this.#write(folderId, 0, { removedUids: [], messages: [], needsRescan: false });
  }

  /** Undefined for a message that is gone or damaged, which must not make the whole mailbox unreadable. */
  identify(bodyId: number): MessageIdentity | undefined {
    try {
      return this.parts.store.messageIdentities.of(bodyId);
    } catch (error) {
      if (isProblem(error, 'BodyDamaged') || isProblem(error, 'BodyNotFound')) return undefined;
      throw error;
    }
  }

  #validity(folderId: number): number {
    const { queries } = this.parts;
    const folder = queries.folderById(folderId);
    return folder === undefined ? 0 : queries.imported.ownValidity(folder);
  }

  #write(folderId: number, modseq: number, plan: ReturnType<typeof planDifferences>): void {
    const { mailboxId, parts } = this;
    const nonce = parts.random.bytes(NONCE_BYTES).readUIntBE(0, NONCE_BYTES);
    const [position, validity] = [parts.queries.emails.position(mailboxId), this.#validity(folderId)];
    parts.port.record([{ type: 'EmailsIndexed', mailboxId, position, folderId, validity, modseq, nonce, ...plan }]);
  }
}
