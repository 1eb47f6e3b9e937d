/**
 * A buffer that grows with the bytes that arrive, never with an announced size: a client that sends `{52428800}` and
 * stalls holds only a few bytes. Doubling keeps the work linear.
 */
const FIRST_BYTES = 256;
const NOTHING = Buffer.alloc(0);

export class GrowingBytes {
  #buffer: Buffer = NOTHING;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  append(bytes: Uint8Array): void {
    const needed = this.#length + bytes.length;
    if (needed > this.#buffer.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#buffer.length * 2, FIRST_BYTES));
      this.#buffer.copy(grown, 0, 0, this.#length);
      this.#buffer = grown;
    }
    this.#buffer.set(bytes, this.#length);
    this.#length = needed;
  }

  /** A view of the content, which an `append` after `clear` overwrites. */
  view(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  /** Keeps the memory for the next use. */
  clear(): void {
    this.#length = 0;
  }

  /** Hands the memory over to the caller, and starts empty. */
  take(): Buffer {
    const taken = this.view();
    this.#buffer = NOTHING;
    this.#length = 0;
    return taken;
  }
}
