/** The records about Sieve scripts and the marks that they keep between messages. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { id, optionalString } from '../database/fact-fields.ts';

export const MARK_KEY_BYTES = 16;

const mark = b.struct({ mailboxId: id, key: b.raw(MARK_KEY_BYTES), untilMs: b.varint, note: b.varint });

/** That a sender was answered, an id was seen, or a message was redirected (marks.ts). */
export type Mark = b.ValueOf<typeof mark>;

export const ruleKinds = {
  /** `scripts`: those that are new or have another text, and with null those that are gone. */
  ScriptsChanged: {
    kind: 121,
    fields: {
      mailboxId: id,
      scripts: b.list(b.struct({ name: b.string, text: optionalString })),
      active: optionalString,
    },
  },
  /** Sets marks, and deletes some that expired before `nowMs`. */
  MarksSet: { kind: 122, fields: { nowMs: b.varint, marks: b.list(mark) } },
};
