/**
 * The records about what a mailbox keeps and allows beside its messages: deleted items, limits, rights, annotations and
 * settings. Part of the table of facts.ts, whose rules hold here too: numbers and bytes stay as they are for ever.
 */
import * as b from '../../base/binary.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { guid, id, optionalNumber, uid } from '../database/fact-fields.ts';
import { uidRanges } from '../database/uid-ranges.ts';

/** Deleted items by where they were: a folder's id and a UID in it are given out once and for ever. */
const folderRanges = b.struct({ folderId: id, ranges: uidRanges });
const restoredMessage = b.struct({ folderId: id, uid, targetUid: uid });
const limits = b.struct({
  retentionMs: optionalNumber,
  warningBytes: optionalNumber,
  storageBytes: optionalNumber,
  messages: optionalNumber,
});
const annotation = b.struct({ name: b.string, value: b.optional(b.bytes, null) });

export type FolderRanges = b.ValueOf<typeof folderRanges>;
export type RestoredMessage = b.ValueOf<typeof restoredMessage>;

export const keepingKinds = {
  /** Expunged, and kept as deleted items. MessagesExpunged is what keeps nothing. */
  MessagesRetained: { kind: 14, fields: { folderId: id, ranges: uidRanges, removedMs: b.varint } },
  RetainedPurged: { kind: 15, fields: { folders: b.list(folderRanges) } },
  /** Target UIDs ascend. Flags and dates stay, but for \Deleted. */
  RetainedRestored: { kind: 16, fields: { targetFolderId: id, messages: b.list(restoredMessage) } },
  /** All limits of a mailbox as they are from now on; mailbox 0 stands for the storage group's defaults. */
  MailboxLimitsSet: { kind: 17, fields: { mailboxId: id, limits } },
  /** Letters of RFC 4314 in their order; none takes the entry away. `granteeId`: a mailbox, or 0 for anyone. */
  RightsSet: { kind: 18, fields: { folderId: id, granteeId: id, rights: b.string } },
  /** As RightsSet, for a user in any storage group. `address` is only shown, while that user is not here. */
  RightsGranted: {
    kind: 150,
    level: neededLevel.grantedRights,
    fields: { folderId: id, guid, address: b.string, rights: b.string },
  },
  /** `folderId` 0: of the whole mailbox. `ownerId`: the mailbox whose private values they are, or 0 for shared ones. */
  AnnotationsSet: { kind: 19, fields: { mailboxId: id, folderId: id, ownerId: id, values: b.list(annotation) } },
  /**
   * The active copy has served for so long since the last such record, or since its epoch began (passed-time.ts).
   * Deliveries up to `agedLsn` are older than their ids have to be remembered; 0 while none is.
   */
  TimePassed: { kind: 21, level: neededLevel.passedTime, fields: { passedMs: b.varint, agedLsn: b.varint } },
  /** All settings of a mailbox from now on (setting-rows.ts). */
  SettingsSet: {
    kind: 93,
    level: neededLevel.mailboxSettings,
    fields: { mailboxId: id, values: b.list(b.struct({ name: b.string, json: b.string })) },
  },
};
