/** The requests of Search-Mailbox. A copy keeps no state between them, and each may be repeated after a failover. */

import * as v from 'valibot';
import { BYTES, type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list } from '../../base/wire/schemas.ts';
import { criteriaSchema } from '../../mail/search/criteria.ts';
import { purgeSchema } from '../../store/discovery/purge-rows.ts';
import { byCommands, byNodes, mailboxGuid as guid } from '../copy-protocol.ts';
import { searchLimits as limits } from '../limits.ts';

/** The folders of a mailbox that remain to be searched, and the position in the first. */
const cursor = v.nullable(v.strictObject({ folderIds: v.array(count), afterUid: count }));
export type Cursor = Checked<typeof cursor>;

const match = v.object({
  folderId: count,
  folderName: v.string(),
  uid: count,
  sizeBytes: count,
  isDeleted: v.boolean(),
  from: v.string(),
  subject: v.string(),
});
export type Match = Checked<typeof match>;

/** The storage group to ask instead, because of a move. */
const elsewhere = v.optional(v.string());

const mailboxMatches = v.object({
  guid,
  address: v.string(),
  isRemoved: v.boolean(),
  elsewhere,
  matches: v.array(match),
  /** Messages that may have the text in an attachment that cannot be read. */
  unsearchable: v.optional(v.array(match)),
  unreadable: count,
});
export type MailboxMatches = Checked<typeof mailboxMatches>;

/** Hides the mailboxes of other domains, removed ones and spam quarantines. */
const domains = v.optional(v.array(v.string()));
const searching = { ...byCommands, timeoutMs: limits.timeoutMs };

export const searchMethods = {
  /** Includes mailboxes that have moved away, which the list of their new storage group may have missed. */
  list: defineMethod('search-list', {
    ...searching,
    request: v.strictObject({ afterId: count, domains }),
    response: v.object({ mailboxes: v.array(v.object({ guid, elsewhere })), nextId: v.nullable(count) }),
  }),
  /** `finished` counts the leading `guids` that are done. A cursor belongs to the first mailbox that is not. */
  find: defineMethod('search-find', {
    ...searching,
    request: v.strictObject({ guids: list(guid, limits.pageMailboxes), cursor, criteria: criteriaSchema, domains }),
    response: v.object({ mailboxes: v.array(mailboxMatches), finished: count, cursor }),
  }),
  /** Sent before the deletions, so that a matching message that a hub still holds cannot arrive after the search. */
  beginPurge: defineMethod('search-begin-purge', {
    ...searching,
    /** Without `guid`: in all mailboxes. */
    request: v.strictObject({ guid: v.optional(guid), criteria: criteriaSchema, domains }),
  }),
  /** The purges that a restore into this mailbox must not undo. */
  purges: defineMethod('search-purges', {
    ...searching,
    request: v.strictObject({ guid }),
    response: v.array(purgeSchema),
  }),
  /** The response has an entry for each of `folders`. `uids` may name deleted items. */
  remove: defineMethod('search-remove', {
    ...searching,
    request: v.strictObject({
      folders: list(
        v.strictObject({ guid, folderId: count, uids: list(count, limits.pageMatches) }),
        limits.pageMatches,
      ),
      domains,
    }),
    response: v.array(v.object({ deleted: count, hasNoRetention: v.boolean(), elsewhere })),
  }),
  /** A piece of a message or deleted item. */
  read: defineMethod('search-read', {
    ...searching,
    callers: byNodes.callers,
    request: v.strictObject({ guid, folderId: count, uid: count, start: count }),
    response: BYTES,
  }),
};
