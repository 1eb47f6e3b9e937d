/**
 * What a client has said since its session was at rest. When the copy dies before it answers, the next one hears the
 * same again. Only the end of it is kept, up to a bound. Messages that are uploaded share theirs with those of all
 * other clients of the front end: for whom there is no room, the connection ends with its copy.
 */
import { KIB, MIB } from '../../base/units.ts';

export const replayLimits = {
  /** For each client. */
  ownBytes: 64 * KIB,
  /** For all of them, beyond that: the largest message has room. */
  sharedBytes: 64 * MIB,
  /** Shorter pieces are put together. */
  pieceBytes: 4 * KIB,
};

/** One for all connections of a front end. */
export class ReplayBudget {
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** `change`: less than 0 gives back. False: there is no room, and nothing was taken. */
  take(change: number): boolean {
    if (change > 0 && this.#bytes + change > replayLimits.sharedBytes) return false;
    this.#bytes += change;
    return true;
  }
}

export class ReplayBuffer {
  readonly #budget: ReplayBudget;
  #pieces: Buffer[] = [];
  #keptBytes = 0;
  /** Of the shared room. */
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

  /** The session was at rest when it had heard so much. What the client said since may be on its way. */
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

  /** Undefined: it was too much. */
  get pieces(): readonly Buffer[] | undefined {
    return this.#unacknowledgedBytes > this.#keptBytes ? undefined : this.#pieces;
  }

  /** Gives the room back. */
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
