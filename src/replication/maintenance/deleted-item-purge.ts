/**
 * Purges expired deleted items on the active copy. Only time in service ages them (store/database/passed-time.ts). It
 * checks rarely while none is due, and otherwise purges a bounded number at every database commit, by a log record.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import type { DeletedItems } from '../../store/mail-store.ts';
import { replicationLimits } from '../limits.ts';

type Purged = Pick<DeletedItems, 'timePassed' | 'servedMs' | 'purgeExpired'> &
  Partial<Pick<DeletedItems, 'hasBacklog'>>;

export class DeletedItemPurge {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #dueMs = 0;
  /** The monotonic time up to which this activation's time in service has been logged. */
  #countedToMs: number;
  #servedMs: number | null = null;

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
    this.#countedToMs = clock.monotonicMs();
  }

  /** The time in service of all activations together, as of the last run. Null before the first. */
  get servedMs(): number | null {
    return this.#servedMs;
  }

  /** If the journal temporarily refuses a change, the next run repeats it. Problem('NotActive') */
  async run(deletedItems: Purged): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#dueMs && !deletedItems.hasBacklog) return;
    try {
      await this.#count(deletedItems, nowMs);
      this.#servedMs = deletedItems.servedMs();
      const purged = await deletedItems.purgeExpired();
      if (purged === 0) this.#dueMs = nowMs + replicationLimits.purgeIntervalMs;
      else this.#logger.info({ purged }, 'deleted items have expired and were purged');
    } catch (error) {
      if (!isProblem(error) || !error.temporary || error.code === 'NotActive') throw error;
    }
  }

  async #count(deletedItems: Pick<DeletedItems, 'timePassed'>, nowMs: number): Promise<void> {
    const passedMs = nowMs - this.#countedToMs;
    if (passedMs < replicationLimits.purgeIntervalMs) return;
    await deletedItems.timePassed(passedMs);
    this.#countedToMs = nowMs;
  }
}
