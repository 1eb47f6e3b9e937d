/**
 * Completes email indexes before they are asked for: after an import, a restore or a move, and after a reader has left
 * gaps. One mailbox is built at a time, in short turns. The queue is in memory, but a queued mailbox has a folder row
 * without a MODSEQ, by which the next active copy finds it.
 */
import type { Pacer } from '../../base/async/turns.ts';
import { sleep } from '../../base/clock.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { type IndexParts, IndexPass } from './index-pass.ts';
import { buildLimits } from './limits.ts';
import { RecentPass } from './recent-pass.ts';

export class BackgroundBuilds {
  readonly #parts: IndexParts;
  readonly #onBuilt: (mailboxId: number) => void;
  /** Mailboxes whose users are waiting. They go first. */
  readonly #inUse = new Set<number>();
  readonly #queued = new Set<number>();
  /** For each mailbox that is being filled in bulk, the time when its last message arrived. */
  readonly #filledMs = new Map<number, number>();
  #hasResumed = false;
  #isRunning = false;

  constructor(parts: IndexParts, onBuilt: (mailboxId: number) => void) {
    this.#parts = parts;
    this.#onBuilt = onBuilt;
  }

  /** The build starts when no more messages come, so that it does not slow their import. */
  noteFilled(mailboxId: number): void {
    this.#filledMs.set(mailboxId, this.#parts.clock.monotonicMs());
  }

  noteInUse(mailboxId: number): void {
    this.#inUse.add(mailboxId);
  }

  /**
   * Call it every second. While a build is running, a further call only queues mailboxes. Throws the journal's
   * Problems, after which the next call resumes the work.
   */
  async run(isJmapEnabled: () => boolean = () => true): Promise<void> {
    const { queries, port, clock } = this.#parts;
    if (!this.#hasResumed) for (const mailboxId of queries.emails.unfinishedMailboxIds()) this.#queued.add(mailboxId);
    this.#hasResumed = true;
    for (const [mailboxId, filledMs] of this.#filledMs) {
      if (clock.monotonicMs() - filledMs < buildLimits.quietMs) continue;
      if (isJmapEnabled()) await port.change(() => this.#enqueue(mailboxId));
      this.#filledMs.delete(mailboxId);
    }
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      for (let id = this.#next(); id !== undefined && isJmapEnabled(); id = this.#next()) await this.#build(id);
    } finally {
      this.#isRunning = false;
    }
  }

  #next(): number | undefined {
    return this.#inUse.values().next().value ?? this.#queued.values().next().value;
  }

  /** Call it inside `port.change`. If only a few messages are missing, the first JMAP request indexes them instead. */
  #enqueue(mailboxId: number): void {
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
    new IndexPass(this.#parts, mailboxId, this.#pacer(mailboxId)).markUnfinished(largest.id);
    this.#queued.add(mailboxId);
  }

  #mayUseJmap(mailboxId: number): boolean {
    const { queries } = this.#parts;
    return queries.mailboxById(mailboxId) !== undefined && queries.settings.of(mailboxId).isJmapEnabled !== false;
  }

  async #build(mailboxId: number): Promise<void> {
    const { queries, threads } = this.#parts;
    const pass = new IndexPass(this.#parts, mailboxId, this.#pacer(mailboxId));
    try {
      await pass.pacer.step();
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

  /**
   * Pauses between turns. Each pause waits for the commit, so that the passive copies do not fall behind. It is
   * extended while other changes are being applied.
   */
  #pacer(mailboxId: number): Pacer {
    const { clock, port, queries } = this.#parts;
    let [endMs, stepCount] = [0, 0];
    const isOver = (): boolean => stepCount >= buildLimits.stepsPerTurn || clock.monotonicMs() >= endMs;
    const step = async (): Promise<void> => {
      stepCount++;
      if (!isOver()) return;
      for (let pauses = this.#inUse.has(mailboxId) ? 1 : buildLimits.pauses; pauses > 0; pauses--) {
        const lsn = queries.tally.appliedLsn;
        await Promise.all([port.committed(lsn), sleep(clock, buildLimits.pauseMs)]);
        if (queries.tally.appliedLsn === lsn) break;
      }
      if (this.#next() !== mailboxId || !this.#mayUseJmap(mailboxId)) throw new Interruption();
      [endMs, stepCount] = [clock.monotonicMs() + buildLimits.turnMs, 0];
    };
    return { isOver, step };
  }
}

/** Another mailbox goes first, or this one needs no index any more. */
class Interruption extends Error {}
