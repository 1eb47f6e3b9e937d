/**
 * The record of a delivery: one for all recipients in the storage group, with the accepted bytes once. Since format
 * level 2 it also says what stands before the message for each of them (contents.ts); a record without that is written
 * as it always was, and both are the same fact to whoever reads them.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { MAX_TRACE_HEADER_BYTES } from '../../mail/limits.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { readDate, readList, readUid, writeDate, writeList } from '../database/fact-fields.ts';

export interface DeliveryTarget {
  readonly mailboxId: number;
  readonly folderId: number;
  readonly uid: number;
  readonly recipient: string;
  /** All targets of a delivery have one, or none has. */
  readonly head?: DeliveryHead;
}

/** What stands before the message for this recipient (contents.ts). */
export interface DeliveryHead {
  readonly bodyId: number;
  readonly fields: Buffer;
}

/** Written as one of two kinds: with heads, or as before there were any. */
export interface MessageDelivered {
  readonly type: 'MessageDelivered';
  readonly deliveryId: Buffer;
  readonly acceptedMs: number;
  readonly sender: string;
  readonly trace: string;
  readonly targets: readonly DeliveryTarget[];
  readonly internalDateMs: number;
  readonly bodyId: number;
  readonly structure: Buffer;
  readonly bytes: Buffer;
}

interface DeliveredKind {
  readonly kind: number;
  readonly level?: number;
  write(writer: ByteWriter, fact: MessageDelivered): void;
  read(reader: ByteReader): MessageDelivered;
}

export const deliveredWithoutHeads: DeliveredKind = {
  kind: 8,
  write: (writer, fact) => writeDelivered(writer, fact, () => undefined),
  read: (reader) => readDelivered(reader, () => undefined),
};

export const deliveredWithHeads: DeliveredKind & { readonly level: number } = {
  kind: 22,
  level: neededLevel.heads,
  write: (writer, fact) => writeDelivered(writer, fact, (head) => writer.varint(head.bodyId).bytes(head.fields)),
  read: (reader) => readDelivered(reader, () => ({ bodyId: reader.varint(), fields: readHeadFields(reader) })),
};

export function deliveredKind({ targets }: MessageDelivered): DeliveredKind {
  return targets[0]?.head === undefined ? deliveredWithoutHeads : deliveredWithHeads;
}

function writeDelivered(writer: ByteWriter, fact: MessageDelivered, writeHead: (head: DeliveryHead) => unknown): void {
  writer.raw(fact.deliveryId).varint(fact.acceptedMs).string(fact.sender).string(fact.trace);
  writeList(writer, fact.targets, ({ mailboxId, folderId, uid, recipient, head }) => {
    writer.varint(mailboxId).varint(folderId).varint(uid).string(recipient);
    if (head !== undefined) writeHead(head);
  });
  writeDate(writer, fact.internalDateMs).varint(fact.bodyId).bytes(fact.structure).bytes(fact.bytes);
}

function readDelivered(reader: ByteReader, readHead: () => DeliveryHead | undefined): MessageDelivered {
  return {
    type: 'MessageDelivered',
    deliveryId: reader.raw(deliveryLimits.idBytes),
    acceptedMs: reader.varint(),
    sender: reader.string(),
    trace: reader.string(),
    targets: readList(reader, () => {
      const target = {
        mailboxId: reader.varint(),
        folderId: reader.varint(),
        uid: readUid(reader),
        recipient: reader.string(),
      };
      const head = readHead();
      return head === undefined ? target : { ...target, head };
    }),
    internalDateMs: readDate(reader),
    bodyId: reader.varint(),
    structure: reader.bytes(),
    bytes: reader.bytes(),
  };
}

function readHeadFields(reader: ByteReader): Buffer {
  const fields = reader.bytes();
  if (fields.length <= MAX_TRACE_HEADER_BYTES) return fields;
  throw new Problem('Malformed', `Cannot read the fields of a delivery: ${fields.length} bytes are too many`);
}
