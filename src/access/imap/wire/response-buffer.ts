/**
 * Builds responses directly as bytes. A response may cover a hundred thousand messages, and a string for each would
 * cost more than all the lookups.
 */

import type { BufferPool } from '../../../base/buffer-pool.ts';
import { asBuffer } from '../../../base/bytes.ts';
import { rawText, rawTextBytes } from '../../../mail/message/encoding/raw-text.ts';
import { MAX_QUOTED_BYTES, string } from './print.ts';

const MIN_BYTES = 1_024;
/** From this size on, a pooled block is worthwhile. */
const MIN_BLOCK_BYTES = 32 * 1_024;
const NOTHING = Buffer.alloc(0);
/** A 32-bit number with its leading space. */
const MAX_NUMBER_BYTES = 11;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACE = 0x20;
const TILDE = 0x7e;
const [DIGIT_0, SMALL_A, SMALL_Z] = [0x30, 0x61, 0x7a];
const CASE = 0x20;
/** Up to this value, V8 uses integer division. */
const MAX_SMALL = 0x3fff_ffff;

export class ResponseBuffer {
  readonly #blocks: BufferPool | undefined;
  #bytes: Buffer = NOTHING;
  /** Whether `#bytes` is a pooled block, which the caller of `take` must return. */
  #isBlock = false;
  #start = 0;
  #end = 0;
  /** Slightly more than the last `take` returned, as an estimate for the next one. */
  #usualBytes = MIN_BYTES;

  constructor(blocks?: BufferPool) {
    this.#blocks = blocks;
  }

  get length(): number {
    return this.#end - this.#start;
  }

  /** Returns what was written since the last call. Those bytes no longer change. */
  take(): Buffer {
    const taken = this.#bytes.subarray(this.#start, this.#end);
    this.#usualBytes = Math.ceil(taken.length / MIN_BYTES + 1) * MIN_BYTES;
    this.#start = this.#end;
    if (this.#isBlock) this.#begin(NOTHING, false);
    return taken;
  }

  /** Call it after `take`. The free space is part of Node's shared pool, of which an idle session would pin 64 KiB. */
  release(): void {
    this.#begin(NOTHING, false);
  }

  #begin(bytes: Buffer, isBlock: boolean): void {
    this.#bytes = bytes;
    this.#isBlock = isBlock;
    this.#start = 0;
    this.#end = 0;
  }

  /** Truncates to `length` bytes. */
  cut(length: number): void {
    this.#end = this.#start + length;
  }

  /** Returns a buffer with space for `bytes` more after `#end`. */
  #room(bytes: number): Buffer {
    if (this.#end + bytes <= this.#bytes.length) return this.#bytes;
    const written = this.#bytes.subarray(this.#start, this.#end);
    const leastBytes = written.length + bytes;
    const wantedBytes = Math.max(this.#usualBytes, 2 * written.length, leastBytes);
    const hasBlock = wantedBytes >= MIN_BLOCK_BYTES && leastBytes <= (this.#blocks?.blockBytes ?? 0);
    const block = hasBlock ? this.#blocks?.take() : undefined;
    const grown = block ?? Buffer.allocUnsafe(wantedBytes);
    grown.set(written);
    if (this.#isBlock) this.#blocks?.giveBack(this.#bytes);
    this.#begin(grown, block !== undefined);
    this.#end = written.length;
    return grown;
  }

  /** Bytes of an unknown charset are written unchanged (mail/message/encoding/raw-text.ts). */
  text(text: string): void {
    const bytes = this.#room(text.length);
    for (let [index, at] = [0, this.#end]; index < text.length; index++, at++) {
      const code = text.charCodeAt(index);
      if (code > TILDE) return this.bytes(rawTextBytes(text));
      bytes[at] = code;
    }
    this.#end += text.length;
  }

  bytes(bytes: Uint8Array): void {
    this.#room(bytes.length).set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** Appends a short range in a loop, which is cheaper than a native copy. */
  part(source: Uint8Array, start: number, end: number): void {
    const bytes = this.#room(end - start);
    for (let [from, at] = [start, this.#end]; from < end; from++, at++) bytes[at] = source[from] ?? 0;
    this.#end += end - start;
  }

  /** Copies the content from `start` on into `target` at offset `at`. */
  copy(start: number, target: Uint8Array, at: number): void {
    target.set(this.#bytes.subarray(this.#start + start, this.#end), at);
  }

  /** `value` must not be negative. */
  number(value: number): void {
    if (value > MAX_SMALL) return this.text(String(value));
    let digits = 1;
    for (let rest = value; rest >= 10; rest = (rest / 10) | 0) digits += 1;
    const bytes = this.#room(digits);
    this.#end += digits;
    let rest = value;
    for (let at = this.#end - 1; digits > 0; digits--, at--) {
      const tenth = (rest / 10) | 0;
      bytes[at] = DIGIT_0 + rest - tenth * 10;
      rest = tenth;
    }
  }

  /** Writes each number after a space. A search may return a hundred thousand. */
  numbers(numbers: Uint32Array): void {
    const bytes = this.#room(numbers.length * MAX_NUMBER_BYTES);
    let end = this.#end;
    for (let index = 0; index < numbers.length; index++) {
      let rest = numbers[index] ?? 0;
      bytes[end] = SPACE;
      const first = end + 1;
      end += 2;
      for (let least = 10; least <= rest; least *= 10) end += 1;
      for (let at = end - 1; at >= first; at--) {
        const tenth = (rest / 10) | 0;
        bytes[at] = DIGIT_0 + rest - tenth * 10;
        rest = tenth;
      }
    }
    this.#end = end;
  }

  /** Appends a copy of the content from `start` to `end`. */
  again(start: number, end: number): void {
    const bytes = this.#room(end - start);
    bytes.copyWithin(this.#end, this.#start + start, this.#start + end);
    this.#end += end - start;
  }

  /** Like `string` in print.ts, for raw header bytes, optionally in upper case. */
  string(source: Uint8Array, start: number, end: number, isUpper = false): void {
    if (end - start <= MAX_QUOTED_BYTES && this.#quoted(source, start, end, isUpper)) return;
    const text = rawText(asBuffer(source), start, end);
    this.text(string(isUpper ? text.toUpperCase() : text));
  }

  /** Returns false if a quoted string cannot hold the bytes. */
  #quoted(source: Uint8Array, start: number, end: number, isUpper: boolean): boolean {
    const bytes = this.#room(2 * (end - start) + 2);
    let at = this.#end;
    bytes[at++] = QUOTE;
    for (let index = start; index < end; index++) {
      const byte = source[index] ?? 0;
      if (byte < SPACE || byte > TILDE) return false;
      if (byte === QUOTE || byte === BACKSLASH) bytes[at++] = BACKSLASH;
      bytes[at++] = isUpper && byte >= SMALL_A && byte <= SMALL_Z ? byte - CASE : byte;
    }
    bytes[at++] = QUOTE;
    this.#end = at;
    return true;
  }
}
