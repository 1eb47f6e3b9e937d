/**
 * The record kinds of the hub's own log, one per storage group: a message came in, all its recipients have it, or they
 * stand differently. The first three are those of the first release, and are still written: a hub that is taken back to
 * it reads its queue, and passes over the fourth, which costs attempts and no message. The last two are written only
 * when no hub can be taken back.
 *
 * A large message stands in records of its own, with other mail between them, and at last in a record that names them.
 * Only that one counts. Pieces without it are nobody's, and go with their files.
 */
import * as b from '../../base/binary.ts';
import { DELIVERY_HEAD_BYTES, deliveryLimits } from '../../mail/transit/delivery.ts';
import type { MessageStatus } from './recipient-status.ts';

export const queueRecordKinds = {
  /** No payload: a log begins with a record. */
  started: 1,
  /** encodeDelivery's bytes. A second one with the same id replaces the first: the message was moved forward. */
  messageQueued: 2,
  messageConfirmed: 3,
  /** The last one counts. */
  messageStands: 4,
  messagePiece: 5,
  /** It counts as messageQueued does. */
  messageInPieces: 6,
} as const;

const deliveryId = b.raw(deliveryLimits.idBytes);

/**
 * `epoch`: of the copy that has it; 0 when it was withdrawn because the client was told no. `retained`: it belongs to
 * the dumpster from now on.
 */
export const messageConfirmed = b.struct({ deliveryId, epoch: b.u64, retained: b.boolean });
export type Confirmation = b.ValueOf<typeof messageConfirmed>;

/** `fromLsn`: the record before the first piece of its message. No two messages have the same. */
export const messagePiece = b.struct({ fromLsn: b.u64, bytes: b.rest });

/** It begins as the record of a whole message does, which says whose the pieces are. `sizeBytes`: of all of them. */
export const messageInPieces = b.struct({ head: b.raw(DELIVERY_HEAD_BYTES), fromLsn: b.u64, sizeBytes: b.u32 });
export type MessageInPieces = b.ValueOf<typeof messageInPieces>;

export interface MessageStands {
  readonly deliveryId: Buffer;
  readonly standing: MessageStatus;
  /** Hubs on whose disks the message lies, first the one that delivers it; none: on this one alone. */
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
  ({ standing, ...message }: MessageStands) => ({ format: 1, ...message, ...standing }),
  ({ format: _format, deliveryId, hosts, ...standing }) => ({ deliveryId, standing, hosts }),
);
