/** The records about deleted items and the time that ages them. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { guid, id, optionalString, uid } from '../database/fact-fields.ts';
import { uidRanges } from '../database/uid-ranges.ts';

/** Deleted items by their former place. A folder id, and a UID within it, are never reused. */
const folderRanges = b.struct({ folderId: id, ranges: uidRanges });
const restoredMessage = b.struct({ folderId: id, uid, targetUid: uid });
const ageMark = b.struct({ lastUid: uid, ageMs: b.varint });
const removal = { folderId: id, ranges: uidRanges, removedMs: b.varint };
const purgeRow = b.struct({ purgedMs: b.varint, json: optionalString });

export type AgeMark = b.ValueOf<typeof ageMark>;
export type FolderRanges = b.ValueOf<typeof folderRanges>;
export type RestoredMessage = b.ValueOf<typeof restoredMessage>;

export const retentionKinds = {
  /** Expunged, and kept as deleted items. MessagesExpunged removes messages permanently. */
  MessagesRetained: { kind: 14, fields: removal },
  RetainedPurged: { kind: 15, fields: { folders: b.list(folderRanges) } },
  /** Target UIDs ascend. Flags and dates stay, except for \Deleted. */
  RetainedRestored: { kind: 16, fields: { targetFolderId: id, messages: b.list(restoredMessage) } },
  /**
   * The time served since the last such record or the start of the epoch (passed-time.ts). The ids of deliveries up to
   * `agedLsn` have expired; 0 while none has.
   */
  TimePassed: { kind: 21, fields: { passedMs: b.varint, agedLsn: b.varint } },
  /** The messages up to each `lastUid` have been in the folder for at least `ageMs` (message-ages.ts). */
  MessagesAged: { kind: 220, fields: { folderId: id, marks: b.list(ageMark) } },
  /** Starts an erasure (erasure.ts). `mailboxId` is a removed mailbox, or 0 if that has been purged already. */
  MailboxErased: { kind: 221, fields: { mailboxId: id, guid, erasedMs: b.varint } },
  /** From now on, only administrators see these deleted items. */
  RetainedHidden: { kind: 247, fields: { folders: b.list(folderRanges) } },
  /** Sets rows of `purge` (discovery/purge-rows.ts), or deletes those without JSON. */
  PurgesSet: { kind: 248, fields: { mailboxId: id, rows: b.list(purgeRow) } },
};

/** MessagesRetained, for deleted items that only administrators see. */
export const retainedAndHidden = {
  kind: 246,
  fields: { ...removal, isHidden: b.boolean },
};
