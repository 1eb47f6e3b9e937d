/**
 * The records about people: names and addresses of mailboxes, their removal, groups, and who gets whose mail. Part of
 * the table of facts.ts, whose rules hold here too: numbers and bytes stay as they are for ever.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { readBoolean, readList, writeBoolean, writeList } from '../database/fact-fields.ts';

export interface NamedAddress {
  /** As the administrator wrote it. */
  readonly address: string;
  /** canonicalAddress of it, as it was then. */
  readonly key: string;
}

/** How a mailbox is called from now on. One that was removed is there again. */
export interface MailboxNamed {
  readonly type: 'MailboxNamed';
  readonly mailboxId: number;
  readonly displayName: string;
  readonly address: NamedAddress;
  /** All further ones. */
  readonly others: readonly NamedAddress[];
}

/** Its addresses are free. What it holds stays until MailboxPurged. */
export interface MailboxRemoved {
  readonly type: 'MailboxRemoved';
  readonly mailboxId: number;
  readonly removedMs: number;
}

/** Its folders went before. */
export interface MailboxPurged {
  readonly type: 'MailboxPurged';
  readonly mailboxId: number;
}

/**
 * Who gets the mail to this mailbox or group from now on (further-recipients.ts). No recipients: it goes nowhere else.
 */
export interface TakersSet {
  readonly type: 'TakersSet';
  readonly mailboxId: number;
  readonly keepsCopy: boolean;
  readonly recipientIds: readonly number[];
}

/** A name for several mailboxes: like a mailbox, with an id of the same row of numbers, and without folders. */
export interface GroupCreated {
  readonly type: 'GroupCreated';
  readonly id: number;
  readonly guid: string;
  readonly address: NamedAddress;
  readonly displayName: string;
  readonly createdMs: number;
}

export type PeopleFact = MailboxNamed | MailboxRemoved | MailboxPurged | TakersSet | GroupCreated;

interface PeopleKind<T extends PeopleFact> {
  readonly kind: number;
  readonly level: number;
  write(writer: ByteWriter, fact: T): void;
  read(reader: ByteReader): T;
}

const GUID_BYTES = 16;

export const peopleKinds: {
  readonly [T in PeopleFact['type']]: PeopleKind<Extract<PeopleFact, { type: T }>>;
} = {
  MailboxNamed: {
    kind: 50,
    level: neededLevel.people,
    write(writer, fact) {
      writeAddress(writer.varint(fact.mailboxId).string(fact.displayName), fact.address);
      writeList(writer, fact.others, (other) => writeAddress(writer, other));
    },
    read: (reader) => ({
      type: 'MailboxNamed',
      mailboxId: reader.varint(),
      displayName: reader.string(),
      address: readAddress(reader),
      others: readList(reader, () => readAddress(reader)),
    }),
  },
  MailboxRemoved: {
    kind: 51,
    level: neededLevel.people,
    write(writer, fact) {
      writer.varint(fact.mailboxId).varint(fact.removedMs);
    },
    read: (reader) => ({ type: 'MailboxRemoved', mailboxId: reader.varint(), removedMs: reader.varint() }),
  },
  MailboxPurged: {
    kind: 52,
    level: neededLevel.people,
    write(writer, fact) {
      writer.varint(fact.mailboxId);
    },
    read: (reader) => ({ type: 'MailboxPurged', mailboxId: reader.varint() }),
  },
  TakersSet: {
    kind: 53,
    level: neededLevel.people,
    write(writer, fact) {
      writeBoolean(writer.varint(fact.mailboxId), fact.keepsCopy);
      writeList(writer, fact.recipientIds, (id) => writer.varint(id));
    },
    read: (reader) => ({
      type: 'TakersSet',
      mailboxId: reader.varint(),
      keepsCopy: readBoolean(reader),
      recipientIds: readList(reader, () => reader.varint()),
    }),
  },
  GroupCreated: {
    kind: 54,
    level: neededLevel.people,
    write(writer, fact) {
      writeAddress(writer.varint(fact.id).raw(Buffer.from(fact.guid, 'hex')), fact.address);
      writer.string(fact.displayName).varint(fact.createdMs);
    },
    read: (reader) => ({
      type: 'GroupCreated',
      id: reader.varint(),
      guid: reader.raw(GUID_BYTES).toString('hex'),
      address: readAddress(reader),
      displayName: reader.string(),
      createdMs: reader.varint(),
    }),
  },
};

function writeAddress(writer: ByteWriter, { address, key }: NamedAddress): void {
  writer.string(address).string(key);
}

function readAddress(reader: ByteReader): NamedAddress {
  return { address: reader.string(), key: reader.string() };
}
