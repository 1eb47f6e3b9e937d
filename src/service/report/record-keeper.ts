/**
 * Keeps the records of the monthly report on every host that runs commands, so that they outlive any of them. A host
 * sends the others its new records. After its start, and after a failed request, the two exchange all that they have.
 */
import { exchangeRecords, mergeRecords, type ReportRecord } from '../../admin/report/records.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { handler, type RequestOf } from '../../base/wire/method.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { RecordFile, readRecords } from './record-file.ts';

/** The longest that a stopping host waits for the others to take its hub's last counts. */
const LAST_SHARE_MS = 1_000;

export interface RecordKeeperOptions {
  readonly dataFolder: string;
  /** The other hosts that currently run commands. */
  readonly others: () => readonly string[];
  readonly ask: (host: string, request: RequestOf<typeof exchangeRecords>) => Promise<readonly ReportRecord[]>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class RecordKeeper {
  readonly #options: RecordKeeperOptions;
  readonly #file: RecordFile;
  /** The hosts that lack only `#unsent`. */
  readonly #current = new Set<string>();
  readonly #unsent: ReportRecord[] = [];

  constructor(options: RecordKeeperOptions) {
    this.#options = options;
    this.#file = new RecordFile(hostFiles.reportRecords(options.dataFolder), options.logger);
  }

  readonly handler = handler(exchangeRecords, async ({ records, wantsAll }) => {
    await this.#file.add(records);
    return wantsAll ? await this.all() : [];
  });

  /** With the latest counts of this host's hub. */
  async all(): Promise<readonly ReportRecord[]> {
    const { dataFolder, logger } = this.#options;
    await this.add(await readRecords(hostFiles.mailCounts(dataFolder), logger));
    return await this.#file.all();
  }

  async add(records: readonly ReportRecord[]): Promise<void> {
    this.#unsent.push(...(await this.#file.add(records)));
  }

  async share(): Promise<void> {
    const { others, ask } = this.#options;
    await this.all();
    const unsent = mergeRecords(this.#unsent.splice(0));
    const shareWith = async (host: string): Promise<void> => {
      const wantsAll = !this.#current.has(host);
      if (!wantsAll && unsent.length === 0) return;
      try {
        await this.#file.add(await ask(host, { records: wantsAll ? await this.#file.all() : unsent, wantsAll }));
        this.#current.add(host);
      } catch (error) {
        this.#current.delete(host);
        if (!isProblem(error)) throw error;
      }
    };
    await Promise.all(others().map(shareWith));
  }

  /** Call it after the hub has stopped. A host that has never shared may be a witness, or below the format level. */
  async stop(): Promise<void> {
    const shared = this.#current.size > 0 ? this.share() : undefined;
    await withTimeout(
      this.#options.clock,
      LAST_SHARE_MS,
      Promise.resolve(shared).then(() => this.#file.written()),
    );
  }
}
