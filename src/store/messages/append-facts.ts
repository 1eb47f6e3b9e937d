/**
 * The record of an APPEND. The rules of facts.ts apply.
 *
 * If a failover loses it, its messages can reach the next copy in two ways: the front end replays the command, and the
 * old copy returns them from its quarantine. The record names its command, so that both use the same ids. The preceding
 * record (command-facts.ts) cannot do that, because logs may diverge between the two.
 */
import * as b from '../../base/binary.ts';
import { sha256 } from '../../base/checksum.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { appendedFields, id } from '../database/fact-fields.ts';
import { COMMAND_ID_BYTES } from '../idempotency/command-facts.ts';

/**
 * `repeatedMs` is 0 unless another copy may have received the command first. In that case its messages are remembered
 * as deliveries that were accepted at `repeatedMs`.
 */
const command = b.struct({ id: b.raw(COMMAND_ID_BYTES), repeatedMs: b.varint });
const fields = { folderId: id, messages: b.list(b.struct(appendedFields)) };

export type AppendCommand = b.ValueOf<typeof command>;

export const appendedWithoutCommand = { kind: 9, fields };
export const appendedByCommand = { kind: 81, fields: { command, ...fields } };

/**
 * The delivery id of a message that was appended, not delivered. `origin` names its command or its record, `index`
 * counts within it.
 */
export function returnIdOf(origin: string, index: number): Buffer {
  return sha256(Buffer.from(`returned ${origin} ${index}`)).subarray(0, deliveryLimits.idBytes);
}

export function returnIdOfCommand({ id }: Pick<AppendCommand, 'id'>, index: number): Buffer {
  return returnIdOf(id.toString('hex'), index);
}
