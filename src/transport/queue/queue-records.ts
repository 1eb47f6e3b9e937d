/**
 * The record kinds of the hub's own log, one per storage group: a message came in, all its recipients have it, or they
 * stand differently. The first three are those of the first release, and are still written: a hub that is taken back to
 * it reads its queue, and passes over the fourth, which costs attempts and no message. The last two are written only
 * when no hub can be taken back (queue-pieces.ts).
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { Problem } from '../../base/problem.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import type { RecipientStanding, RecipientState, Standing } from './standing.ts';

export const queueRecordKinds = {
  /** No payload: a log begins with a record. */
  started: 1,
  /** encodeDelivery's bytes. A second one with the same id replaces the first: the message was moved forward. */
  messageQueued: 2,
  /**
   * Delivery id · epoch of the copy that has it, 0 when it was withdrawn because the client was told no · retained u8.
   */
  messageConfirmed: 3,
  /** encodeStanding's bytes. The last one counts. */
  messageStands: 4,
  /** encodePiece's bytes. */
  messagePiece: 5,
  /** encodeInPieces' bytes. It counts as messageQueued does. */
  messageInPieces: 6,
} as const;

export interface Confirmation {
  readonly deliveryId: Buffer;
  readonly epoch: number;
  /** It belongs to the dumpster from now on. */
  readonly retained: boolean;
}

export function encodeConfirmation(confirmation: Confirmation): Buffer {
  return new ByteWriter(32)
    .raw(confirmation.deliveryId)
    .u64(confirmation.epoch)
    .u8(confirmation.retained ? 1 : 0)
    .finish();
}

/** Problem('Malformed') */
export function decodeConfirmation(payload: Uint8Array): Confirmation {
  const reader = new ByteReader(payload);
  const deliveryId = reader.raw(deliveryLimits.idBytes);
  const epoch = reader.u64();
  const retained = reader.u8() === 1;
  reader.end();
  return { deliveryId, epoch, retained };
}

export interface MessageStands {
  readonly deliveryId: Buffer;
  readonly standing: Standing;
  /** Hubs on whose disks the message lies, first the one that delivers it; none: on this one alone. */
  readonly hosts: readonly string[];
}

const STANDING_FORMAT = 1;
const STATES = ['waiting', 'delivered', 'refused'] as const;

/**
 * Format u8 · delivery id · refusals varint · nextAttemptMs u64 · expiresMs u64 · hosts · recipients, each: address ·
 * acceptedMs u64 · state u8 · epoch u64 of the copy that has it, or code varint and text of the refusal.
 */
export function encodeStanding({ deliveryId, standing, hosts }: MessageStands): Buffer {
  const { refusals, nextAttemptMs, expiresMs, recipients } = standing;
  const writer = new ByteWriter(64 + 128 * recipients.length).u8(STANDING_FORMAT).raw(deliveryId);
  writer.varint(refusals).u64(nextAttemptMs).u64(expiresMs).varint(hosts.length);
  for (const host of hosts) writer.string(host);
  writer.varint(recipients.length);
  for (const { address, acceptedMs, state } of recipients) {
    writer.string(address).u64(acceptedMs).u8(STATES.indexOf(state.kind));
    if (state.kind === 'delivered') writer.u64(state.epoch);
    if (state.kind === 'refused') writer.varint(state.reply.code).string(state.reply.text);
  }
  return writer.finish();
}

/** Problem('Malformed') */
export function decodeStanding(payload: Uint8Array): MessageStands {
  const reader = new ByteReader(payload);
  const format = reader.u8();
  if (format !== STANDING_FORMAT)
    throw new Problem('Malformed', `Cannot read how a queued message stands: format ${format} is unknown here`);
  const deliveryId = reader.raw(deliveryLimits.idBytes);
  const head = { refusals: reader.varint(), nextAttemptMs: reader.u64(), expiresMs: reader.u64() };
  const hosts = Array.from({ length: reader.count() }, () => reader.string());
  const recipients = Array.from({ length: reader.count() }, () => readRecipient(reader));
  reader.end();
  return { deliveryId, standing: { ...head, recipients }, hosts };
}

function readRecipient(reader: ByteReader): RecipientStanding {
  return { address: reader.string(), acceptedMs: reader.u64(), state: readState(reader) };
}

function readState(reader: ByteReader): RecipientState {
  const kind = STATES[reader.u8()];
  if (kind === 'waiting') return { kind };
  if (kind === 'delivered') return { kind, epoch: reader.u64() };
  if (kind === 'refused') return { kind, reply: { code: reader.varint(), text: reader.string() } };
  throw new Problem('Malformed', 'Cannot read how a queued message stands: unknown state of a recipient');
}
