/**
 * Writes a host's log to a file or terminal. Such writes cannot be non-blocking, and a hung disk would block the
 * serving thread, so they run on Node's pool, one at a time. The first line is written at once; a killed process loses
 * the lines queued behind it.
 */
import { EventEmitter } from 'node:events';
import { write, writeSync } from 'node:fs';
import type { Clock } from '../../base/clock.ts';

export class LogFile extends EventEmitter<Record<'error' | 'drop' | 'drain', []>> {
  readonly #descriptor: number;
  readonly #maxBytes: number;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #waiting: Buffer[] = [];
  /** With those of the write under way. */
  #unwrittenBytes = 0;
  #writingSinceMs: number | undefined;

  /** Beyond `maxBytes` that wait, lines are dropped. After an `error` they wait for the next line. */
  constructor(descriptor: number, maxBytes: number, clock: Pick<Clock, 'monotonicMs'>) {
    super();
    this.#descriptor = descriptor;
    this.#maxBytes = maxBytes;
    this.#clock = clock;
  }

  /** For how long the write under way has not come back. */
  get waitedMs(): number {
    return this.#writingSinceMs === undefined ? 0 : this.#clock.monotonicMs() - this.#writingSinceMs;
  }

  write(line: string): void {
    const bytes = Buffer.from(line);
    if (this.#unwrittenBytes + bytes.length > this.#maxBytes) return void this.emit('drop');
    if (bytes.length > 0) this.#waiting.push(bytes);
    this.#unwrittenBytes += bytes.length;
    this.#writeWaiting();
  }

  /** At the end of the process. False: the disk did not take them, and there is nobody to tell. */
  flush(): boolean {
    try {
      for (const bytes of this.#waiting.splice(0)) writeSync(this.#descriptor, bytes);
      return true;
    } catch {
      return false;
    }
  }

  #writeWaiting(): void {
    if (this.#writingSinceMs !== undefined || this.#waiting.length === 0) return;
    const bytes = Buffer.concat(this.#waiting.splice(0));
    this.#writingSinceMs = this.#clock.monotonicMs();
    write(this.#descriptor, bytes, (error, count) => {
      const writtenBytes = error === null ? count : 0;
      this.#writingSinceMs = undefined;
      this.#unwrittenBytes -= writtenBytes;
      if (writtenBytes < bytes.length) this.#waiting = [bytes.subarray(writtenBytes), ...this.#waiting];
      if (error !== null) this.emit('error');
      else if (this.#waiting.length === 0) this.emit('drain');
      else this.#writeWaiting();
    });
  }
}
