/**
 * Finds line ends four bytes at a time. Lines are short, and a `Buffer.indexOf` call costs more than scanning one:
 * three calls per line were a third of a hub's work for large mail.
 */
import { KIB } from '../../base/units.ts';

const [NUL, LF, CR] = [0, 0x0a, 0x0d];
/** NUL, LF and CR are below this value. */
const FIRST_PLAIN = 0x0e;
const EACH_FIRST_PLAIN = 0x0e_0e_0e_0e;
const EACH_HIGH_BIT = 0x80_80_80_80 | 0;
/** In a longer line `indexOf` is quicker. */
const SHORT_LINE_BYTES = 160;
/** A much longer string takes longer to allocate than to search. */
const TEXT_BYTES = 64 * KIB;

export class ControlBytes {
  readonly #bytes: Buffer;
  readonly #words: DataView;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The offset of the first byte between NUL and CR, starting at `from`. Returns `end` if there is none before it. */
  next(from: number, end: number): number {
    const words = this.#words;
    let at = from;
    for (; at + 4 <= end; at += 4) {
      const word = words.getInt32(at, true);
      // Subtracting from such a byte borrows, and sets a high bit that it did not have. Only the lowest mark is
      // reliable.
      const marks = (word - EACH_FIRST_PLAIN) & ~word & EACH_HIGH_BIT;
      if (marks !== 0) return at + ((31 - Math.clz32(marks & -marks)) >> 3);
    }
    for (; at < end; at++) if (words.getUint8(at) < FIRST_PLAIN) return at;
    return end;
  }

  /** The number of LFs from `from` up to `end`. A string's `indexOf` is twice as fast as a buffer's. */
  countLineFeeds(from: number, end: number): number {
    let count = 0;
    for (let start = from; start < end; start += TEXT_BYTES) {
      const text = this.#bytes.toString('latin1', start, Math.min(end, start + TEXT_BYTES));
      for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count += 1;
    }
    return count;
  }

  /** Whether the range has a NUL, or a CR or LF that is not part of a CR LF within it. */
  hasStray(from: number, end: number): boolean {
    const bytes = this.#bytes;
    for (let at = this.next(from, end); at < end; at = this.next(at + 1, end)) {
      const byte = bytes[at];
      if (byte === CR && at + 1 < end && bytes[at + 1] === LF) at += 1;
      else if (byte === CR || byte === LF || byte === NUL) return true;
    }
    return false;
  }

  /** As `indexOf(LF, from)`. */
  nextLineFeed(from: number): number {
    const bytes = this.#bytes;
    const end = Math.min(bytes.length, from + SHORT_LINE_BYTES);
    for (let at = this.next(from, end); at < end; at = this.next(at + 1, end)) if (bytes[at] === LF) return at;
    return bytes.indexOf(LF, end);
  }
}
