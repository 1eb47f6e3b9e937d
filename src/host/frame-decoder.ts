/**
 * Cuts a byte stream into frames, without copying a frame more than once and without trusting its length. A large frame
 * gets its memory when it begins and is copied there as it comes: no turn copies it whole, and what has not come yet
 * was never touched, so it takes no memory.
 */
import { assert } from '../base/assert.ts';
import { networkLimits } from '../base/network.ts';
import { Problem } from '../base/problem.ts';

/** From here on a frame is large. */
const LARGE_FRAME_BYTES = 256 * 1024;

/** Problem('FrameTooLarge') */
export function checkFrameLength(length: number, maxBytes = networkLimits.maxFrameBytes): void {
  if (length > maxBytes)
    throw new Problem('FrameTooLarge', `Cannot accept a frame of ${length} bytes: the limit is ${maxBytes}`);
}

export class FrameDecoder {
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** A large frame of which `#filled` bytes have come. */
  #large: Buffer | undefined;
  #filled = 0;
  readonly #maxFrameBytes: number;

  constructor(maxFrameBytes = networkLimits.maxFrameBytes) {
    this.#maxFrameBytes = maxFrameBytes;
  }

  push(chunk: Buffer): void {
    const rest = this.#large === undefined ? chunk : chunk.subarray(this.#fill(this.#large, chunk));
    if (rest.length === 0) return;
    this.#chunks.push(rest);
    this.#bytes += rest.length;
  }

  #fill(large: Buffer, bytes: Buffer): number {
    const copied = bytes.copy(large, this.#filled);
    this.#filled += copied;
    return copied;
  }

  /** The next whole frame (empty = heartbeat), or undefined. Problem('FrameTooLarge') */
  next(): Buffer | undefined {
    if (this.#large !== undefined) return this.#takeLarge(this.#large);
    if (this.#bytes < 4) return undefined;
    const length = this.#peekLength();
    checkFrameLength(length, this.#maxFrameBytes);
    if (this.#bytes >= 4 + length) return this.#take(4 + length).subarray(4);
    if (length >= LARGE_FRAME_BYTES) this.#beginLarge(length);
    return undefined;
  }

  #beginLarge(length: number): void {
    this.#large = Buffer.allocUnsafeSlow(length);
    this.#filled = 0;
    this.#fill(this.#large, this.#take(this.#bytes).subarray(4));
  }

  #takeLarge(large: Buffer): Buffer | undefined {
    if (this.#filled < large.length) return undefined;
    this.#large = undefined;
    return large;
  }

  #peekLength(): number {
    const first = this.#chunks[0];
    if (first !== undefined && first.length >= 4) return first.readUInt32LE(0);
    const joined = Buffer.concat(this.#chunks);
    this.#chunks = [joined];
    return joined.readUInt32LE(0);
  }

  #take(length: number): Buffer {
    const first = this.#chunks[0];
    assert(first !== undefined, 'A frame that is whole has bytes');
    this.#bytes -= length;
    if (first.length >= length) {
      if (first.length === length) this.#chunks.shift();
      else this.#chunks[0] = first.subarray(length);
      return first.subarray(0, length);
    }
    const pieces: Buffer[] = [];
    let missing = length;
    let used = 0;
    for (const chunk of this.#chunks) {
      if (missing === 0) break;
      const piece = chunk.subarray(0, missing);
      pieces.push(piece);
      missing -= piece.length;
      if (piece.length === chunk.length) used += 1;
      else this.#chunks[used] = chunk.subarray(piece.length);
    }
    this.#chunks.splice(0, used);
    return Buffer.concat(pieces, length);
  }
}
