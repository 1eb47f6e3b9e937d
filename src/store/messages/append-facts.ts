/**
 * The record of messages that a session adds. Part of the table of facts.ts, whose rules hold here too.
 *
 * When a takeover leaves it behind, its messages can come to the next copy in two ways: the front end says the command
 * again, and the old copy brings them back from its quarantine. So the record names its command, and both ways know
 * the messages by the same ids. The note before it (command-facts.ts) cannot do that: logs may part between the two.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { sha256 } from '../../base/checksum.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { type AppendedMessage, readAppended, readList, writeAppended, writeList } from '../database/fact-fields.ts';
import { COMMAND_ID_BYTES } from './command-facts.ts';

/** Written as one of two kinds: with a command, or without. */
export interface MessagesAppended {
  readonly type: 'MessagesAppended';
  readonly folderId: number;
  readonly messages: readonly AppendedMessage[];
  readonly command?: AppendCommand;
}

export interface AppendCommand {
  readonly id: Buffer;
  /** It was said to another copy before: its messages are remembered like deliveries of that time. 0: it was not. */
  readonly repeatedMs: number;
}

export const appendedWithoutCommand = {
  kind: 9,
  write(writer: ByteWriter, fact: MessagesAppended): void {
    writer.varint(fact.folderId);
    writeList(writer, fact.messages, (message) => writeAppended(writer, message));
  },
  read: (reader: ByteReader): MessagesAppended => ({
    type: 'MessagesAppended',
    folderId: reader.varint(),
    messages: readList(reader, () => readAppended(reader)),
  }),
};

export const appendedByCommand = {
  kind: 81,
  level: neededLevel.commandIds,
  write(writer: ByteWriter, fact: Required<MessagesAppended>): void {
    appendedWithoutCommand.write(writer.raw(fact.command.id).varint(fact.command.repeatedMs), fact);
  },
  read: (reader: ByteReader): MessagesAppended => ({
    command: { id: reader.raw(COMMAND_ID_BYTES), repeatedMs: reader.varint() },
    ...appendedWithoutCommand.read(reader),
  }),
};

/** The delivery id of what was not delivered. `origin` names its command or its record, `index` counts within it. */
export function returnIdOf(origin: string, index: number): Buffer {
  return sha256(Buffer.from(`returned ${origin} ${index}`)).subarray(0, deliveryLimits.idBytes);
}

export function returnIdOfCommand({ id }: Pick<AppendCommand, 'id'>, index: number): Buffer {
  return returnIdOf(id.toString('hex'), index);
}
