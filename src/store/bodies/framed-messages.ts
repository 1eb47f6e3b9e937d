/**
 * Messages in frames (frames.ts) as log records carry them, from schema 19 on. The field for a message's bytes then
 * holds a marker, the logical length and checksum, and the frames, which every copy appends to its pack unchanged.
 *
 *     0  marker  8 bytes     8  length  u32     12  crc32  u32     16  frames
 */
import { runToEnd, type Steps } from '../../base/async/turns.ts';
import { crc32 } from '../../base/checksum.ts';
import { decodeFrames, encodeFrames, type LogicalMessage } from './frames.ts';

export interface FramedMessage extends LogicalMessage {
  readonly frames: Buffer;
}

/** By the plain bytes: their framed form, made before the change that records them. */
export type PreparedFrames = ReadonlyMap<Buffer, Buffer>;

/** No mail begins with a NUL, and a head (contents.ts) continues with a digit. */
const MARKER = Buffer.from('\0frames\0');
const LEAD_BYTES = 16;

/** Bytes that begin like a framed message are framed at any size, so that they are never taken for one. */
export function needsFrames(bytes: Buffer, leastBytes: number): boolean {
  return bytes.length >= leastBytes || framedMessageOf(bytes) !== undefined;
}

export function* frameMessage(bytes: Buffer): Steps<Buffer> {
  const checksum = crc32(bytes);
  const framed = yield* encodeFrames(bytes, checksum, LEAD_BYTES);
  framed.set(MARKER);
  framed.writeUInt32LE(bytes.length, 8);
  framed.writeUInt32LE(checksum, 12);
  return framed;
}

/** Undefined if a record carries these bytes as they are. */
export function framedMessageOf(carried: Buffer): FramedMessage | undefined {
  if (carried[0] !== 0 || carried.length <= LEAD_BYTES || !MARKER.equals(carried.subarray(0, MARKER.length)))
    return undefined;
  return { sizeBytes: carried.readUInt32LE(8), crc32: carried.readUInt32LE(12), frames: carried.subarray(LEAD_BYTES) };
}

/** The message that a record carries in either form. Undefined if its frames are damaged. */
export function logicalBytesOf(carried: Buffer): Buffer | undefined {
  const framed = framedMessageOf(carried);
  return framed === undefined ? carried : runToEnd(decodeFrames(framed, framed.frames));
}
