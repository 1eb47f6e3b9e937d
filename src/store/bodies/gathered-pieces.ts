/** Restores the logical bytes of the messages in records, from pieces and frames, for repair and for quarantine. */
import type { Fact, FactOf } from '../facts.ts';
import { type CarriedMessage, carriedMessages, withBytes } from './carried-messages.ts';
import { logicalBytesOf } from './framed-messages.ts';
import { openFrame } from './frames.ts';
import { cameInPieces } from './piece-facts.ts';

export class GatheredPieces {
  /** By the message's id; each list is without a gap. */
  readonly #messages = new Map<number, { readonly sizeBytes: number; readonly pieces: Buffer[]; length: number }>();

  add(piece: FactOf<'MessagePiece'>): void {
    const { isFirst, bodyId, sizeBytes, offset } = piece;
    if (isFirst) this.#messages.clear();
    if (offset === 0) this.#messages.set(bodyId, { sizeBytes, pieces: [], length: 0 });
    const message = this.#messages.get(bodyId);
    if (message?.length !== offset) return;
    const bytes = piece.storedOffset === undefined ? piece.bytes : openFrame(piece, offset, piece.bytes);
    if (bytes === undefined) return;
    message.pieces.push(bytes);
    message.length += bytes.length;
  }

  /** The same record with the logical bytes of its messages; undefined when pieces of one are missing or damaged. */
  whole(fact: Fact): Fact | undefined {
    const found = new Map<number, Buffer>();
    for (const message of carriedMessages(fact)) {
      const bytes = this.#bytesOf(message);
      if (bytes === undefined) return undefined;
      found.set(message.bodyId, bytes);
    }
    return withBytes(fact, ({ bodyId, bytes }) => found.get(bodyId) ?? bytes);
  }

  #bytesOf({ bodyId, bytes }: CarriedMessage): Buffer | undefined {
    if (!cameInPieces(bytes)) return logicalBytesOf(bytes);
    const message = this.#messages.get(bodyId);
    return message !== undefined && message.length === message.sizeBytes ? Buffer.concat(message.pieces) : undefined;
  }
}
