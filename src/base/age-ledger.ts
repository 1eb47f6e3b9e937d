/**
 * Ages for everything that a host deletes because it is old. A date cannot tell an age: the clock may be wrong now, or
 * may have been wrong when the data was written. So the ledger notes when it first saw each item, and counts on the
 * monotonic clock from there. The store does the same through its log (store/database/passed-time.ts).
 *
 * Ages are saved from time to time and survive a restart. Downtime, and the time since the last save, are not counted,
 * and a lost file restarts all ages at zero. Every error therefore keeps data longer, and none keeps it for ever.
 */
import { decodeCheckedJson, encodeCheckedJson } from './checked-json.ts';
import type { Clock } from './clock.ts';
import type { Logger } from './logger.ts';
import { messageOf } from './problem.ts';

export const SAVE_AGES_EVERY_MS = 10 * 60_000;

export interface AgeFile {
  /** Returns undefined if the file does not exist. */
  read(): Promise<Buffer | undefined>;
  write(bytes: Buffer): Promise<void>;
}

export interface AgeLedgerOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
  /** Without a file, all ages restart at zero when the process restarts. */
  readonly file?: AgeFile | undefined;
}

export class AgeLedger {
  readonly #options: AgeLedgerOptions;
  /** By key: when its age was zero, on the monotonic clock. */
  #sinceMs = new Map<string, number>();
  #loading: Promise<void> | undefined;
  #savedMs: number;
  #isSaving = false;
  #isFailing = false;

  constructor(options: AgeLedgerOptions) {
    this.#options = options;
    this.#savedMs = options.clock.monotonicMs();
  }

  /** The keys, in the order in which the last `observe` listed them. */
  get keys(): readonly string[] {
    return [...this.#sinceMs.keys()];
  }

  /** At most the real time since `key` was first observed. 0 for an unknown key. */
  ageMs(key: string): number {
    const nowMs = this.#options.clock.monotonicMs();
    return nowMs - (this.#sinceMs.get(key) ?? nowMs);
  }

  /** Runs `load`, `observe` and `save`. Never rejects, because old data must be deleted on a full disk too. */
  async update(keys: readonly string[]): Promise<void> {
    await this.load();
    this.observe(keys);
    await this.save();
  }

  /** Reads the file once. It must have resolved before the first `observe`. Never rejects. */
  load(): Promise<void> {
    this.#loading ??= this.#read().catch((error: unknown) => this.#warn(error));
    return this.#loading;
  }

  /** `keys`: all items that exist now. New ones start at age 0, and missing ones are forgotten. */
  observe(keys: readonly string[]): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#sinceMs = new Map(keys.map((key) => [key, this.#sinceMs.get(key) ?? nowMs]));
  }

  /** Makes an item at least this old, for one that has aged on another host. `load` must have resolved. */
  raise(key: string, ageMs: number): void {
    this.#sinceMs.set(key, this.#options.clock.monotonicMs() - Math.max(ageMs, this.ageMs(key)));
  }

  /** Writes the file, unless that was done within `everyMs`. Never rejects. */
  async save(everyMs = SAVE_AGES_EVERY_MS): Promise<void> {
    const { clock, file } = this.#options;
    if (file === undefined || this.#isSaving || clock.monotonicMs() - this.#savedMs < everyMs) return;
    this.#savedMs = clock.monotonicMs();
    this.#isSaving = true;
    try {
      await file.write(encodeCheckedJson({ ages: this.keys.map((key) => [key, Math.floor(this.ageMs(key))]) }));
      this.#isFailing = false;
    } catch (error) {
      this.#warn(error);
    }
    this.#isSaving = false;
  }

  async #read(): Promise<void> {
    const bytes = await this.#options.file?.read();
    const ages = (bytes && decodeCheckedJson(bytes)?.['ages']) as readonly (readonly [string, number])[] | undefined;
    const nowMs = this.#options.clock.monotonicMs();
    this.#sinceMs = new Map(ages?.map(([key, ageMs]) => [key, nowMs - ageMs]));
  }

  #warn(error: unknown): void {
    if (!this.#isFailing)
      this.#options.logger.warn({ reason: messageOf(error) }, 'ages cannot be read or saved: old data may stay longer');
    this.#isFailing = true;
  }
}
