/** The records about outgoing mail (outbox.ts). The rules of facts.ts apply. A message's state is opaque JSON here. */
import * as b from '../../base/binary.ts';
import { contentFields, envelopeFields, type FactsOf, id, uid } from '../database/fact-fields.ts';

export type OutgoingFact = FactsOf<typeof outgoingKinds>;

export const outgoingKinds = {
  /** A message for other domains was accepted, and is stored in the outbox under `uid`. */
  OutgoingAccepted: {
    kind: 40,
    fields: { ...envelopeFields, folderId: id, uid, bodyId: id, ...contentFields, state: b.bytes },
  },
  /** Precedes the message that gets this UID. See undo-rows.ts. */
  OutgoingUndoKept: { kind: 249, fields: { folderId: id, uid, undo: b.bytes } },
  /** The new state of the message and its recipients. */
  OutgoingChanged: { kind: 41, fields: { folderId: id, uid, state: b.bytes } },
  /** The message is finished, or an administrator has removed it. */
  OutgoingRemoved: { kind: 42, fields: { folderId: id, uid } },
  /** Sets one of the organisation's settings, such as a send connector. Null removes it. */
  SendingSet: { kind: 43, fields: { name: b.string, value: b.optional(b.bytes, null) } },
};
