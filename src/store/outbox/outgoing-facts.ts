/**
 * The records about mail that leaves (outbox.ts). Part of the table of facts.ts, whose rules hold here too: numbers and
 * bytes stay as they are for ever. The state of a message is JSON (mail/transit/outgoing.ts): replay only keeps it.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { readBoolean, readUid, writeBoolean } from '../database/fact-fields.ts';

/** A message for other domains was taken: it lies in the outbox under `uid`. */
export interface OutgoingAccepted {
  readonly type: 'OutgoingAccepted';
  readonly deliveryId: Buffer;
  readonly acceptedMs: number;
  readonly sender: string;
  readonly trace: string;
  readonly folderId: number;
  readonly uid: number;
  readonly bodyId: number;
  readonly structure: Buffer;
  readonly bytes: Buffer;
  readonly state: Buffer;
}

/** How it stands with its recipients from now on. */
export interface OutgoingChanged {
  readonly type: 'OutgoingChanged';
  readonly folderId: number;
  readonly uid: number;
  readonly state: Buffer;
}

/** Nothing is left to do for it, or an administrator has taken it away. */
export interface OutgoingRemoved {
  readonly type: 'OutgoingRemoved';
  readonly folderId: number;
  readonly uid: number;
}

/** How mail leaves: a send connector, say. Null takes it away. */
export interface SendingSet {
  readonly type: 'SendingSet';
  readonly name: string;
  readonly value: Buffer | null;
}

export type OutgoingFact = OutgoingAccepted | OutgoingChanged | OutgoingRemoved | SendingSet;

interface OutgoingKind<T extends OutgoingFact> {
  readonly kind: number;
  readonly level: number;
  write(writer: ByteWriter, fact: T): void;
  read(reader: ByteReader): T;
}

export const outgoingKinds: {
  readonly [T in OutgoingFact['type']]: OutgoingKind<Extract<OutgoingFact, { type: T }>>;
} = {
  OutgoingAccepted: {
    kind: 40,
    level: neededLevel.outgoingMail,
    write(writer, fact) {
      writer.raw(fact.deliveryId).varint(fact.acceptedMs).string(fact.sender).string(fact.trace);
      writer.varint(fact.folderId).varint(fact.uid).varint(fact.bodyId);
      writer.bytes(fact.structure).bytes(fact.bytes).bytes(fact.state);
    },
    read: (reader) => ({
      type: 'OutgoingAccepted',
      deliveryId: reader.raw(deliveryLimits.idBytes),
      acceptedMs: reader.varint(),
      sender: reader.string(),
      trace: reader.string(),
      folderId: reader.varint(),
      uid: readUid(reader),
      bodyId: reader.varint(),
      structure: reader.bytes(),
      bytes: reader.bytes(),
      state: reader.bytes(),
    }),
  },
  OutgoingChanged: {
    kind: 41,
    level: neededLevel.outgoingMail,
    write(writer, fact) {
      writer.varint(fact.folderId).varint(fact.uid).bytes(fact.state);
    },
    read: (reader) => ({
      type: 'OutgoingChanged',
      folderId: reader.varint(),
      uid: readUid(reader),
      state: reader.bytes(),
    }),
  },
  OutgoingRemoved: {
    kind: 42,
    level: neededLevel.outgoingMail,
    write(writer, fact) {
      writer.varint(fact.folderId).varint(fact.uid);
    },
    read: (reader) => ({ type: 'OutgoingRemoved', folderId: reader.varint(), uid: readUid(reader) }),
  },
  SendingSet: {
    kind: 43,
    level: neededLevel.outgoingMail,
    write(writer, fact) {
      writeBoolean(writer.string(fact.name), fact.value !== null);
      if (fact.value !== null) writer.bytes(fact.value);
    },
    read: (reader) => ({
      type: 'SendingSet',
      name: reader.string(),
      value: readBoolean(reader) ? reader.bytes() : null,
    }),
  },
};
