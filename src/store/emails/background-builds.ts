/**
 * Completes email indexes before they are asked for: after an import, a restore or a move, and after a reader has left
 * gaps. One mailbox is built at a time. The queue is in memory, but a queued mailbox has a folder row without
 * a MODSEQ, by which the next active copy finds it.
 */
import type { BackgroundJob } from '../../base/async/background-runner.ts';
import type { Pacer } from '../../base/async/turns.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { type IndexParts, IndexPass } from './index-pass.ts';
import { emailLimits } from './limits.ts';
import { RecentPass } from './recent-pass.ts';

export class BackgroundBuilds {
  readonly #parts: IndexParts;
  readonly #onBuilt: (mailboxId: number) => void;
  /** Mailboxes whose users are waiting. They go first. */
  readonly #inUse = new Set<number>();
  readonly #queued = new Set<number>();
  /** For each mailbox that is being filled in bulk, the time from which it counts as complete. */
  readonly #quietAtMs = new Map<number, number>();
  #hasResumed = false;

  constructor(parts: IndexParts, onBuilt: (mailboxId: number) => void) {
    this.#parts = parts;
    this.#onBuilt = onBuilt;
  }

  /** The build starts when no more messages come, so that it does not slow their import. */
  noteFilled(mailboxId: number): void {
    this.#quietAtMs.set(mailboxId, this.#parts.clock.monotonicMs() + emailLimits.quietMs);
  }

  noteInUse(mailboxId: number): void {
    this.#inUse.add(mailboxId);
  }

  /** Each run builds one mailbox. After one of the journal's Problems, the next run resumes it. */
  job(isJmapEnabled: () => boolean = () => true): BackgroundJob {
    const next = (): number | undefined => this.#inUse.values().next().value ?? this.#queued.values().next().value;
    /** While JMAP is off, the queue is kept, and the setting is polled. */
    let resumeMs = 0;
    return {
      name: 'email index',
      dueMs: () =>
        this.#quietAtMs.values().reduce(earlier, this.#hasResumed && next() === undefined ? Infinity : resumeMs),
      priority: () => (this.#inUse.size > 0 ? 'high' : 'normal'),
      run: async (pacer) => {
        const choose = async (): Promise<number | undefined> => {
          await this.#fillQueue(pacer, isJmapEnabled);
          if (isJmapEnabled()) return next();
          resumeMs = this.#parts.clock.monotonicMs() + emailLimits.quietMs;
          return undefined;
        };
        const mailboxId = await choose();
        if (mailboxId !== undefined) await this.#build(mailboxId, pacer, choose);
      },
    };
  }

  async #fillQueue(pacer: Pacer, isJmapEnabled: () => boolean): Promise<void> {
    const { queries, port, clock } = this.#parts;
    if (!this.#hasResumed) for (const mailboxId of queries.emails.unfinishedMailboxIds()) this.#queued.add(mailboxId);
    this.#hasResumed = true;
    for (const [mailboxId, quietAtMs] of this.#quietAtMs) {
      if (clock.monotonicMs() < quietAtMs) continue;
      if (isJmapEnabled()) await port.change(() => this.#enqueue(mailboxId, pacer));
      this.#quietAtMs.delete(mailboxId);
      await pacer.step();
    }
  }

  /** Call it inside `port.change`. If only a few messages are missing, the first JMAP request indexes them instead. */
  #enqueue(mailboxId: number, pacer: Pacer): void {
    const { queries, recentEmails } = this.#parts;
    if (!this.#mayUseJmap(mailboxId)) return;
    const folders = queries.folders(mailboxId).filter(isMailFolder);
    const rows = new Map(queries.emails.folders(mailboxId).map((row) => [row.folderId, row]));
    const lacking = folders.map(({ id, messageCount }) => ({
      id,
      count: messageCount - (rows.get(id)?.counts.totalEmails ?? 0),
    }));
    if (lacking.reduce((sum, { count }) => sum + Math.max(0, count), 0) <= recentEmails) return;
    const largest = lacking.reduce((one, other) => (other.count > one.count ? other : one));
    new IndexPass(this.#parts, mailboxId, pacer).markUnfinished(largest.id);
    this.#queued.add(mailboxId);
  }

  #mayUseJmap(mailboxId: number): boolean {
    const { queries } = this.#parts;
    return queries.mailboxById(mailboxId) !== undefined && queries.settings.of(mailboxId).isJmapEnabled !== false;
  }

  /** `choose` is asked again in each slice, and may interrupt the build. */
  async #build(mailboxId: number, pacer: Pacer, choose: () => Promise<number | undefined>): Promise<void> {
    const { queries, threads } = this.#parts;
    const step = async (): Promise<void> => {
      const wasOver = pacer.isOver();
      await pacer.step();
      if (wasOver && ((await choose()) !== mailboxId || !this.#mayUseJmap(mailboxId))) throw new Interruption();
    };
    const pass = new IndexPass(this.#parts, mailboxId, { ...pacer, step });
    try {
      if (!this.#mayUseJmap(mailboxId)) throw new Interruption();
      await new RecentPass(pass).survey(queries.tally.appliedLsn);
      await threads.catchUp(mailboxId, pass.pacer);
      await pass.complete(queries.tally.appliedLsn);
    } catch (error) {
      if (!(error instanceof Interruption)) throw error;
      if (this.#mayUseJmap(mailboxId)) return;
    }
    this.#inUse.delete(mailboxId);
    this.#queued.delete(mailboxId);
    this.#onBuilt(mailboxId);
  }
}

const earlier = (one: number, other: number): number => Math.min(one, other);

/** Another mailbox goes first, or this one needs no index any more. */
class Interruption extends Error {}
