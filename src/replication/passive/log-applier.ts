/**
 * Feeds the records of a copy's log to its database in order: from memory if they have just arrived, otherwise from the
 * log files. It works in time slices, so that a long replay does not block the thread.
 */

import type { Clock } from '../../base/clock.ts';
import { readFrame } from '../../log/record.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import { type RecordFormats, recordFormats } from '../../store/record-formats.ts';
import type { Replayer } from '../../store/replay.ts';
import type { CopyOptions } from '../copy-options.ts';
import { checkIsKnown } from '../format-gate.ts';
import { replicationLimits } from '../limits.ts';
import { PendingRecords } from './pending-records.ts';
import { splitFrames } from './split-frames.ts';

interface LogApplierOptions extends Pick<CopyOptions, 'clock' | 'yieldTurn'> {
  readonly formats?: RecordFormats;
  readonly log: () => TransactionLog;
  readonly appliedLsn: () => number;
  readonly replayer: () => Replayer;
}

export class LogApplier {
  readonly pending = new PendingRecords();
  /** The log file of the record that was applied last. */
  generation = 0;
  readonly #options: LogApplierOptions;

  constructor(options: LogApplierOptions) {
    this.#options = options;
  }

  /** Appends received records to the log, and keeps them in memory for replay. Returns the last LSN. */
  append(frames: Buffer, onApplied?: () => void): number {
    const { formats = recordFormats } = this.#options;
    const log = this.#options.log();
    let lsn = log.endLsn;
    for (const frame of splitFrames(frames)) {
      checkIsKnown(readFrame(frame).kind, formats);
      lsn = log.appendFrame(frame);
      this.pending.push({ lsn, generation: log.generation, frame });
    }
    this.pending.endBatch(onApplied);
    return lsn;
  }

  /** Applies the records up to `committedLsn`, as far as they are durable here. Calls must not overlap. */
  async applyUpTo(committedLsn: number): Promise<void> {
    const { log, appliedLsn } = this.#options;
    const limit = Math.min(committedLsn, log().durableLsn);
    if (appliedLsn() >= limit) return;
    this.pending.dropUpTo(appliedLsn());
    const { first } = this.pending;
    if (first === undefined || first.lsn > appliedLsn() + 1) await this.#applyFromLog(limit);
    await this.#applyPending(limit);
  }

  async #applyPending(limit: number): Promise<void> {
    const slice = new ReplaySlice(this.#options);
    while (this.pending.first !== undefined && this.pending.first.lsn <= limit) {
      this.pending.take(
        limit,
        () => slice.isOver(),
        ({ frame, generation }) => this.#applyFrame(frame, generation),
      );
      if (slice.isOver()) await slice.rest();
    }
  }

  async #applyFromLog(limit: number): Promise<void> {
    const slice = new ReplaySlice(this.#options);
    let generation = this.generation;
    const { log, appliedLsn } = this.#options;
    const { reader, firstGeneration } = log();
    const items = appliedLsn() === 0 ? reader.readFile(firstGeneration) : reader.readFrom(appliedLsn());
    for await (const item of items) {
      if (item.type === 'file') {
        generation = item.generation;
        continue;
      }
      if (item.lsn > limit) return;
      this.#applyFrame(item.frame, generation);
      if (slice.isOver()) await slice.rest();
    }
  }

  #applyFrame(frame: Buffer, generation: number): void {
    this.#options.replayer().apply(readFrame(frame));
    this.generation = generation;
  }
}

class ReplaySlice {
  readonly #clock: Clock;
  readonly #yieldTurn: () => Promise<void>;
  #startedMs: number;

  constructor({ clock, yieldTurn }: LogApplierOptions) {
    this.#clock = clock;
    this.#yieldTurn = yieldTurn;
    this.#startedMs = clock.monotonicMs();
  }

  isOver(): boolean {
    return this.#clock.monotonicMs() - this.#startedMs >= replicationLimits.replaySliceMs;
  }

  async rest(): Promise<void> {
    await this.#yieldTurn();
    this.#startedMs = this.#clock.monotonicMs();
  }
}
