/** The additional records for a mailbox that arrives from another storage group. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { appendedFields, deliveryId, type FactsOf, id, uidOrZero } from '../database/fact-fields.ts';

const items = b.list(b.struct({ ...appendedFields, removedMs: b.varint }));
const deliveries = b.list(b.struct({ deliveryId, acceptedMs: b.varint }));

export type MovingFact = FactsOf<typeof movingKinds>;

export const movingKinds = {
  /** The UIDs below `uidNext` were assigned at the source of a move or an import. */
  FolderContinued: { kind: 60, fields: { folderId: id, uidNext: uidOrZero } },
  /** The deleted items of a moved mailbox. If their folder was deleted, its id is one that no folder will ever have. */
  ItemsArrived: { kind: 61, fields: { mailboxId: id, folderId: id, folderName: b.string, items } },
  /** The mailbox has already received these deliveries, so a retry must not deliver them again. */
  DeliveriesKnown: { kind: 62, fields: { mailboxId: id, deliveries } },
};
