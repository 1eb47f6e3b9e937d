/**
 * Decompresses Dovecot's LZ4 files: a magic string, the maximum chunk size, and then chunks, each with its length and
 * one LZ4 block. Sizes are 32-bit big-endian. A block is a series of sequences: literals, then a match that repeats
 * earlier output.
 */
import { MIB } from '../../base/units.ts';
export const DOVECOT_LZ4 = Buffer.from('Dovecot-LZ4\x0d\x2a\x9b\xc5', 'latin1');

/** Dovecot does not read larger chunks. */
const MAX_CHUNK_BYTES = MIB;
const SIZE_BYTES = 4;
const LEAST_MATCH_BYTES = 4;

/** Throws a RangeError if the output exceeds `maxBytes`, and an Error if the input is damaged. */
export function unpackDovecotLz4(bytes: Buffer, maxBytes: number): Buffer {
  const sizeAt = (at: number): number => (at + SIZE_BYTES <= bytes.length ? bytes.readUInt32BE(at) : damaged());
  const chunkBytes = sizeAt(DOVECOT_LZ4.length);
  const room = Buffer.allocUnsafe(chunkBytes <= MAX_CHUNK_BYTES ? chunkBytes : damaged());
  const chunks: Buffer[] = [];
  let totalBytes = 0;
  for (let at = DOVECOT_LZ4.length + SIZE_BYTES; at < bytes.length;) {
    const end = at + SIZE_BYTES + sizeAt(at);
    if (end > bytes.length) damaged();
    const length = unpackBlock(bytes.subarray(at + SIZE_BYTES, end), room);
    totalBytes += length;
    if (totalBytes > maxBytes) throw new RangeError('too large');
    chunks.push(Buffer.from(room.subarray(0, length)));
    at = end;
  }
  return Buffer.concat(chunks);
}

/** Decompresses a block into `room`, and returns the number of bytes written. */
function unpackBlock(block: Buffer, room: Buffer): number {
  let at = 0;
  let filled = 0;
  const next = (): number => block[at++] ?? damaged();
  const lengthFrom = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = next();
    return length;
  };
  for (;;) {
    const token = next();
    const literals = lengthFrom(token >> 4);
    if (at + literals > block.length || filled + literals > room.length) damaged();
    filled += block.copy(room, filled, at, at + literals);
    at += literals;
    if (at === block.length) return filled;
    const distance = next() | (next() << 8);
    const end = filled + lengthFrom(token & 15) + LEAST_MATCH_BYTES;
    if (distance === 0 || distance > filled || end > room.length) damaged();
    // Byte by byte: a match may repeat what it has just written.
    for (; filled < end; filled++) room[filled] = room[filled - distance] as number;
  }
}

function damaged(): never {
  throw new Error('a chunk is cut off or malformed');
}
