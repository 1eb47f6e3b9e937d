/**
 * The record kinds of the hub's own log, one per storage group: a message was queued, all its recipients have it, or
 * their statuses differ. A queue of an old release may have a message of any size in one record.
 *
 * A large message is stored in several piece records, with other mail between them, and then in a record that names
 * them. Only that one counts. Pieces without it are ignored, and disappear with their files.
 */
import * as b from '../../base/binary.ts';
import { DELIVERY_HEAD_BYTES, deliveryLimits } from '../../mail/transit/delivery.ts';
import type { MessageStatus } from './recipient-status.ts';

export const queueRecordKinds = {
  /** The first record of a log. It has no payload. */
  started: 1,
  /** encodeDelivery's bytes. A second one with the same id replaces the first: the message was moved forward. */
  messageQueued: 2,
  messageConfirmed: 3,
  /** The per-recipient status of a message. The last such record counts. */
  messageStands: 4,
  messagePiece: 5,
  /** The final record of a message in pieces. It has the same effect as `messageQueued`. */
  messageInPieces: 6,
} as const;

const deliveryId = b.raw(deliveryLimits.idBytes);

/**
 * `epoch` is that of the copy that has the message, or 0 if the message was withdrawn because the client got an error.
 * `retained`: the message is in the dumpster from now on.
 */
export const messageConfirmed = b.struct({ deliveryId, epoch: b.u64, retained: b.boolean });
export type Confirmation = b.ValueOf<typeof messageConfirmed>;

/** `fromLsn` is the record before the message's first piece, and so identifies the message. */
export const messagePiece = b.struct({ fromLsn: b.u64, bytes: b.rest });

/**
 * It begins like the record of a whole message, which identifies the message. `sizeBytes` is the total of the pieces.
 */
export const messageInPieces = b.struct({ head: b.raw(DELIVERY_HEAD_BYTES), fromLsn: b.u64, sizeBytes: b.u32 });
export type MessageInPieces = b.ValueOf<typeof messageInPieces>;

export interface MessageStatusRecord {
  readonly deliveryId: Buffer;
  readonly standing: MessageStatus;
  /** The hubs that store the message, starting with the one that delivers it. Empty if no other hub stores it. */
  readonly hosts: readonly string[];
}

const state = b.union(
  'the state of a recipient',
  { tag: 'kind' },
  { waiting: {}, delivered: { epoch: b.u64 }, refused: { reply: b.struct({ code: b.varint, text: b.string }) } },
);
const storedStanding = b.struct({
  format: b.checked('how a queued message stands', b.u8, (code) => code !== 1 && `format ${code} is unknown here`),
  deliveryId,
  refusals: b.varint,
  nextAttemptMs: b.u64,
  expiresMs: b.u64,
  hosts: b.list(b.string),
  recipients: b.list(b.struct({ address: b.string, acceptedMs: b.u64, state })),
});
export const messageStands = b.mapped(
  storedStanding,
  ({ standing, ...message }: MessageStatusRecord) => ({ format: 1, ...message, ...standing }),
  ({ format: _format, deliveryId, hosts, ...standing }) => ({ deliveryId, standing, hosts }),
);
