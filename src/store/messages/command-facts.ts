/**
 * The record that names a client's command. Part of the table of facts.ts, whose rules hold here too: numbers and
 * bytes stay as they are for ever.
 *
 * It stands right before the record that decides what the command does, and is forgotten when that one is not there.
 * The other way was a record around the others. Then whoever reads logs, to repair, to list, to bring mail back, would
 * have to look into it.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { readUidPairs, type UidPairs, writeUidPairs } from '../database/fact-fields.ts';

/** What a client is told of a command that was done; neither UIDs nor a UIDVALIDITY where its answer has none. */
export interface CommandAnswer {
  /** Of the folder with the targets, or 0. */
  readonly uidValidity: number;
  readonly pairs: readonly UidPairs[];
}

export interface CommandNoted extends CommandAnswer {
  readonly type: 'CommandNoted';
  readonly commandId: Buffer;
  /** A long command is several changes: which one of them. They ascend. */
  readonly part: number;
  readonly notedMs: number;
}

/** 16 bytes of the client's connection, and where in it the command ends. */
export const COMMAND_ID_BYTES = 24;

export const commandKinds = {
  CommandNoted: {
    kind: 80,
    level: neededLevel.commandIds,
    write(writer: ByteWriter, fact: CommandNoted): void {
      writer.raw(fact.commandId).varint(fact.part).varint(fact.notedMs);
      writeAnswer(writer, fact);
    },
    read: (reader: ByteReader): CommandNoted => ({
      type: 'CommandNoted',
      commandId: reader.raw(COMMAND_ID_BYTES),
      part: reader.varint(),
      notedMs: reader.varint(),
      ...readAnswer(reader),
    }),
  },
};

export function writeAnswer(writer: ByteWriter, { uidValidity, pairs }: CommandAnswer): void {
  writeUidPairs(writer.varint(uidValidity), pairs);
}

export function readAnswer(reader: ByteReader): CommandAnswer {
  return { uidValidity: reader.varint(), pairs: readUidPairs(reader) };
}
