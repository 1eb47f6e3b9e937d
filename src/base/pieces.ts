/**
 * Bytes that are read piece by piece from a file or another process. Large messages are handled this way, so that
 * memory use is bounded by the size of a piece.
 */

import { assert } from './assert.ts';
import { Mutex } from './async/mutex.ts';
import { BYTES_PER_TURN, type YieldTurn } from './async/turns.ts';
import { crc32 } from './checksum.ts';

const NOTHING: Buffer = Buffer.alloc(0);

export interface Pieces {
  readonly sizeBytes: number;
  /**
   * Returns fewer than `length` bytes only at the end. It may read into `memory`, which must be large enough: new
   * buffers cause garbage collections. Rejects with a Problem if the bytes are unavailable.
   */
  readonly read: (offset: number, length: number, memory?: Buffer) => Promise<Buffer>;
}

/** A buffer, optionally followed by further pieces. */
export function piecesOf(first: Buffer, rest?: Pieces): Pieces {
  return {
    sizeBytes: first.length + (rest?.sizeBytes ?? 0),
    read: async (offset, length, memory) => {
      const here = first.subarray(offset, offset + length);
      if (rest === undefined || here.length === length) return here;
      if (here.length === 0) return rest.read(offset - first.length, length, memory);
      return Buffer.concat([here, await rest.read(0, length - here.length)]);
    },
  };
}

export function partOf({ read }: Pick<Pieces, 'read'>, start: number, end: number): Pieces {
  const sizeBytes = end - start;
  return {
    sizeBytes,
    read: (offset, length, memory) => read(start + offset, Math.max(0, Math.min(length, sizeBytes - offset)), memory),
  };
}

/**
 * Adapts a source that can only be read sequentially, in chunks of any length. Reads run one at a time. A read that
 * goes backwards, or follows a failed one, restarts the source.
 */
export function piecesInOrder(sizeBytes: number, begin: () => AsyncIterator<Buffer>): Pieces {
  let place: { readonly chunks: AsyncIterator<Buffer>; chunk: Buffer; start: number } | undefined;
  const mutex = new Mutex();
  const fill = async (offset: number, memory: Buffer): Promise<Buffer> => {
    const here = place !== undefined && place.start <= offset ? place : { chunks: begin(), chunk: NOTHING, start: 0 };
    place = undefined;
    for (let at = 0; at < memory.length;) {
      if (offset + at < here.start + here.chunk.length) at += here.chunk.copy(memory, at, offset + at - here.start);
      else {
        const next = await here.chunks.next();
        assert(next.done !== true, 'The source has as many bytes as its declared size');
        here.start += here.chunk.length;
        here.chunk = next.value;
      }
    }
    place = here;
    return memory;
  };
  return {
    sizeBytes,
    read: (offset, length, memory) => {
      const thereBytes = Math.max(0, Math.min(length, sizeBytes - offset));
      return mutex.run(() => fill(offset, memory?.subarray(0, thereBytes) ?? Buffer.allocUnsafeSlow(thereBytes)));
    },
  };
}

/** Iterates over all pieces, yielding to the event loop after each. A piece is valid until the next one. */
export async function* eachPiece({ sizeBytes, read }: Pieces, yieldTurn: YieldTurn): AsyncGenerator<Buffer> {
  const memory = Buffer.allocUnsafeSlow(Math.min(sizeBytes, BYTES_PER_TURN));
  for (let offset = 0; offset < sizeBytes; offset += BYTES_PER_TURN) {
    yield await read(offset, Math.min(BYTES_PER_TURN, sizeBytes - offset), memory);
    await yieldTurn();
  }
}

/** For a consumer that keeps the pieces: each has its own buffer. */
export async function* streamOfPieces({ sizeBytes, read }: Pieces, pieceBytes: number): AsyncGenerator<Buffer> {
  for (let offset = 0; offset < sizeBytes; offset += pieceBytes) {
    const memory = Buffer.allocUnsafeSlow(Math.min(pieceBytes, sizeBytes - offset));
    yield filled(memory, await read(offset, memory.length, memory));
  }
}

/** Reads everything into a new buffer, for code that cannot work on pieces. */
export async function wholeOf({ sizeBytes, read }: Pieces, yieldTurn: YieldTurn): Promise<Buffer> {
  const whole = Buffer.allocUnsafeSlow(sizeBytes);
  for (let offset = 0; offset < sizeBytes; offset += BYTES_PER_TURN) {
    if (offset > 0) await yieldTurn();
    const memory = whole.subarray(offset, offset + BYTES_PER_TURN);
    filled(memory, await read(offset, memory.length, memory));
  }
  return whole;
}

export async function crc32OfPieces(pieces: Pieces, yieldTurn: YieldTurn): Promise<number> {
  let checksum = 0;
  for await (const piece of eachPiece(pieces, yieldTurn)) checksum = crc32(piece, checksum);
  return checksum;
}

/** Returns `memory` with the result of a read, copying `piece` if the read did not use `memory`. */
export function filled(memory: Buffer, piece: Buffer): Buffer {
  assert(piece.length === memory.length, 'A read returns as many bytes as were requested');
  if (piece.buffer !== memory.buffer) piece.copy(memory);
  return memory;
}
