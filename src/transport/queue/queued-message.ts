/** A message of a hub's queue on its way in or out. A short one is in memory, a large one is read piece by piece. */

import type { YieldTurn } from '../../base/async/turns.ts';
import { type Pieces, partOf } from '../../base/pieces.ts';
import { KIB } from '../../base/units.ts';
import { type Delivery, decodeDelivery, encodeDelivery } from '../../mail/transit/delivery.ts';
import { asRemoteBytes, beginningOf, encodedInPieces } from '../../mail/transit/large-delivery.ts';

/** encodeDelivery's bytes, here or not. */
export type EncodedMessage = Buffer | Pieces;

export interface QueuedMessage {
  readonly deliveryId: Buffer;
  readonly encoded: EncodedMessage;
}

/** An attempt that is to be made. It may have another id than the message has in the queue (recipient-status.ts). */
export interface WaitingMessage {
  readonly deliveryId: Buffer;
  readonly delivery: Delivery;
}

export type Envelope = Pick<Delivery, 'deliveryId' | 'recipients' | 'acceptedMs'>;

/** The prefix of a large message that is kept in memory: more than a report shows of its header. */
const FIRST_BYTES = 128 * KIB;

/** A reader of the log need not yield: it already waits for the disk between pieces. */
export const noYield: YieldTurn = () => Promise.resolve();

export function sizeOfEncoded(encoded: EncodedMessage): number {
  return Buffer.isBuffer(encoded) ? encoded.length : encoded.sizeBytes;
}

/** Problem('Malformed'), and as of Pieces. */
export async function envelopeOf(encoded: EncodedMessage): Promise<Envelope> {
  return Buffer.isBuffer(encoded) ? decodeDelivery(encoded) : beginningOf(encoded, 0);
}

/** As read from the log. A large one is gone through, for its checksum. Problem('Malformed'), and as of Pieces. */
export async function deliveryOf(encoded: EncodedMessage): Promise<Delivery> {
  if (Buffer.isBuffer(encoded)) return decodeDelivery(encoded);
  const { sizeBytes, ...delivery } = await beginningOf(encoded, FIRST_BYTES);
  const message = partOf(encoded, encoded.sizeBytes - sizeBytes, encoded.sizeBytes);
  return { ...delivery, coming: await asRemoteBytes(message, noYield) };
}

/** A short one is copied, a large one is not. */
export function encodedOf(delivery: Delivery): EncodedMessage {
  return delivery.coming === undefined ? encodeDelivery(delivery) : encodedInPieces(delivery);
}
