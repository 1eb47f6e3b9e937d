/**
 * Applies the delivered scheduling messages of an active copy, each mailbox's in their order. It has no timer while
 * nothing is pending, and loads the calendar libraries with the first message.
 */
import { Semaphore } from '../../base/async/semaphore.ts';
import { sleep } from '../../base/clock.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { Served } from '../service/context.ts';
import { schedulingLimits as limits } from './limits.ts';

export class PendingWorker {
  readonly #served: Served;
  /** A mailbox queues for each message, so one with many delays no other. */
  readonly #slots = new Semaphore(limits.parallelMailboxes);
  readonly #draining = new Set<number>();
  #isClosed = false;

  constructor(served: Served) {
    this.#served = served;
    const { pendingMessages } = served.store;
    pendingMessages.onAdded = (mailboxId) => void this.#drain(mailboxId);
    try {
      for (const mailboxId of pendingMessages.mailboxesWithAny()) void this.#drain(mailboxId);
    } catch (error) {
      // This must not fail the activation.
      served.logger.error({ error: messageOf(error) }, 'scheduling: cannot read the pending messages');
    }
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Never rejects. */
  async #drain(mailboxId: number): Promise<void> {
    const { store, clock, logger, writers } = this.#served;
    if (this.#draining.has(mailboxId)) return;
    this.#draining.add(mailboxId);
    while (!this.#isClosed) {
      try {
        // The caller may be running inside a change, and no other change may start there.
        await store.settled(mailboxId);
        if (store.pendingMessages.next(mailboxId) === undefined) break;
        await writers.run(mailboxId, () => this.#slots.run(() => this.#applyNext(mailboxId)));
      } catch (error) {
        if (this.#isClosed) break;
        if (!(isProblem(error) && error.temporary))
          logger.error({ mailboxId, error: messageOf(error) }, 'scheduling: a step failed, and is retried');
        await sleep(clock, limits.pauseAfterErrorMs);
      }
    }
    this.#draining.delete(mailboxId);
  }

  async #applyNext(mailboxId: number): Promise<void> {
    const { store, logger } = this.#served;
    const { applyMessage } = await import('./incoming-message.ts');
    const message = this.#isClosed ? undefined : store.pendingMessages.next(mailboxId);
    if (message === undefined) return;
    try {
      await applyMessage(this.#served, message);
    } catch (error) {
      if (isProblem(error) && error.temporary) throw error;
      // Another attempt would fail too, and would block the mailbox's later messages.
      logger[isProblem(error) ? 'info' : 'error'](
        { mailboxId, error: messageOf(error) },
        'scheduling: a message stays mail',
      );
    }
    await store.pendingMessages.finish(message);
  }
}
