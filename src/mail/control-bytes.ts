/**
 * Finds line ends in mail, four bytes at a step. Lines are short, and a call of `Buffer.indexOf` costs more than to
 * look through one: three such calls for each line were a third of a hub's work for large mail.
 */
const LF = 0x0a;
/** NUL, LF and CR are below it. */
const FIRST_PLAIN = 0x0e;
const EACH_FIRST_PLAIN = 0x0e_0e_0e_0e;
const EACH_HIGH_BIT = 0x80_80_80_80 | 0;
const EACH_LOW_BITS = 0x7f_7f_7f_7f;
const EACH_LF = 0x0a_0a_0a_0a;
const EACH_ONE = 0x01_01_01_01;
/** In a longer line `indexOf` is quicker. */
const SHORT_LINE_BYTES = 160;

export class ControlBytes {
  readonly #bytes: Buffer;
  readonly #words: DataView;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Where the first byte from NUL to CR stands, from `from` on. `end` when there is none before that. */
  next(from: number, end: number): number {
    const words = this.#words;
    let at = from;
    for (; at + 4 <= end; at += 4) {
      const word = words.getInt32(at, true);
      // Such a byte borrows, and so gets a high bit that it did not have. The lowest one that is marked is right.
      const marks = (word - EACH_FIRST_PLAIN) & ~word & EACH_HIGH_BIT;
      if (marks !== 0) return at + ((31 - Math.clz32(marks & -marks)) >> 3);
    }
    for (; at < end; at++) if (words.getUint8(at) < FIRST_PLAIN) return at;
    return end;
  }

  /** How many LF stand from `from` up to `end`. Twice as quick as to stop at each. */
  countLineFeeds(from: number, end: number): number {
    const words = this.#words;
    let count = 0;
    let at = from;
    while (at + 4 <= end) {
      // A count for each of the four places in a word. Their sum must fit into one byte.
      let counts = 0;
      for (const stop = Math.min(end - 3, at + 4 * 63); at < stop; at += 4) {
        const others = words.getInt32(at, true) ^ EACH_LF;
        // Only a byte that is 0 now has no high bit of its own, and gets none from the sum.
        counts += (~(((others & EACH_LOW_BITS) + EACH_LOW_BITS) | others) & EACH_HIGH_BIT) >>> 7;
      }
      count += Math.imul(counts, EACH_ONE) >>> 24;
    }
    for (; at < end; at++) if (words.getUint8(at) === LF) count += 1;
    return count;
  }

  /** As `indexOf(LF, from)`. */
  nextLineFeed(from: number): number {
    const bytes = this.#bytes;
    const end = Math.min(bytes.length, from + SHORT_LINE_BYTES);
    for (let at = this.next(from, end); at < end; at = this.next(at + 1, end)) if (bytes[at] === LF) return at;
    return bytes.indexOf(LF, end);
  }
}
