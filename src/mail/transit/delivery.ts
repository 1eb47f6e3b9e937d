/**
 * A message on its way into mailboxes: what the hub hands to a storage group, what its queue keeps, and what comes
 * back. One binary form serves the wire and the hub's log, so a message that waited in the queue arrives exactly as
 * it would have at first.
 */
import { assert } from '../../base/assert.ts';
import { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import type { Pieces } from '../../base/pieces.ts';
import { Problem } from '../../base/problem.ts';

export interface Delivery {
  /** 16 bytes; the same for every attempt to deliver this message to these recipients. */
  readonly deliveryId: Buffer;
  /** When the hub accepted it; the same for every attempt. */
  readonly acceptedMs: number;
  /** Envelope sender, '' for the null sender. */
  readonly sender: string;
  /** Addresses of the mailboxes that are to have it. */
  readonly recipients: readonly string[];
  /** encodeTrace: what its fields say that stand before the message, and never in it. */
  readonly trace: string;
  readonly bytes: Buffer;
  /** Of a large message: then `bytes` is its beginning. */
  readonly coming?: ComingBytes | undefined;
  /** encodeStructure(parseMessage(bytes)), made by the hub. */
  readonly structure: Buffer;
  /** Its recipients are in other domains: it goes to the outbox of its sender's storage group. */
  readonly isOutgoing?: true;
}

/** A message that is somewhere else. */
export interface ComingBytes extends Pieces {
  readonly crc32: number;
}

/** Of the whole message. */
export function sizeOf({ bytes, coming }: Pick<Delivery, 'bytes' | 'coming'>): number {
  return coming?.sizeBytes ?? bytes.length;
}

export type DeliveryResult =
  | { readonly recipient: string; readonly outcome: 'delivered' | 'duplicate' }
  | { readonly recipient: string; readonly outcome: 'refused'; readonly code: string; readonly message: string };

/** The code of a refusal whose message is the storage group that has the mailbox now. */
export const MAILBOX_MOVED = 'MailboxMoved';

export const deliveryLimits = {
  idBytes: 16,
  /** The largest group, and others beside it. */
  maxRecipients: 11_000,
  /** An address has at most 254 octets (RFC 5321 4.5.3.1.3); SMTPUTF8 and quoting stay below twice that. */
  maxAddressBytes: 512,
  maxTraceBytes: 4_096,
  maxMessageBytes: 64 * 1024 * 1024,
  maxStructureBytes: 64 * 1024 * 1024,
  /** Code and message of one refusal. */
  maxReasonBytes: 1_024,
};

const EARLIER_MAX_RECIPIENTS = 1_000;

export function maxRecipientsAt(formatLevel: number): number {
  return formatLevel >= neededLevel.largeGroups ? deliveryLimits.maxRecipients : EARLIER_MAX_RECIPIENTS;
}

const FORMAT = 1;
/** The same fields, of mail that leaves: an earlier version must not look for mailboxes of its recipients. */
const OUTGOING_FORMAT = 2;
const OUTCOMES = ['delivered', 'duplicate', 'refused'] as const;

/**
 * Format u8 · id 16 bytes · acceptedMs u64 · sender · recipients · trace · structure · bytes; each run with its length.
 */
export function encodeDelivery(delivery: Delivery): Buffer {
  assert(delivery.coming === undefined, 'All of the message is here');
  return Buffer.concat([encodeBeforeMessage(delivery), delivery.bytes]);
}

/** The same up to the length of the message. */
export function encodeBeforeMessage(delivery: Delivery): Buffer {
  assert(delivery.deliveryId.length === deliveryLimits.idBytes, 'A delivery id has 16 bytes');
  assert(delivery.recipients.length <= deliveryLimits.maxRecipients, 'A delivery has a bounded number of recipients');
  const roomForTexts = 64 + 4 * (delivery.sender.length + delivery.trace.length) + 520 * delivery.recipients.length;
  const writer = new ByteWriter(roomForTexts + delivery.structure.length);
  writer
    .u8(delivery.isOutgoing === true ? OUTGOING_FORMAT : FORMAT)
    .raw(delivery.deliveryId)
    .u64(delivery.acceptedMs);
  writer.string(delivery.sender).varint(delivery.recipients.length);
  for (const recipient of delivery.recipients) writer.string(recipient);
  return writer.string(delivery.trace).bytes(delivery.structure).varint(sizeOf(delivery)).finish();
}

/** Problem('Malformed'). Message, structure and id are views into `encoded`, not copies. */
export function decodeDelivery(encoded: Uint8Array): Delivery {
  const reader = new ByteReader(encoded);
  const delivery = readBeforeMessage(reader);
  const bytes = boundedBytes(reader, deliveryLimits.maxMessageBytes, 'message');
  reader.end();
  return { ...delivery, bytes };
}

/** The same of a message of which only the beginning is here. Problem('Malformed') */
export function decodeAnnouncedDelivery(encoded: Uint8Array): Delivery & { readonly sizeBytes: number } {
  const reader = new ByteReader(encoded);
  const delivery = readBeforeMessage(reader);
  const sizeBytes = boundedLength(reader, deliveryLimits.maxMessageBytes, 'message');
  return { ...delivery, sizeBytes, bytes: reader.raw(reader.remaining) };
}

function readBeforeMessage(reader: ByteReader): Omit<Delivery, 'bytes'> {
  const isOutgoing = readFormat(reader) === OUTGOING_FORMAT;
  const deliveryId = reader.raw(deliveryLimits.idBytes);
  const acceptedMs = reader.u64();
  const sender = boundedString(reader, deliveryLimits.maxAddressBytes, 'sender');
  const recipients = readRecipients(reader);
  const trace = boundedString(reader, deliveryLimits.maxTraceBytes, 'trace');
  const structure = boundedBytes(reader, deliveryLimits.maxStructureBytes, 'structure');
  const delivery = { deliveryId, acceptedMs, sender, recipients, trace, structure };
  return isOutgoing ? { ...delivery, isOutgoing } : delivery;
}

/** Of encodeDelivery's bytes, as many as deliveryHeadOf reads. */
export const DELIVERY_HEAD_BYTES = 1 + deliveryLimits.idBytes + 8;

/** For whoever only needs to know which message it is. Problem('Malformed') */
export function deliveryHeadOf(encoded: Uint8Array): Pick<Delivery, 'deliveryId' | 'acceptedMs'> {
  const reader = new ByteReader(encoded);
  readFormat(reader);
  return { deliveryId: reader.raw(deliveryLimits.idBytes), acceptedMs: reader.u64() };
}

export function encodeDeliveryResults(results: readonly DeliveryResult[]): Buffer {
  assert(results.length <= deliveryLimits.maxRecipients, 'A delivery has a bounded number of recipients');
  const writer = new ByteWriter(16 + 64 * results.length).u8(FORMAT).varint(results.length);
  for (const result of results) {
    writer.string(result.recipient).u8(OUTCOMES.indexOf(result.outcome));
    if (result.outcome === 'refused') writer.string(result.code).string(result.message);
  }
  return writer.finish();
}

/** Problem('Malformed') */
export function decodeDeliveryResults(encoded: Uint8Array): readonly DeliveryResult[] {
  const reader = new ByteReader(encoded);
  const format = reader.u8();
  if (format !== FORMAT)
    throw new Problem('Malformed', `Cannot read a delivery result: format ${format} is unknown here`);
  const count = boundedCount(reader);
  const results: DeliveryResult[] = [];
  for (let index = 0; index < count; index++) results.push(readResult(reader));
  reader.end();
  return results;
}

function readResult(reader: ByteReader): DeliveryResult {
  const recipient = boundedString(reader, deliveryLimits.maxAddressBytes, 'recipient');
  const outcome = OUTCOMES[reader.u8()];
  if (outcome === undefined) throw new Problem('Malformed', 'Cannot read a delivery result: unknown outcome');
  if (outcome !== 'refused') return { recipient, outcome };
  const code = boundedString(reader, deliveryLimits.maxReasonBytes, 'code');
  const message = boundedString(reader, deliveryLimits.maxReasonBytes, 'reason');
  return { recipient, outcome, code, message };
}

function readRecipients(reader: ByteReader): string[] {
  const count = boundedCount(reader);
  const recipients: string[] = [];
  for (let index = 0; index < count; index++) {
    recipients.push(boundedString(reader, deliveryLimits.maxAddressBytes, 'recipient'));
  }
  return recipients;
}

function readFormat(reader: ByteReader): number {
  const format = reader.u8();
  if (format === FORMAT || format === OUTGOING_FORMAT) return format;
  throw new Problem('Malformed', `Cannot read a delivery: format ${format} is unknown here`);
}

function boundedCount(reader: ByteReader): number {
  const count = reader.count();
  if (count > deliveryLimits.maxRecipients) {
    throw new Problem(
      'Malformed',
      `Cannot read ${count} recipients: at most ${deliveryLimits.maxRecipients} are allowed`,
    );
  }
  return count;
}

function boundedBytes(reader: ByteReader, maxBytes: number, what: string): Buffer {
  return reader.raw(boundedLength(reader, maxBytes, what));
}

function boundedLength(reader: ByteReader, maxBytes: number, what: string): number {
  const length = reader.varint();
  if (length > maxBytes) throw new Problem('Malformed', `Cannot read the ${what}: ${length} bytes exceed ${maxBytes}`);
  return length;
}

function boundedString(reader: ByteReader, maxBytes: number, what: string): string {
  return boundedBytes(reader, maxBytes, what).toString('utf8');
}
