/**
 * The record of a delivery: one for a slice of its recipients, usually all, with the message once. It can also hold
 * each recipient's head, the trace fields before the message (contents.ts). All kinds decode to one fact.
 */
import * as b from '../../base/binary.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { MAX_TRACE_HEADER_BYTES } from '../../mail/limits.ts';
import { contentFields, date, envelopeFields, flagFields, id, uid } from '../database/fact-fields.ts';

const headFields = b.checked(
  'the fields of a delivery',
  b.bytes,
  ({ length }) => length > MAX_TRACE_HEADER_BYTES && `${length} bytes are too many`,
);
const head = b.struct({ bodyId: id, fields: headFields });
const targetFields = { mailboxId: id, folderId: id, uid, recipient: b.string };

export type DeliveryHead = b.ValueOf<typeof head>;
/**
 * All targets of a delivery have a head, or none has. `mailboxId` is the recipient's, also if its script has filed the
 * message into another mailbox's folder.
 */
export type DeliveryTarget = b.ValuesOf<typeof targetFields> & {
  readonly head?: DeliveryHead;
  /** The flags that a script has given it. */
  readonly marked?: b.ValuesOf<typeof flagFields> | undefined;
};

function fieldsWith(target: b.Layout<DeliveryTarget>) {
  return { ...envelopeFields, targets: b.list(target), internalDateMs: date, bodyId: id, ...contentFields };
}

export const deliveredWithoutHeads = { kind: 8, fields: fieldsWith(b.struct(targetFields)) };
export const deliveredWithHeads = {
  kind: 22,
  fields: fieldsWith(b.struct({ ...targetFields, head })),
};
export const deliveredWithFlags = {
  kind: 120,
  fields: fieldsWith(b.struct({ ...targetFields, head, marked: b.optional(b.struct(flagFields), undefined) })),
};
/** `bodyId` is a body that an earlier record has brought in from the last transfer of pieces (large-messages.ts). */
export const deliveredWithSharedBody = {
  kind: 125,
  level: neededLevel.sharedBodies,
  fields: { ...deliveredWithFlags.fields, sharesBody: b.boolean },
};
