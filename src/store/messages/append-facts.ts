/**
 * The record of messages that a session adds. Part of the table of facts.ts, whose rules hold here too.
 *
 * When a takeover leaves it behind, its messages can come to the next copy in two ways: the front end says the command
 * again, and the old copy brings them back from its quarantine. So the record names its command, and both ways know
 * the messages by the same ids. The note before it (command-facts.ts) cannot do that: logs may part between the two.
 */
import * as b from '../../base/binary.ts';
import { sha256 } from '../../base/checksum.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { appendedFields, id } from '../database/fact-fields.ts';
import { COMMAND_ID_BYTES } from './command-facts.ts';

/** `repeatedMs`: another copy heard it first, and its messages count as deliveries of that time. 0: none did. */
const command = b.struct({ id: b.raw(COMMAND_ID_BYTES), repeatedMs: b.varint });
const fields = { folderId: id, messages: b.list(b.struct(appendedFields)) };

export type AppendCommand = b.ValueOf<typeof command>;

export const appendedWithoutCommand = { kind: 9, fields };
export const appendedByCommand = { kind: 81, level: neededLevel.commandIds, fields: { command, ...fields } };

/** The delivery id of what was not delivered. `origin` names its command or its record, `index` counts within it. */
export function returnIdOf(origin: string, index: number): Buffer {
  return sha256(Buffer.from(`returned ${origin} ${index}`)).subarray(0, deliveryLimits.idBytes);
}

export function returnIdOfCommand({ id }: Pick<AppendCommand, 'id'>, index: number): Buffer {
  return returnIdOf(id.toString('hex'), index);
}
