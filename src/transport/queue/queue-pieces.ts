/**
 * A large message in the log of a queue: its bytes in records of their own, with other mail between them, and at last a
 * record that names them. Only that one counts. Pieces without it are nobody's, and go with their files.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { DELIVERY_HEAD_BYTES } from '../../mail/transit/delivery.ts';

export interface QueuePiece {
  /** The record before the first piece of its message. No two messages have the same. */
  readonly fromLsn: number;
  readonly bytes: Buffer;
}

export interface MessageInPieces {
  /** The beginning of encodeDelivery's bytes, which says whose they are. */
  readonly head: Buffer;
  readonly fromLsn: number;
  /** Of all pieces together. */
  readonly sizeBytes: number;
}

/** fromLsn u64 · bytes up to the end. */
export function encodePiece({ fromLsn, bytes }: QueuePiece): Buffer {
  return new ByteWriter(8 + bytes.length).u64(fromLsn).raw(bytes).finish();
}

/** Problem('Malformed'). The bytes are a view of `payload`. */
export function decodePiece(payload: Buffer): QueuePiece {
  const reader = new ByteReader(payload);
  return { fromLsn: reader.u64(), bytes: reader.raw(reader.remaining) };
}

/** head · fromLsn u64 · sizeBytes u32. So it begins as the record of a whole message does. */
export function encodeInPieces({ head, fromLsn, sizeBytes }: MessageInPieces): Buffer {
  return new ByteWriter(64).raw(head).u64(fromLsn).u32(sizeBytes).finish();
}

/** Problem('Malformed') */
export function decodeInPieces(payload: Buffer): MessageInPieces {
  const reader = new ByteReader(payload);
  const message = { head: reader.raw(DELIVERY_HEAD_BYTES), fromLsn: reader.u64(), sizeBytes: reader.u32() };
  reader.end();
  return message;
}
