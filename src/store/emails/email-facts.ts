/** The records of the email index. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { date, flagFields, guid, id, uid } from '../database/fact-fields.ts';

/** `emailId` and `threadId` are hex, without the prefixes M and T. */
const message = b.struct({
  uid,
  bodyId: id,
  emailId: guid,
  threadId: guid,
  internalDateMs: date,
  sizeBytes: b.varint,
  ...flagFields,
});

export type IdentifiedMessage = b.ValueOf<typeof message>;

export const emailKinds = {
  EmailsIndexed: {
    kind: 226,
    fields: {
      mailboxId: id,
      /** The end of the mailbox's change log before this record. */
      position: b.string,
      folderId: id,
      /** The folder's own UIDVALIDITY, which is part of its JMAP id. 0 if the folder was deleted. */
      validity: b.u32,
      /** The folder's MODSEQ if the index now matches the folder, and otherwise 0. */
      modseq: b.varint,
      /** Random, so that no other history of this mailbox has the same states. */
      nonce: b.varint,
      /** There is room again for duplicates that were left out, so all folders must be compared. */
      needsRescan: b.boolean,
      /** Applied before `messages`. */
      removedUids: b.list(uid),
      messages: b.list(message),
    },
  },
  /** See thread-rows.ts. */
  ThreadKeysSet: {
    kind: 228,
    fields: {
      mailboxId: id,
      removedKeys: b.list(b.string),
      rows: b.list(b.struct({ key: b.string, value: b.string })),
    },
  },
  /** A list of Mailboxes whose hash a client has received in a state. Only the `keptCount` newest lists stay. */
  OutlineSaved: {
    kind: 227,
    fields: { mailboxId: id, hash: b.string, entries: b.string, keptCount: b.varint },
  },
};
