/**
 * Serves messages with their metadata page by page, for exports. Only hosts with copies may call: they hold all mail.
 */

import * as b from '../../base/binary.ts';
import { MIB } from '../../base/units.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { seenBy } from '../../mail/read-marks.ts';
import { date, flagFields, uid } from '../../store/database/fact-fields.ts';
import { committed } from '../committed.ts';

const exportedMessage = b.struct({ uid, ...flagFields, internalDateMs: date, bytes: b.bytes });
export type ExportedMessage = b.ValueOf<typeof exportedMessage>;
/** An empty page marks the end of the folder. */
export const exportedPage = b.list(exportedMessage);

/** A page ends after the message that brings it to this size. */
const PAGE_BYTES = MIB;
const PAGE_MESSAGES = 200;

export const exportHandler = committed(messageMethods.exportMessages, (store, { folderId, afterUid }) => {
  const page: ExportedMessage[] = [];
  let sizeBytes = 0;
  for (const row of store.messages(folderId, afterUid + 1, MAX_UID, PAGE_MESSAGES)) {
    if (sizeBytes >= PAGE_BYTES) break;
    page.push({ ...seenBy(row), bytes: store.body(row.bodyId) });
    sizeBytes += row.sizeBytes;
  }
  return b.encode(exportedPage, page, sizeBytes + 256 * (page.length + 1));
});
