/**
 * A large message on its way into mailboxes. What is said about it goes ahead, with its first bytes, and whoever takes
 * it asks for the rest piece by piece: so no more of it is under way than is being written.
 */
import { ByteWriter } from '../base/bytes.ts';
import { type Frame, frameParts } from '../base/network.ts';
import { crc32InTurns, type GiveWay } from '../base/turns.ts';
import { type ComingBytes, type Delivery, decodeAnnouncedDelivery, decodeDelivery } from './delivery.ts';

/** Enough to see how it begins. */
const FIRST_BYTES = 1_024;

export interface SplitDelivery {
  /** Everything before the message. */
  readonly head: Uint8Array;
  readonly bytes: Buffer;
}

/** `encoded`: as of encodeDelivery, or its parts. */
export function splitDelivery(encoded: Frame): SplitDelivery {
  const [first = Buffer.alloc(0), second] = frameParts(encoded);
  if (second !== undefined) return { head: first, bytes: Buffer.from(second.buffer, second.byteOffset, second.length) };
  const { bytes } = decodeDelivery(first);
  return { head: first.subarray(0, first.length - bytes.length), bytes };
}

/** crc32 of the message u32 · what stands before it · its first bytes. */
export async function announceDelivery({ head, bytes }: SplitDelivery, giveWay: GiveWay): Promise<Frame> {
  const checksum = await crc32InTurns(bytes, giveWay);
  return [new ByteWriter(4).u32(checksum).finish(), head, bytes.subarray(0, FIRST_BYTES)];
}

/** `readerOf` gives what asks for a message of that size. Problem('Malformed') */
export function readAnnouncement(encoded: Buffer, readerOf: (sizeBytes: number) => ComingBytes['read']): Delivery {
  const { sizeBytes, ...delivery } = decodeAnnouncedDelivery(encoded.subarray(4));
  return { ...delivery, coming: { sizeBytes, crc32: encoded.readUInt32LE(0), read: readerOf(sizeBytes) } };
}
