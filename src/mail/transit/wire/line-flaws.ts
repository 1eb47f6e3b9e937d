/** Detects bytes and lines that SMTP may be unable to carry, in input that is cut anywhere. */
import { isAscii } from 'node:buffer';
import { MAX_LINE_BYTES } from '../../limits.ts';

const LF = 0x0a;
const CR = 0x0d;

export class LineFlaws {
  hasLongLine = false;
  hasEightBit = false;
  /** The length of the unfinished line. */
  #lineBytes = 0;

  add(piece: Buffer): this {
    this.hasEightBit ||= !isAscii(piece);
    // From each line start to the last line end within reach: short lines are not visited one by one.
    for (let start = -this.#lineBytes; !this.hasLongLine && piece.length > 0;) {
      const from = Math.max(0, start);
      const reach = start + MAX_LINE_BYTES + 2;
      const lineFeed = piece.subarray(from, reach).lastIndexOf(LF);
      if (lineFeed === -1) {
        this.#lineBytes = piece.length - start;
        this.hasLongLine = this.#lineBytes - (piece.at(-1) === CR ? 1 : 0) > MAX_LINE_BYTES;
        break;
      }
      start = from + lineFeed + 1;
    }
    return this;
  }
}
