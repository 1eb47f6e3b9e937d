/** The records about the limits, rights, annotations and settings of a mailbox. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { guid, id, optionalNumber } from '../database/fact-fields.ts';

const limits = b.struct({
  retentionMs: optionalNumber,
  warningBytes: optionalNumber,
  storageBytes: optionalNumber,
  messages: optionalNumber,
});
const annotation = b.struct({ name: b.string, value: b.optional(b.bytes, null) });

export const settingsKinds = {
  /** All limits of a mailbox as they are from now on; mailbox 0 stands for the storage group's defaults. */
  MailboxLimitsSet: { kind: 17, fields: { mailboxId: id, limits } },
  /** The letters of RFC 4314, in order. An empty string removes the entry. `granteeId`: a mailbox, or 0 for anyone. */
  RightsSet: { kind: 18, fields: { folderId: id, granteeId: id, rights: b.string } },
  /** Like RightsSet, for a user in any storage group. `address` is only shown, while that user is not here. */
  RightsGranted: {
    kind: 150,
    fields: { folderId: id, guid, address: b.string, rights: b.string },
  },
  /** `folderId` 0: of the whole mailbox. `ownerId`: the mailbox whose private values they are, or 0 for shared ones. */
  AnnotationsSet: { kind: 19, fields: { mailboxId: id, folderId: id, ownerId: id, values: b.list(annotation) } },
  /** All settings of a mailbox from now on (setting-rows.ts). */
  SettingsSet: {
    kind: 93,
    fields: { mailboxId: id, values: b.list(b.struct({ name: b.string, json: b.string })) },
  },
};
