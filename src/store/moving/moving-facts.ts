/**
 * The records of a mailbox that comes from another storage group, beside those that make its folders and messages. Part
 * of the table of facts.ts, whose rules hold here too: numbers and bytes stay as they are for ever.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import {
  type AppendedMessage,
  readAppended,
  readList,
  uidBelowMax,
  writeAppended,
  writeList,
} from '../database/fact-fields.ts';
import type { KnownDeliveryId } from '../queries.ts';

/** UIDs below `uidNext` were given out where the folder was before. */
export interface FolderContinued {
  readonly type: 'FolderContinued';
  readonly folderId: number;
  readonly uidNext: number;
}

export interface ArrivedItem extends AppendedMessage {
  readonly removedMs: number;
}

/** Deleted items that come along. The folder may be gone: then its id is one that no folder will ever have. */
export interface ItemsArrived {
  readonly type: 'ItemsArrived';
  readonly mailboxId: number;
  readonly folderId: number;
  readonly folderName: string;
  readonly items: readonly ArrivedItem[];
}

/** The mailbox has these messages from before: another attempt to deliver one must not double it. */
export interface DeliveriesKnown {
  readonly type: 'DeliveriesKnown';
  readonly mailboxId: number;
  readonly deliveries: readonly KnownDeliveryId[];
}

export type MovingFact = FolderContinued | ItemsArrived | DeliveriesKnown;

interface MovingKind<T extends MovingFact> {
  readonly kind: number;
  readonly level: number;
  write(writer: ByteWriter, fact: T): void;
  read(reader: ByteReader): T;
}

export const movingKinds: {
  readonly [T in MovingFact['type']]: MovingKind<Extract<MovingFact, { type: T }>>;
} = {
  FolderContinued: {
    kind: 60,
    level: neededLevel.movingMailboxes,
    write(writer, fact) {
      writer.varint(fact.folderId).varint(fact.uidNext);
    },
    read: (reader) => ({
      type: 'FolderContinued',
      folderId: reader.varint(),
      uidNext: uidBelowMax(reader.varint()),
    }),
  },
  ItemsArrived: {
    kind: 61,
    level: neededLevel.movingMailboxes,
    write(writer, fact) {
      writer.varint(fact.mailboxId).varint(fact.folderId).string(fact.folderName);
      writeList(writer, fact.items, (item) => {
        writeAppended(writer, item);
        writer.varint(item.removedMs);
      });
    },
    read: (reader) => ({
      type: 'ItemsArrived',
      mailboxId: reader.varint(),
      folderId: reader.varint(),
      folderName: reader.string(),
      items: readList(reader, () => ({ ...readAppended(reader), removedMs: reader.varint() })),
    }),
  },
  DeliveriesKnown: {
    kind: 62,
    level: neededLevel.movingMailboxes,
    write(writer, fact) {
      writer.varint(fact.mailboxId);
      writeList(writer, fact.deliveries, (each) => writer.raw(each.deliveryId).varint(each.acceptedMs));
    },
    read: (reader) => ({
      type: 'DeliveriesKnown',
      mailboxId: reader.varint(),
      deliveries: readList(reader, () => ({
        deliveryId: reader.raw(deliveryLimits.idBytes),
        acceptedMs: reader.varint(),
      })),
    }),
  },
};
