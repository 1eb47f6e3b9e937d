/**
 * Long messages that come at once share one turn. Node reads up to 2 MiB from each socket before it goes on. With 64
 * quick senders that makes long turns, and a short message needs several. So a connection is read on only while the
 * turn has room. Otherwise it stands in line, and TCP makes its sender wait.
 */
import type { Clock } from '../clock.ts';

/** To take a byte from a socket, look at it and put it away is several times the work of copying it. */
export const READ_BYTES_A_TURN = 256 * 1024;

/** One for all connections of a process, since they have one thread. */
export class ReadScheduler {
  readonly #clock: Pick<Clock, 'after'>;
  /** At most one for each connection. */
  readonly #waiting: { readonly bytes: number; readonly readOn: () => void }[] = [];
  #spentBytes = 0;
  #isPlanned = false;

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  /** A connection has made the work of `bytes`, and is likely to make as much with its next chunk. */
  spend(bytes: number, readOn: () => void): void {
    this.#spentBytes += bytes;
    this.#plan();
    if (this.#spentBytes < READ_BYTES_A_TURN && this.#waiting.length === 0) readOn();
    else this.#waiting.push({ bytes, readOn });
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#clock.after(0, () => this.#nextTurn());
  }

  #nextTurn(): void {
    this.#isPlanned = false;
    this.#spentBytes = 0;
    let count = 0;
    for (let bytes = 0; bytes < READ_BYTES_A_TURN && count < this.#waiting.length; count++)
      bytes += this.#waiting[count]?.bytes ?? 0;
    for (const { readOn } of this.#waiting.splice(0, count)) readOn();
    if (this.#waiting.length > 0) this.#plan();
  }
}
