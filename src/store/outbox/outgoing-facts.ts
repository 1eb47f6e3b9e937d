/** The records about outgoing mail (outbox.ts). The rules of facts.ts apply. A message's state is opaque JSON here. */
import * as b from '../../base/binary.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { contentFields, envelopeFields, type FactsOf, id, uid } from '../database/fact-fields.ts';

const level = neededLevel.outgoingMail;

export type OutgoingFact = FactsOf<typeof outgoingKinds>;

export const outgoingKinds = {
  /** A message for other domains was taken: it lies in the outbox under `uid`. */
  OutgoingAccepted: {
    kind: 40,
    level,
    fields: { ...envelopeFields, folderId: id, uid, bodyId: id, ...contentFields, state: b.bytes },
  },
  /** Precedes the message that gets this UID. See undo-rows.ts. */
  OutgoingUndoKept: { kind: 249, level: neededLevel.onwardPolicy, fields: { folderId: id, uid, undo: b.bytes } },
  /** How it stands with its recipients from now on. */
  OutgoingChanged: { kind: 41, level, fields: { folderId: id, uid, state: b.bytes } },
  /** Nothing is left to do for it, or an administrator has taken it away. */
  OutgoingRemoved: { kind: 42, level, fields: { folderId: id, uid } },
  /** How mail leaves: a send connector, say. Null takes it away. */
  SendingSet: { kind: 43, level, fields: { name: b.string, value: b.optional(b.bytes, null) } },
};
