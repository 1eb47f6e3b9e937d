/**
 * The record that identifies a client's command. The rules of facts.ts apply. It directly precedes the record of the
 * command's change, and is forgotten if that one is missing. A wrapper record would complicate every reader of the log.
 */
import * as b from '../../base/binary.ts';
import { uidPairs } from '../database/fact-fields.ts';

/** 16 bytes that identify the client's connection, and 8 for the offset of the command's end in its input. */
export const COMMAND_ID_BYTES = 24;

/** `uidValidity` is that of the target folder, or 0. */
const answerFields = { uidValidity: b.varint, pairs: b.list(uidPairs) };
/** The recorded response of a command. It has no UIDs and no UIDVALIDITY if the command's response has none. */
export const commandResponse = b.struct(answerFields);
export type CommandResponse = b.ValueOf<typeof commandResponse>;

export const commandKinds = {
  /** A long command takes several changes, which `part` numbers in ascending order. */
  CommandNoted: {
    kind: 80,
    fields: { commandId: b.raw(COMMAND_ID_BYTES), part: b.varint, notedMs: b.varint, ...answerFields },
  },
};
