/** The records of JMAP's short-lived data: uploads, and the results that retries get. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { guid, id } from '../database/fact-fields.ts';

export const temporaryKinds = {
  /** Adds bytes to the end of an upload, which starts with `offset` 0. */
  UploadExtended: {
    kind: 222,
    fields: { mailboxId: id, uploadId: guid, userGuid: guid, untilMs: b.varint, offset: b.varint, bytes: b.bytes },
  },
  UploadRemoved: { kind: 223, fields: { mailboxId: id, uploadId: guid } },
  /** `position` is the total size of the mailbox's results so far. Those before `keptFrom` are removed. */
  CallResultsChanged: {
    kind: 224,
    fields: {
      mailboxId: id,
      keptFrom: b.varint,
      added: b.list(b.struct({ key: guid, position: b.varint, untilMs: b.varint, json: b.string })),
    },
  },
};
