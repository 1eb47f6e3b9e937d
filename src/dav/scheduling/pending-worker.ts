/**
 * Applies the delivered scheduling messages of an active copy in the background: each mailbox's in their order, and the
 * mailboxes in turn. It loads the calendar libraries with the first message.
 */
import type { BackgroundJob } from '../../base/async/background-runner.ts';
import type { Pacer } from '../../base/async/turns.ts';
import { isProblem, messageOf, temporaryProblem } from '../../base/problem.ts';
import type { Served } from '../service/context.ts';
import { schedulingLimits as limits } from './limits.ts';

interface Backlog {
  readonly mailboxId: number;
  /** When a message was last applied, and when the log last said that none is. */
  progressMs: number;
  warnedMs: number;
}

export class PendingWorker {
  readonly #served: Served;
  /** The mailboxes that are ready, paused or being served. */
  readonly #known = new Set<number>();
  readonly #ready = new Set<Backlog>();
  /** With the end of each pause, the earliest first. */
  readonly #paused = new Map<Backlog, number>();
  #hasScanned = false;

  constructor(served: Served) {
    this.#served = served;
    served.store.pendingMessages.onAdded = (mailboxId) => this.#add(mailboxId);
  }

  /** Several, so that a mailbox that waits for its lock or for a hub does not delay the others. */
  jobs(): BackgroundJob[] {
    return Array.from({ length: limits.parallelMailboxes }, () => ({
      name: 'scheduling messages',
      dueMs: () => (this.#ready.size > 0 || !this.#hasScanned ? 0 : (this.#paused.values().next().value ?? Infinity)),
      priority: () => 'high',
      run: (pacer) => this.#run(pacer),
    }));
  }

  #add(mailboxId: number): void {
    if (this.#known.has(mailboxId)) return;
    this.#known.add(mailboxId);
    this.#ready.add({ mailboxId, progressMs: this.#served.clock.wallMs(), warnedMs: -Infinity });
    if (this.#ready.size === 1) this.#served.store.background.wake();
  }

  async #run(pacer: Pacer): Promise<void> {
    const { store, clock } = this.#served;
    for (const mailboxId of this.#hasScanned ? [] : store.pendingMessages.mailboxesWithAny()) this.#add(mailboxId);
    this.#hasScanned = true;
    for (;;) {
      const [[paused, untilMs = Infinity] = []] = this.#paused;
      const [backlog] = paused && untilMs <= clock.monotonicMs() ? [paused] : this.#ready;
      if (backlog === undefined) return;
      this.#paused.delete(backlog);
      this.#ready.delete(backlog);
      await this.#serve(backlog, pacer);
      await pacer.step();
    }
  }

  /** Applies one message, and queues the mailbox again if it has more. */
  async #serve(backlog: Backlog, pacer: Pacer): Promise<void> {
    const [{ store, clock, logger, writers }, { mailboxId }] = [this.#served, backlog];
    const isStuck = clock.wallMs() - backlog.progressMs >= limits.warnAfterMs;
    try {
      if (await writers.run(mailboxId, () => this.#applyNext(mailboxId, isStuck, pacer)))
        backlog.progressMs = clock.wallMs();
      if (store.pendingMessages.next(mailboxId) === undefined) this.#known.delete(mailboxId);
      else this.#ready.add(backlog);
    } catch (error) {
      // This throws if the copy has stopped, which explains any error.
      await pacer.step();
      if (!(isProblem(error) && error.temporary))
        logger.error({ mailboxId, error: messageOf(error) }, 'scheduling: a step failed, and is retried');
      else if (isStuck && clock.wallMs() - backlog.warnedMs >= limits.warnAfterMs) {
        logger.warn({ mailboxId, error: messageOf(error) }, 'scheduling: invitations are not reaching a calendar');
        backlog.warnedMs = clock.wallMs();
      }
      this.#paused.set(backlog, clock.monotonicMs() + limits.pauseAfterErrorMs);
    }
  }

  /** Returns false if no message was applied, for example because it was refused or given up. */
  async #applyNext(mailboxId: number, isStuck: boolean, pacer: Pacer): Promise<boolean> {
    const { store, clock, logger } = this.#served;
    const { applyMessage } = await import('./incoming-message.ts');
    const message = store.pendingMessages.next(mailboxId);
    if (message === undefined) return false;
    let isApplied = true;
    try {
      await applyMessage({ ...this.#served, pacer }, message);
    } catch (error) {
      // The pending message moves with its mailbox. It is kept here in case the move is undone.
      if (isProblem(error, 'MailboxNotFound')) throw temporaryProblem('MailboxMoved', error.message);
      const isTemporary = isProblem(error) && error.temporary;
      const isOverdue = isStuck && clock.wallMs() - message.internalDateMs >= limits.giveUpAfterMs;
      if (isTemporary && !isOverdue) throw error;
      // Further attempts would block the mailbox's later messages.
      const isRefusal = isProblem(error) && !isTemporary && error.code !== 'BodyDamaged';
      logger[isRefusal ? 'info' : 'error'](
        { mailboxId, error: messageOf(error) },
        'scheduling: a delivered message is not applied to the calendar',
      );
      isApplied = false;
    }
    await store.pendingMessages.finish(message);
    return isApplied;
  }
}
