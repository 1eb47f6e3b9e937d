/**
 * Records the history that the console plots, one sample a minute, in memory and in a file of this host. An unreadable
 * file is reset.
 */

import { existsSync, readFileSync } from 'node:fs';
import * as v from 'valibot';
import type { ClusterOverview } from '../../admin/monitoring/cluster-overview.ts';
import {
  type History,
  historySchema,
  historyUntil,
  mergeFailovers,
  noHistory,
  OverviewSampler,
  withReading,
} from '../../admin/monitoring/history.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { WriteBehind } from '../../platform/disk/write-behind.ts';

const SAMPLE_INTERVAL_MS = 60_000;
/** A host that dies loses up to this many samples. */
const SAMPLES_PER_WRITE = 10;

export interface HistoryRecorderOptions {
  readonly path: string;
  readonly picture: () => Promise<ClusterOverview>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HistoryRecorder {
  readonly #options: HistoryRecorderOptions;
  readonly #reader = new OverviewSampler();
  readonly #work: PeriodicTask;
  readonly #file: WriteBehind;
  #history: History;
  #unwritten = 0;
  /** The date of the last reading. */
  #sampledMs = Number.POSITIVE_INFINITY;

  constructor(options: HistoryRecorderOptions) {
    const { path, clock, logger } = options;
    this.#file = new WriteBehind(path, (error) =>
      logger.warn({ path, reason: messageOf(error) }, 'the history for plots could not be written'),
    );
    this.#options = options;
    this.#history = readHistory(options);
    this.#work = runPeriodically({ clock, logger, name: 'history', intervalMs: SAMPLE_INTERVAL_MS }, () =>
      this.#sample(),
    );
  }

  get history(): History {
    return historyUntil(this.#history, this.#sampledMs);
  }

  /** The current overview. A new failover in it is saved at once, because the quorum may be lost next. */
  async picture(): Promise<ClusterOverview> {
    const picture = await this.#options.picture();
    const takeOvers = mergeFailovers(this.#history.takeOvers, picture.takeOvers);
    if (JSON.stringify(takeOvers) !== JSON.stringify(this.#history.takeOvers)) {
      this.#history = { ...this.#history, takeOvers };
      this.#unwritten += 1;
      this.#write();
    }
    return picture;
  }

  async stop(): Promise<void> {
    this.#work.stop();
    this.#write();
    await this.#file.written();
  }

  async #sample(): Promise<void> {
    const picture = await this.picture();
    this.#sampledMs = picture.atMs;
    this.#history = withReading(this.#history, picture.atMs, this.#reader.read(picture));
    this.#unwritten += 1;
    if (this.#unwritten >= SAMPLES_PER_WRITE) this.#write();
  }

  #write(): void {
    if (this.#unwritten === 0) return;
    this.#unwritten = 0;
    this.#file.write(JSON.stringify(this.#history));
  }
}

function readHistory({ path, logger }: HistoryRecorderOptions): History {
  if (!existsSync(path)) return noHistory;
  try {
    return v.parse(historySchema, JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    logger.warn({ path, reason: messageOf(error) }, 'the history for plots cannot be read, and is reset');
    return noHistory;
  }
}
