/**
 * What hubs say to each other about queued messages: one takes a message, the other keeps its shadow
 * (queue-shadows.ts), and in async mode its place in the dumpster (shared-dumpster.ts). Each hub has a channel to every
 * other one, for its own messages.
 *
 * A body begins with the name of the storage group, a string.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { Problem } from '../../base/problem.ts';
import type { CallerRole } from '../../base/wire/callers.ts';
import type { Frame } from '../../base/wire/network.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { shadowLimits } from '../limits.ts';

export const SHADOW_SERVICE = 'queue';
/** Only hubs acknowledge mail, so only they may call. */
export const shadowCallers: readonly CallerRole[] = ['hub'];

export function shadowEndpoint(host: string): string {
  return `${host}/${SHADOW_SERVICE}`;
}

export const shadowMethods = {
  /** Then encodeDelivery's bytes. Answered when they are durable. */
  keep: 'keep',
  /**
   * The same for a large message: then only the length of these bytes, a varint. The other hub asks for them by
   * `piece`, on the same channel. One such message at a time.
   */
  keepLarge: 'keep-large',
  /** Offset and length, two varints, and no storage group. */
  piece: 'piece',
  /** Then ids: of all that the caller delivers and the other hub keeps. The answer has those that it lacks. */
  compare: 'compare',
  /** A notice with ids: they have arrived. */
  arrived: 'arrived',
  /** A notice: the sender finds the active copy, and delivers. */
  atWork: 'at-work',
  /**
   * Then ids: of messages in the caller's dumpster that the other hub keeps. The answer has those that it lacks. Only
   * a hub that knows this question is told the next two.
   */
  compareDumpster: 'compare-dumpster',
  /**
   * Then two varints, the epoch of the copy that has the message and the length of encodeDelivery's bytes, and these;
   * those of a large one are asked for by `piece`. Answered when it is durable in the dumpster.
   */
  keepRetained: 'keep-retained',
  /** A notice with an epoch, a varint, and an id: that copy has the message, and it belongs into the dumpster. */
  retained: 'retained',
} as const;

export interface ShadowMessage {
  readonly storageGroup: string;
  readonly rest: Buffer;
}

/** `varints` stand before the rest, which is not copied. */
export function encodeShadowMessage({ storageGroup, rest }: ShadowMessage, ...varints: readonly number[]): Frame {
  const writer = new ByteWriter(64).string(storageGroup);
  for (const value of varints) writer.varint(value);
  return [writer.finish(), rest];
}

/** Problem('Malformed'). The rest is a view into `body`. */
export function decodeShadowMessage(body: Uint8Array): ShadowMessage {
  const reader = new ByteReader(body);
  return { storageGroup: reader.string(), rest: reader.raw(reader.remaining) };
}

export function encodeIds(ids: readonly Buffer[]): Buffer {
  return Buffer.concat(ids);
}

/** Problem('Malformed') */
export function decodeIds(bytes: Buffer): readonly Buffer[] {
  const { idBytes } = deliveryLimits;
  const count = bytes.length / idBytes;
  if (!Number.isInteger(count) || count > shadowLimits.maxIds)
    throw new Problem('Malformed', `Cannot read message ids: ${bytes.length} bytes are not a valid list`);
  return Array.from({ length: count }, (_, at) => bytes.subarray(at * idBytes, (at + 1) * idBytes));
}
