/** Reassembles large messages from their records, for repair and for a copy's quarantine. */
import type { Fact, FactOf } from '../facts.ts';
import { carriedMessages, withBytes } from './carried-messages.ts';
import { cameInPieces } from './piece-facts.ts';

export class GatheredPieces {
  /** By the message's id; each list is without a gap. */
  readonly #messages = new Map<number, { readonly sizeBytes: number; readonly pieces: Buffer[]; length: number }>();

  add({ isFirst, bodyId, sizeBytes, offset, bytes }: FactOf<'MessagePiece'>): void {
    if (isFirst) this.#messages.clear();
    if (offset === 0) this.#messages.set(bodyId, { sizeBytes, pieces: [], length: 0 });
    const message = this.#messages.get(bodyId);
    if (message?.length !== offset) return;
    message.pieces.push(bytes);
    message.length += bytes.length;
  }

  /** The same record with all bytes of its messages; undefined when pieces of one are missing. */
  whole(fact: Fact): Fact | undefined {
    const isWhole = carriedMessages(fact).every(({ bodyId, bytes }) => {
      const message = this.#messages.get(bodyId);
      return !cameInPieces(bytes) || (message !== undefined && message.length === message.sizeBytes);
    });
    if (!isWhole) return undefined;
    return withBytes(fact, ({ bodyId, bytes }) =>
      cameInPieces(bytes) ? Buffer.concat(this.#messages.get(bodyId)?.pieces ?? []) : bytes,
    );
  }
}
