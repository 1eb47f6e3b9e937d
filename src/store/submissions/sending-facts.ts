/** The records about identities, submissions and meeting checks (sending-rows.ts). The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { id, optionalString } from '../database/fact-fields.ts';

/** `value` is JSON, and null deletes the row. `dueMs` is when the server next has work to do for it. */
const row = b.struct({ kind: b.string, id: b.string, dueMs: b.optional(b.varint, null), value: optionalString });

export type SendingRow = b.ValueOf<typeof row>;

export const sendingKinds = {
  SendingRowsSet: { kind: 235, fields: { mailboxId: id, rows: b.list(row) } },
  MeetingChecksSet: {
    kind: 252,
    fields: { checks: b.list(b.struct({ id: b.string, value: optionalString })) },
  },
};
