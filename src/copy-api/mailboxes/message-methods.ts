/** Requests about the messages of a mailbox: deleted items, restores, imports and exports. */

import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { BYTES, defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, count, list, text } from '../../base/wire/schemas.ts';
import { COLLECTION_KINDS } from '../../mail/collection-names.ts';
import { collectionLimits } from '../../store/collections/limits.ts';
import { savedDataSchema } from '../../store/data/mailbox-data.ts';
import { byCommands, byNodes } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';
import { importedMessageSchema } from './import-methods.ts';

const folderName = text(limits.maxFolderNameCharacters);
const merging = { ...byCommands, timeoutMs: byNodes.timeoutMs };
const message = { folderId: count, folderName: v.string(), uid: count, sizeBytes: count, internalDateMs: v.number() };

export const itemPosition = v.strictObject({ removedMs: count, folderId: count, uid: count });

/** The `folderName` of a message is the folder to which it returns. */
const deletedItem = v.object({
  ...message,
  removedMs: v.number(),
  /** Only administrators see it. */
  isHidden: v.optional(v.boolean()),
  subject: v.nullable(v.string()),
  /** The decoded subject and sender. */
  shown: v.object({ subject: v.string(), from: v.string() }),
  /** The address in From. */
  sender: v.optional(v.string()),
  /** The special use, or null, of each folder in the path `folderName`. */
  folderUses: v.optional(v.array(v.nullable(v.string()))),
  /** For an event or contact, or a whole collection. `folderName` is then a path such as `\Calendar\Projects`. */
  kind: v.optional(v.picklist(['object', 'collection'])),
});

export const messageMethods = {
  deletedItems: defineMethod('deleted-items', {
    ...byCommands,
    request: v.strictObject({ address, limit: v.pipe(count, v.maxValue(limits.maxItemsPerRequest)) }),
    response: v.array(deletedItem),
  }),
  /** A page of the same list. `next` is the `after` of the following page, which may be empty. */
  deletedItemPage: defineMethod('deleted-item-page', {
    ...byCommands,
    level: neededLevel.trashOrigins,
    request: v.strictObject({ address, after: v.nullable(itemPosition) }),
    response: v.object({ items: v.array(deletedItem), next: v.nullable(itemPosition) }),
  }),
  /** Without items, it restores all, up to the limit. Without a folder name, they return to their original folders. */
  restoreItems: defineMethod('restore-items', {
    ...byCommands,
    request: v.strictObject({
      address,
      items: v.nullable(list(v.strictObject({ folderId: count, uid: count }), limits.maxItemsPerRequest)),
      folderName: v.nullable(folderName),
    }),
    response: v.object({
      restored: v.number(),
      /** The events and contacts whose UID is in use, and the bookings whose room is taken. */
      skipped: v.optional(v.object({ exists: count, collides: count })),
      /** The restored messages that only administrators had seen. */
      hidden: v.optional(count),
      /** The messages that their folder had already. */
      duplicates: v.optional(count),
    }),
  }),

  /** A page of the messages after the named one, in the order of folders and UIDs. */
  contents: defineMethod('mailbox-contents', {
    ...merging,
    request: v.strictObject({ address, afterFolderId: count, afterUid: count, withIds: v.optional(v.literal(true)) }),
    response: v.strictObject({
      messages: list(
        v.strictObject({ ...message, crc32: count, imported: v.optional(importedMessageSchema) }),
        limits.maxContentsPerRequest,
      ),
      isEnd: v.boolean(),
    }),
  }),
  /** The binary format is in mailbox/handlers/merge-handlers.ts. */
  importMessages: defineMethod('import-messages', { ...merging, request: BYTES }),
  subscribe: defineMethod('subscribe', {
    ...merging,
    request: v.strictObject({ address, folderNames: list(folderName, limits.maxSubscriptionsPerRequest) }),
  }),
  /**
   * Creates an import's folders and sets their subscriptions; null leaves one as it is. `isRepeated`: an earlier import
   * has sent this folder with another subscription. The response lists the folders that were refused.
   */
  importFolders: defineMethod('import-folders', {
    ...merging,
    request: v.strictObject({
      address,
      folders: list(
        v.strictObject({ name: folderName, isSubscribed: v.nullable(v.boolean()), isRepeated: v.boolean() }),
        limits.maxImportedFolders,
      ),
    }),
    response: v.array(v.object({ name: v.string(), why: v.string() })),
  }),
  /**
   * Restores a mailbox's data other than mail (store/data) from a backup. The response is text for the administrator.
   */
  restoreData: defineMethod('restore-mailbox-data', {
    ...merging,
    request: v.strictObject({ address, saved: savedDataSchema }),
    response: v.array(v.string()),
  }),
  /** Events or contacts of a backup (store/collections/old-objects.ts). The response has an outcome for each. */
  restoreObjects: defineMethod('restore-objects', {
    ...merging,
    request: v.strictObject({
      address,
      collection: v.strictObject({ kind: v.picklist(COLLECTION_KINDS), name: folderName }),
      properties: v.record(v.string(), v.string()),
      isForeign: v.optional(v.boolean()),
      objects: list(v.strictObject({ message: v.string(), isCopy: v.boolean() }), collectionLimits.mergedObjects),
    }),
    response: v.array(v.picklist(['written', 'exists', 'collides'])),
  }),
  /** The files of an export other than mail. */
  exportFiles: defineMethod('export-files', {
    ...byNodes,
    request: v.strictObject({ address }),
    response: v.array(v.object({ path: v.array(v.string()), text: v.string() })),
  }),
  /** The binary format is in mailbox/handlers/export-handlers.ts. */
  exportMessages: defineMethod('export-messages', {
    ...byNodes,
    request: v.strictObject({ folderId: v.pipe(count, v.minValue(1)), afterUid: count }),
    response: BYTES,
  }),
  /** Returns a message from a copy's quarantine (mailbox/returned-mail.ts). */
  returnMessage: defineMethod('return-message', { ...byNodes, request: BYTES }),
  renewUidValidity: defineMethod('renew-uid-validity', {
    ...byNodes,
    request: v.strictObject({ address, folderName }),
  }),
};
