/**
 * Delivers a large message in pieces. The envelope and the first bytes go ahead, and the receiver pulls the rest, so no
 * more is in flight than is being written.
 */

import type { YieldTurn } from '../../base/async/turns.ts';
import { asBuffer, ByteWriter } from '../../base/bytes.ts';
import { crc32OfPieces, type Pieces, piecesOf, wholeOf } from '../../base/pieces.ts';
import { isProblem } from '../../base/problem.ts';
import { KIB } from '../../base/units.ts';
import { type Frame, frameLength, frameParts } from '../../base/wire/network.ts';
import {
  type Delivery,
  decodeAnnouncedDelivery,
  decodeDelivery,
  encodeBeforeMessage,
  type RemoteBytes,
} from './delivery.ts';

/** The bytes of the message that are sent ahead: enough to see how it begins. */
export const FIRST_BYTES = 1_024;

/** The encoded fields before a message are rarely longer. */
const USUAL_HEAD_BYTES = 32 * KIB;

export interface LargeDelivery {
  /** Everything before the message. */
  readonly head: Uint8Array;
  readonly message: RemoteBytes;
}

/**
 * A delivery as it is passed to a copy: encodeDelivery's bytes, possibly in parts, or a message that is not in memory.
 */
export type Parcel = Frame | LargeDelivery;

/** The message is not copied. */
export function parcelOf(delivery: Delivery): Parcel {
  const head = encodeBeforeMessage(delivery);
  return delivery.remote === undefined ? [head, delivery.bytes] : { head, message: delivery.remote };
}

/** The bytes that encodeDelivery would return, without copying the message. */
export function encodedInPieces(delivery: Delivery): Pieces {
  return piecesOf(encodeBeforeMessage(delivery), delivery.remote ?? piecesOf(delivery.bytes));
}

/**
 * Reads the start of an encoded delivery: its fields, which include the message's length, and at least `firstBytes` of
 * the message. Problem('Malformed'), and those of Pieces.
 */
export async function beginningOf(
  encoded: Pieces,
  firstBytes: number,
): Promise<Delivery & { readonly sizeBytes: number }> {
  for (let length = USUAL_HEAD_BYTES + firstBytes; ; length *= 2) {
    const isAll = length >= encoded.sizeBytes;
    const bytes = await encoded.read(0, length);
    try {
      const delivery = decodeAnnouncedDelivery(bytes);
      if (isAll || delivery.bytes.length >= firstBytes) return delivery;
    } catch (error) {
      if (isAll || !isProblem(error, 'Malformed')) throw error;
    }
  }
}

export function isInMemory(parcel: Parcel): parcel is Frame {
  return !('message' in parcel);
}

export function parcelBytes(parcel: Parcel): number {
  return isInMemory(parcel) ? frameLength(parcel) : parcel.head.length + parcel.message.sizeBytes;
}

/** Reads the whole message to compute its checksum. Throws the Problems of Pieces. */
export async function asRemoteBytes(pieces: Pieces, yieldTurn: YieldTurn): Promise<RemoteBytes> {
  return { ...pieces, crc32: await crc32OfPieces(pieces, yieldTurn) };
}

/** Converts a parcel for a copy that accepts deliveries in pieces. */
export async function asLarge(parcel: Parcel, yieldTurn: YieldTurn): Promise<LargeDelivery> {
  if (!isInMemory(parcel)) return parcel;
  const [first = Buffer.alloc(0), second] = frameParts(parcel);
  const bytes = second === undefined ? decodeDelivery(first).bytes : asBuffer(second);
  const head = second === undefined ? first.subarray(0, first.length - bytes.length) : first;
  return { head, message: await asRemoteBytes(piecesOf(bytes), yieldTurn) };
}

/** Converts a parcel for a copy that does not accept deliveries in pieces. Throws the Problems of Pieces. */
export async function asFrame(parcel: Parcel, yieldTurn: YieldTurn): Promise<Frame> {
  return isInMemory(parcel) ? parcel : [parcel.head, await wholeOf(parcel.message, yieldTurn)];
}

/**
 * Encodes the message's CRC-32 (u32), the delivery's fields, and the message's first bytes. Throws the Problems of
 * Pieces.
 */
export async function announceDelivery({ head, message }: LargeDelivery): Promise<Frame> {
  return [new ByteWriter(4).u32(message.crc32).finish(), head, await message.read(0, FIRST_BYTES)];
}

/** `readerOf` returns the function that fetches ranges of a message of that size. Problem('Malformed') */
export function readAnnouncement(encoded: Buffer, readerOf: (sizeBytes: number) => RemoteBytes['read']): Delivery {
  const { sizeBytes, ...delivery } = decodeAnnouncedDelivery(encoded.subarray(4));
  return { ...delivery, remote: { sizeBytes, crc32: encoded.readUInt32LE(0), read: readerOf(sizeBytes) } };
}
