/**
 * The record of a piece of a large message. Part of the table of facts.ts, whose rules hold here too: numbers and bytes
 * stay as they are for ever.
 *
 * The pieces stand in the log before the record that brings the message in, with other people's records between them.
 * In that record a mark stands for the message's bytes. So nobody's commit waits for more than a piece of a message
 * that is not his.
 */
import * as b from '../../base/binary.ts';
import { neededLevel } from '../../base/format-levels.ts';

const fields = {
  /** Nobody goes on with messages that came in pieces before, and that no record has brought in. */
  isFirst: b.boolean,
  /** The id, the length and the checksum of the whole message. */
  bodyId: b.varint,
  sizeBytes: b.varint,
  crc32: b.u32,
  /** Of the piece in the message. */
  offset: b.varint,
  bytes: b.bytes,
};

export const pieceKinds = { MessagePiece: { kind: 70, level: neededLevel.pieces, fields } };

/** Stands for the bytes of a message that came in pieces: no mail begins with a NUL. */
export const CAME_IN_PIECES = Buffer.of(0);

export function cameInPieces(bytes: Uint8Array): boolean {
  return bytes.length === 1 && bytes[0] === 0;
}
