/**
 * Books a hub's counters to calendar months, in a file from which the host's service takes them. Each process has
 * records of its own, so a restart or an old image of the machine changes no earlier count. An idle hub writes nothing.
 */
import { monthOf } from '../../admin/report/months.ts';
import { countNames, type MailCounts, type RecordOf } from '../../admin/report/records.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { RecordFile } from './record-file.ts';

/** A hub that is killed loses the counts of up to this time. */
const BOOK_INTERVAL_MS = 10_000;
/** The service takes them over long before so many restarts have passed. */
const KEPT_RECORDS = 100;

export interface MailCounterOptions {
  readonly host: string;
  readonly dataFolder: string;
  /** The counters since the process started. Those of the spam filter are absent while it is off. */
  readonly read: () => Partial<MailCounts>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class MailCounter {
  readonly #options: MailCounterOptions;
  readonly #file: RecordFile;
  readonly #work: PeriodicTask;
  #read: Partial<MailCounts> = {};
  #tally: RecordOf<'mail'>;

  constructor(options: MailCounterOptions) {
    const { dataFolder, clock, logger } = options;
    this.#options = options;
    this.#file = new RecordFile(hostFiles.mailCounts(dataFolder), logger, KEPT_RECORDS);
    this.#tally = this.#newTally();
    const period = { clock, logger, name: 'mail counts', intervalMs: BOOK_INTERVAL_MS, phaseMs: 0 };
    this.#work = runPeriodically(period, () => this.#book(false));
  }

  async stop(): Promise<void> {
    this.#work.stop();
    await this.#book(true);
    await this.#file.written();
  }

  async #book(isLast: boolean): Promise<void> {
    const [before, { counts, atMs }, untilMs] = [this.#read, this.#tally, Math.floor(this.#options.clock.wallMs())];
    this.#read = { ...before, ...this.#options.read() };
    const grown = countsOf((name) => counts[name] + (this.#read[name] ?? 0) - (before[name] ?? 0));
    const isNewMonth = monthOf(untilMs) !== monthOf(atMs);
    const booked = { ...this.#tally, counts: grown, untilMs, isClosed: isLast || isNewMonth };
    this.#tally = isNewMonth && !isLast ? this.#newTally() : booked;
    await this.#file.add([booked, this.#tally]);
  }

  #newTally(): RecordOf<'mail'> {
    const { host, clock } = this.#options;
    const atMs = Math.floor(clock.wallMs());
    return { kind: 'mail', host, atMs, untilMs: atMs, isClosed: false, counts: countsOf(() => 0) };
  }
}

function countsOf(count: (name: keyof MailCounts) => number): MailCounts {
  return Object.fromEntries(countNames.map((name) => [name, count(name)])) as MailCounts;
}
