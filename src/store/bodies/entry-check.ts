/** Verifies the stored bytes of a pack entry in either form, in chunks cut anywhere. It never decompresses. */
import { crc32 } from '../../base/checksum.ts';
import {
  FRAME_CRC_BYTES,
  FRAME_HEAD_BYTES,
  frameHeadOf,
  frameLength,
  frameSeed,
  type LogicalMessage,
  TABLE_ENTRY_BYTES,
} from './frames.ts';

/** The bytes under one checksum: a frame, the frame table, or a whole message without frames. */
interface Section {
  leftBytes: number;
  crc32: number;
  readonly expected: number;
}

export class EntryCheck {
  state: 'open' | 'intact' | 'damaged' = 'open';
  /** The bytes after the entry's head that were taken so far. */
  seenBytes = 0;
  readonly #message: LogicalMessage;
  #frameHead: Buffer = Buffer.alloc(0);
  #section: Section | undefined;
  #offset = 0;
  #frames = 0;

  constructor(message: LogicalMessage, hasFrames: boolean) {
    this.#message = message;
    if (hasFrames) return;
    this.#section = { leftBytes: message.sizeBytes, crc32: 0, expected: message.crc32 };
    this.#offset = message.sizeBytes;
    if (message.sizeBytes === 0) this.#addToSection(this.#section, this.#frameHead);
  }

  /** Whether an intact frame has just ended, and more of the message is to come. */
  get isBetweenFrames(): boolean {
    const isInside = this.#section !== undefined || this.#frameHead.length > 0;
    return !isInside && this.#offset > 0 && this.#offset < this.#message.sizeBytes;
  }

  /** Takes the next bytes after the head, and returns how many of them belong to the entry. */
  add(chunk: Buffer): number {
    let at = 0;
    while (at < chunk.length && this.state === 'open') {
      const rest = chunk.subarray(at);
      at += this.#section === undefined ? this.#addToFrameHead(rest) : this.#addToSection(this.#section, rest);
    }
    this.seenBytes += at;
    return at;
  }

  #addToFrameHead(chunk: Buffer): number {
    const part = chunk.subarray(0, FRAME_HEAD_BYTES - this.#frameHead.length);
    this.#frameHead = Buffer.concat([this.#frameHead, part]);
    if (this.#frameHead.length === FRAME_HEAD_BYTES) this.#beginFrame(this.#frameHead);
    return part.length;
  }

  #beginFrame(bytes: Buffer): void {
    const head = frameHeadOf(bytes);
    const restBytes = this.#message.sizeBytes - this.#offset;
    const isTable = restBytes === 0;
    const isDue = isTable ? head?.dataBytes === this.#frames * TABLE_ENTRY_BYTES : head?.logicalBytes !== 0;
    if (head === undefined || !isDue || head.logicalBytes > restBytes) {
      this.state = 'damaged';
      return;
    }
    const checksum = crc32(bytes.subarray(FRAME_CRC_BYTES), frameSeed(this.#message, this.#offset));
    const leftBytes = frameLength(head.dataBytes) - FRAME_HEAD_BYTES;
    this.#section = { leftBytes, crc32: checksum, expected: head.crc32 };
    this.#frameHead = bytes.subarray(0, 0);
    this.#offset += head.logicalBytes;
    // After the table, no further one is due.
    this.#frames = isTable ? 0 : this.#frames + 1;
  }

  #addToSection(section: Section, chunk: Buffer): number {
    const part = chunk.subarray(0, section.leftBytes);
    section.crc32 = crc32(part, section.crc32);
    section.leftBytes -= part.length;
    if (section.leftBytes > 0) return part.length;
    this.#section = undefined;
    if (section.crc32 !== section.expected) this.state = 'damaged';
    else if (this.#offset === this.#message.sizeBytes && this.#frames <= 1) this.state = 'intact';
    return part.length;
  }
}
