/**
 * Keeps what a client has sent since its session's last resume state, to replay it to the next copy after a failover.
 * Each client has a small allowance. Larger input, such as an upload, draws on a budget that the whole front end
 * shares. If the budget is exhausted, the input is dropped and a failover closes that connection.
 */

import { Counts } from '../../base/shared/counts.ts';
import { KIB, MIB } from '../../base/units.ts';

export const replayLimits = {
  ownBytes: 64 * KIB,
  /** Shared by all clients beyond their `ownBytes`. The largest message fits. */
  sharedBytes: 64 * MIB,
  /** Shorter pieces are concatenated. */
  pieceBytes: 4 * KIB,
};

/** Shared by all connections of a front end. */
export class ReplayBudget {
  readonly #counts: Counts;

  constructor(counts = new Counts()) {
    this.#counts = counts;
  }

  get bytes(): number {
    return this.#counts.total('bytes');
  }

  /** A negative `change` releases bytes. Returns false, and takes nothing, if the budget would be exceeded. */
  take(change: number): boolean {
    if (change > 0) return this.#counts.take('bytes', replayLimits.sharedBytes, change);
    if (change < 0) this.#counts.add('bytes', change);
    return true;
  }
}

export class ReplayBuffer {
  readonly #budget: ReplayBudget;
  #pieces: Buffer[] = [];
  #keptBytes = 0;
  /** The bytes taken from the shared budget. */
  #takenBytes = 0;
  #sentBytes = 0;
  #acknowledgedBytes = 0;

  constructor(room: ReplayBudget) {
    this.#budget = room;
  }

  add(bytes: Buffer): void {
    this.#sentBytes += bytes.length;
    const last = this.#pieces.at(-1);
    const isShort = last !== undefined && last.length + bytes.length <= replayLimits.pieceBytes;
    if (isShort) this.#pieces[this.#pieces.length - 1] = Buffer.concat([last, bytes]);
    else this.#pieces.push(bytes);
    this.#keptBytes += bytes.length;
    if (!this.#updateBudget()) this.clear();
  }

  /** Drops the input that a resume state covers: the first `heardBytes` sent to the session. */
  acknowledge(heardBytes: number): void {
    this.#acknowledgedBytes = heardBytes;
    while (this.#keptBytes > this.#unacknowledgedBytes) {
      const first = this.#pieces[0] as Buffer;
      const heard = Math.min(first.length, this.#keptBytes - this.#unacknowledgedBytes);
      if (heard === first.length) this.#pieces.shift();
      else this.#pieces[0] = first.subarray(heard);
      this.#keptBytes -= heard;
    }
    this.#updateBudget();
  }

  /** Undefined if some of the input had to be dropped. */
  get pieces(): readonly Buffer[] | undefined {
    return this.#unacknowledgedBytes > this.#keptBytes ? undefined : this.#pieces;
  }

  clear(): void {
    this.#pieces = [];
    this.#keptBytes = 0;
    this.#updateBudget();
  }

  #updateBudget(): boolean {
    const needed = Math.max(0, this.#keptBytes - replayLimits.ownBytes);
    if (!this.#budget.take(needed - this.#takenBytes)) return false;
    this.#takenBytes = needed;
    return true;
  }

  get #unacknowledgedBytes(): number {
    return this.#sentBytes - this.#acknowledgedBytes;
  }
}
