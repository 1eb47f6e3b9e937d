/** Caches received records until they are applied. If it exceeds its limit it is emptied, and replay reads the log. */
import { replicationLimits } from '../limits.ts';

export interface PendingRecord {
  readonly lsn: number;
  readonly generation: number;
  readonly frame: Buffer;
  /** Set on the last record of a batch. */
  onTaken?: (() => void) | undefined;
}

export class PendingRecords {
  #records: PendingRecord[] = [];
  #bytes = 0;

  get first(): PendingRecord | undefined {
    return this.#records[0];
  }

  push(record: PendingRecord): void {
    this.#records.push(record);
    this.#bytes += record.frame.length;
  }

  /** `onTaken` is called when `take` has handed over the whole batch. */
  endBatch(onTaken?: () => void): void {
    const last = this.#records.at(-1);
    if (last !== undefined) last.onTaken ??= onTaken;
    if (this.#bytes > replicationLimits.pendingBytes) this.clear();
  }

  clear(): void {
    this.#records = [];
    this.#bytes = 0;
  }

  /** Hands over the records up to `limitLsn`, one by one, until `isOver`. */
  take(limitLsn: number, isOver: () => boolean, use: (record: PendingRecord) => void): void {
    let count = 0;
    for (const record of this.#records) {
      if (record.lsn > limitLsn || isOver()) break;
      use(record);
      count += 1;
    }
    for (const { onTaken } of this.#remove(count)) onTaken?.();
  }

  /**
   * A seeded database may already contain the records of the first log file. Left here, they would hide later records
   * that never pass through this cache, such as the one that starts an epoch of this copy.
   */
  dropUpTo(appliedLsn: number): void {
    const next = this.#records.findIndex(({ lsn }) => lsn > appliedLsn);
    this.#remove(next === -1 ? this.#records.length : next);
  }

  #remove(count: number): readonly PendingRecord[] {
    const removed = this.#records.splice(0, count);
    for (const { frame } of removed) this.#bytes -= frame.length;
    return removed;
  }
}
