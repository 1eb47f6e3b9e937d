/**
 * The record of a piece of a large message. Part of the table of facts.ts, whose rules hold here too: numbers and bytes
 * stay as they are for ever.
 *
 * The pieces stand in the log before the record that brings the message in, with other people's records between them.
 * In that record a mark stands for the message's bytes. So nobody's commit waits for more than a piece of a message
 * that is not his.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { readBoolean, writeBoolean } from '../database/fact-fields.ts';

export interface MessagePiece {
  readonly type: 'MessagePiece';
  /** Nobody goes on with messages that came in pieces before, and that no record has brought in. */
  readonly isFirst: boolean;
  /** The id, the length and the checksum of the whole message. */
  readonly bodyId: number;
  readonly sizeBytes: number;
  readonly crc32: number;
  /** Of the piece in the message. */
  readonly offset: number;
  readonly bytes: Buffer;
}

export const pieceKinds = {
  MessagePiece: {
    kind: 70,
    level: neededLevel.pieces,
    write(writer: ByteWriter, fact: MessagePiece): void {
      writeBoolean(writer, fact.isFirst);
      writer.varint(fact.bodyId).varint(fact.sizeBytes).u32(fact.crc32).varint(fact.offset).bytes(fact.bytes);
    },
    read: (reader: ByteReader): MessagePiece => ({
      type: 'MessagePiece',
      isFirst: readBoolean(reader),
      bodyId: reader.varint(),
      sizeBytes: reader.varint(),
      crc32: reader.u32(),
      offset: reader.varint(),
      bytes: reader.bytes(),
    }),
  },
};

/** Stands for the bytes of a message that came in pieces: no mail begins with a NUL. */
export const CAME_IN_PIECES = Buffer.of(0);

export function cameInPieces(bytes: Uint8Array): boolean {
  return bytes.length === 1 && bytes[0] === 0;
}
