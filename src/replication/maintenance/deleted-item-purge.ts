/**
 * The job that counts an active copy's time in service, and purges what has expired. Only that time ages deleted items
 * (store/database/passed-time.ts).
 */
import type { BackgroundJob } from '../../base/async/background-runner.ts';
import type { Pacer } from '../../base/async/turns.ts';
import type { DeletedItems } from '../../store/mail-store.ts';
import type { CopyOptions } from '../copy-options.ts';
import { replicationLimits } from '../limits.ts';

type Options = Pick<CopyOptions, 'clock' | 'logger'>;
type Purged = Pick<DeletedItems, 'timePassed' | 'servedMs' | 'purgeExpired'>;

export class DeletedItemPurge implements BackgroundJob {
  readonly name = 'expiry';
  /** The time in service of all activations together, as of the last run. Null before the first. */
  servedMs: number | null = null;
  readonly #options: Options;
  readonly #items: Purged;
  #dueMs = 0;
  /** The monotonic time up to which this activation's time in service has been logged. */
  #countedToMs: number;

  constructor(options: Options, items: Purged) {
    this.#options = options;
    this.#items = items;
    this.#countedToMs = options.clock.monotonicMs();
  }

  dueMs(): number {
    return this.#dueMs;
  }

  /** Throws the journal's Problems, and is then still due. */
  async run(pacer: Pacer): Promise<void> {
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#countedToMs + replicationLimits.purgeIntervalMs) {
      await this.#items.timePassed(nowMs - this.#countedToMs);
      this.#countedToMs = nowMs;
    }
    this.servedMs = this.#items.servedMs();
    const purged = await this.#items.purgeExpired(pacer.step);
    if (purged > 0) logger.info({ purged }, 'deleted items have expired and were purged');
    this.#dueMs = nowMs + replicationLimits.purgeIntervalMs;
  }
}
