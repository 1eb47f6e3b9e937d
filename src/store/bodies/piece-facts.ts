/**
 * The record for a piece of a large message. The rules of facts.ts apply. The pieces precede the message's final
 * record, which holds a marker instead of the bytes. Other records come in between, so no commit waits for more than a
 * piece.
 */
import * as b from '../../base/binary.ts';

const fields = {
  /** Nobody goes on with messages that came in pieces before, and that no record has brought in. */
  isFirst: b.boolean,
  /** The id, the length and the checksum of the whole message. */
  bodyId: b.varint,
  sizeBytes: b.varint,
  crc32: b.u32,
  /** The piece's offset in the message. */
  offset: b.varint,
  bytes: b.bytes,
};

export const pieceKinds = { MessagePiece: { kind: 70, fields } };

/** `bytes` is a frame (frames.ts), and after the last one the frame table. `storedOffset` counts the stored bytes. */
export const framedPiece = { kind: 71, fields: { storedOffset: b.varint, ...fields } };

/** Stands for the bytes of a message that came in pieces: no mail begins with a NUL. */
export const CAME_IN_PIECES = Buffer.of(0);

export function cameInPieces(bytes: Uint8Array): boolean {
  return bytes.length === 1 && bytes[0] === 0;
}
