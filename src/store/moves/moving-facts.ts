/** The additional records for a mailbox that arrives from another storage group. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { appendedFields, deliveryId, type FactsOf, id, uidOrZero } from '../database/fact-fields.ts';

const level = neededLevel.movingMailboxes;
const items = b.list(b.struct({ ...appendedFields, removedMs: b.varint }));
const deliveries = b.list(b.struct({ deliveryId, acceptedMs: b.varint }));

export type MovingFact = FactsOf<typeof movingKinds>;

export const movingKinds = {
  /** UIDs below `uidNext` were given out where the folder was before. */
  FolderContinued: { kind: 60, level, fields: { folderId: id, uidNext: uidOrZero } },
  /** Deleted items that come along. The folder may be gone: then its id is one that no folder will ever have. */
  ItemsArrived: { kind: 61, level, fields: { mailboxId: id, folderId: id, folderName: b.string, items } },
  /** The mailbox has these messages from before: another attempt to deliver one must not double it. */
  DeliveriesKnown: { kind: 62, level, fields: { mailboxId: id, deliveries } },
};
