/**
 * The framed form of a message: independent frames that each hold the same number of its bytes (the last one may hold
 * fewer), compressed or as they are. Log records and packs carry the same frames.
 *
 *     0  crc32  u32     4  data length  u32     8  logical length  u32     12  data, padded to a multiple of 8
 *
 * The data is compressed if it is shorter than the logical length. Several frames are followed by the frame table: a
 * frame of logical length 0, with the end of each frame as u32. It comes last because packs are append-only, and a
 * large message is written before its compressed size is known.
 *
 * The checksum covers the stored bytes, so a scrub or a backup need not decompress, and damage never reaches zstd. Its
 * seed is the message's checksum and the frame's logical offset, so an intact frame in the wrong place fails too.
 */
import { assert } from '../../base/assert.ts';
import type { Steps } from '../../base/async/turns.ts';
import { crc32 } from '../../base/checksum.ts';
import { discardOutput } from '../../base/discard.ts';
import { FRAME_BYTES, MAX_STORED_MESSAGE_BYTES } from '../limits.ts';
import { compressIfWorthwhile, decompress } from './zstd.ts';

/** The size and the checksum of a message as clients see it. */
export interface LogicalMessage {
  readonly sizeBytes: number;
  readonly crc32: number;
}

export interface FrameHead {
  readonly crc32: number;
  readonly dataBytes: number;
  readonly logicalBytes: number;
}

export const FRAME_HEAD_BYTES = 12;
export const FRAME_ALIGNMENT = 8;
/** The checksum covers everything after itself. */
export const FRAME_CRC_BYTES = 4;
export const TABLE_ENTRY_BYTES = 4;

/** With its head and padding. */
export function frameLength(dataBytes: number): number {
  return Math.ceil((FRAME_HEAD_BYTES + dataBytes) / FRAME_ALIGNMENT) * FRAME_ALIGNMENT;
}

export function tableLength(frames: number): number {
  return frames > 1 ? frameLength(frames * TABLE_ENTRY_BYTES) : 0;
}

export function frameSeed(message: LogicalMessage, offset: number): number {
  return (message.crc32 ^ offset) >>> 0;
}

/** The unverified head at the start of `bytes`, or undefined if no frame can have it. */
export function frameHeadOf(bytes: Buffer): FrameHead | undefined {
  if (bytes.length < FRAME_HEAD_BYTES) return undefined;
  const [dataBytes, logicalBytes] = [bytes.readUInt32LE(4), bytes.readUInt32LE(8)];
  const isPossible = logicalBytes <= FRAME_BYTES && dataBytes > 0 && dataBytes <= (logicalBytes || FRAME_BYTES);
  return isPossible ? { crc32: bytes.readUInt32LE(0), dataBytes, logicalBytes } : undefined;
}

/** The head of the frame at the start of `bytes`, if that frame is intact and belongs at the logical `offset`. */
export function verifyFrame(message: LogicalMessage, offset: number, bytes: Buffer): FrameHead | undefined {
  const head = frameHeadOf(bytes);
  if (head === undefined) return undefined;
  const end = frameLength(head.dataBytes);
  if (end > bytes.length || offset + head.logicalBytes > message.sizeBytes) return undefined;
  return crc32(bytes.subarray(FRAME_CRC_BYTES, end), frameSeed(message, offset)) === head.crc32 ? head : undefined;
}

/** The logical bytes of the frame at the start of `bytes`, possibly as a view of them. Undefined for damage. */
export function openFrame(message: LogicalMessage, offset: number, bytes: Buffer): Buffer | undefined {
  const head = verifyFrame(message, offset, bytes);
  if (head === undefined || head.logicalBytes === 0) return undefined;
  const data = bytes.subarray(FRAME_HEAD_BYTES, FRAME_HEAD_BYTES + head.dataBytes);
  return head.dataBytes === head.logicalBytes ? data : decompress(data, head.logicalBytes);
}

/** Encodes one message frame by frame. */
export class FrameWriter {
  readonly #message: LogicalMessage;
  readonly #frameBytes: number;
  readonly #ends: number[] = [];
  /** The logical bytes that were encoded so far, and the bytes that they became. */
  offset = 0;
  storedBytes = 0;

  constructor(message: LogicalMessage, frameBytes = FRAME_BYTES) {
    assert(frameBytes <= FRAME_BYTES, 'Readers accept no longer frames');
    this.#message = message;
    this.#frameBytes = frameBytes;
  }

  /** The room that `count` calls of `write` need at most. By default, all calls. */
  roomFor(count = Number.POSITIVE_INFINITY): number {
    const { sizeBytes } = this.#message;
    const frames = Math.ceil(sizeBytes / this.#frameBytes);
    const written = Math.min(count, frames);
    const overhead = written * (FRAME_HEAD_BYTES + FRAME_ALIGNMENT) + tableLength(frames);
    return Math.min(sizeBytes, written * this.#frameBytes) + overhead;
  }

  /** Writes the next frame to the start of `target`, and the table after the last one. Returns what it wrote. */
  write(bytes: Buffer, target: Buffer): Buffer {
    const { sizeBytes } = this.#message;
    assert(bytes.length === Math.min(this.#frameBytes, sizeBytes - this.offset), 'Frames have one length');
    const compressed = compressIfWorthwhile(bytes);
    let end = this.#seal(compressed ?? bytes, bytes.length, target);
    if (compressed !== undefined) discardOutput(compressed);
    this.offset += bytes.length;
    this.#ends.push(this.storedBytes + end);
    if (this.offset === sizeBytes && this.#ends.length > 1) end += this.#seal(this.#table(), 0, target.subarray(end));
    this.storedBytes += end;
    return target.subarray(0, end);
  }

  #table(): Buffer {
    const table = Buffer.allocUnsafe(this.#ends.length * TABLE_ENTRY_BYTES);
    for (const [index, end] of this.#ends.entries()) table.writeUInt32LE(end, index * TABLE_ENTRY_BYTES);
    return table;
  }

  #seal(data: Buffer, logicalBytes: number, target: Buffer): number {
    const end = frameLength(data.length);
    target.writeUInt32LE(data.length, 4);
    target.writeUInt32LE(logicalBytes, 8);
    target.set(data, FRAME_HEAD_BYTES);
    target.fill(0, FRAME_HEAD_BYTES + data.length, end);
    target.writeUInt32LE(crc32(target.subarray(FRAME_CRC_BYTES, end), frameSeed(this.#message, this.offset)), 0);
    return end;
  }
}

/** All frames of `bytes`, whose CRC-32 is `checksum`. The result begins with `leadBytes` for the caller to fill. */
export function* encodeFrames(bytes: Buffer, checksum: number, leadBytes = 0): Steps<Buffer> {
  const writer = new FrameWriter({ sizeBytes: bytes.length, crc32: checksum });
  const memory = Buffer.allocUnsafe(leadBytes + writer.roomFor());
  while (writer.offset < bytes.length) {
    if (writer.offset > 0) yield;
    const next = bytes.subarray(writer.offset, writer.offset + FRAME_BYTES);
    writer.write(next, memory.subarray(leadBytes + writer.storedBytes));
  }
  return memory.subarray(0, leadBytes + writer.storedBytes);
}

/** The message that `stored` holds, possibly as a view of it. Undefined if any byte of `stored` is wrong. */
export function* decodeFrames(message: LogicalMessage, stored: Buffer): Steps<Buffer | undefined> {
  const { sizeBytes } = message;
  if (sizeBytes > MAX_STORED_MESSAGE_BYTES) return undefined;
  let whole: Buffer | undefined;
  let [at, frames, checksum] = [0, 0, 0];
  for (let offset = 0; offset < sizeBytes; frames++) {
    if (frames > 0) yield;
    const bytes = openFrame(message, offset, stored.subarray(at));
    if (bytes === undefined) return undefined;
    whole ??= bytes.length === sizeBytes ? bytes : Buffer.allocUnsafe(sizeBytes);
    if (whole !== bytes) whole.set(bytes, offset);
    checksum = crc32(bytes, checksum);
    offset += bytes.length;
    at += frameLength(stored.readUInt32LE(at + 4));
  }
  if (frames > 1 && verifyFrame(message, sizeBytes, stored.subarray(at)) === undefined) return undefined;
  return at + tableLength(frames) === stored.length && checksum === message.crc32 ? whole : undefined;
}
