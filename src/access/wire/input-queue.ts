/** Queues input, to be read by line or by count. Each byte is scanned once, however the input was split. */
import { GrowingBytes } from './growing-bytes.ts';

const LINE_FEED = 0x0a;
/** The largest line buffer that an idle connection keeps. */
const KEPT_LINE_BYTES = 4 * 1024;
/** Consumed chunks stay in the array until there are this many, and at least as many as unread ones. */
const KEPT_CHUNKS = 64;

export class InputQueue {
  #chunks: Buffer[] = [];
  #head = 0;
  #offset = 0;
  #pending = 0;
  readonly #line = new GrowingBytes();

  /** The unread bytes, including an incomplete line. */
  get length(): number {
    return this.#pending + this.#line.length;
  }

  push(bytes: Buffer): void {
    if (bytes.length === 0) return;
    this.#chunks.push(bytes);
    this.#pending += bytes.length;
  }

  /**
   * The next line with its line feed, as a view that is valid until the next call. Returns undefined while the line is
   * incomplete, and 'tooLong' once it exceeds `maxBytes`.
   */
  line(maxBytes: number): Buffer | 'tooLong' | undefined {
    for (;;) {
      const chunk = this.#chunks[this.#head];
      if (chunk === undefined) return undefined;
      const found = chunk.indexOf(LINE_FEED, this.#offset);
      const end = found < 0 ? chunk.length : found + 1;
      if (this.#line.length + end - this.#offset > maxBytes) return 'tooLong';
      this.#line.append(chunk.subarray(this.#offset, end));
      this.#advance(chunk, end);
      if (found < 0) continue;
      if (this.#line.length > KEPT_LINE_BYTES) return this.#line.take();
      const line = this.#line.view();
      this.#line.clear();
      return line;
    }
  }

  /** Returns 1 to `maxBytes` bytes, or undefined. Do not call it while a line is incomplete. */
  some(maxBytes: number): Buffer | undefined {
    const chunk = this.#chunks[this.#head];
    if (chunk === undefined || maxBytes === 0) return undefined;
    const end = Math.min(chunk.length, this.#offset + maxBytes);
    const taken = chunk.subarray(this.#offset, end);
    this.#advance(chunk, end);
    return taken;
  }

  drain(): Buffer {
    const rest = this.#chunks.slice(this.#head);
    if (rest[0] !== undefined) rest[0] = rest[0].subarray(this.#offset);
    const all = Buffer.concat([this.#line.take(), ...rest]);
    this.#chunks = [];
    this.#head = this.#offset = this.#pending = 0;
    return all;
  }

  #advance(chunk: Buffer, end: number): void {
    this.#pending -= end - this.#offset;
    this.#offset = end;
    if (end < chunk.length) return;
    this.#offset = 0;
    this.#head++;
    const left = this.#chunks.length - this.#head;
    if (left > 0 && (this.#head < KEPT_CHUNKS || this.#head < left)) return;
    this.#chunks = this.#chunks.slice(this.#head);
    this.#head = 0;
  }
}
