/** A search and its result as plain data, because one that exports runs in a host's job process. */
import * as v from 'valibot';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count } from '../../base/wire/schemas.ts';
import { criteriaSchema } from '../../mail/search/criteria.ts';
import { longCall } from '../host-methods.ts';

const [text, texts] = [v.string(), v.array(v.string())];

const mailbox = v.object({ guid: text, storageGroup: text });

const order = v.object({
  storageGroups: texts,
  /** Without this and `several`, all mailboxes are searched. */
  only: v.optional(mailbox),
  /** Needs `neededLevel.attachmentSearch`, because an older host would ignore it. */
  several: v.optional(v.array(mailbox)),
  criteria: criteriaSchema,
  /** A deletion also covers deleted items and queued mail. */
  deletes: v.boolean(),
  /** Equals `deletes`. Only release 0.5.0 reads it, and spares deleted items and queued mail without it. */
  isFinal: v.optional(v.boolean()),
  /** Counts and exports a message with an unreadable attachment like a match. */
  includesUnsearchable: v.optional(v.boolean()),
  maxRows: count,
});
export type SearchOrder = Checked<typeof order>;

const mailboxResult = v.object({
  guid: text,
  address: text,
  storageGroup: text,
  isRemoved: v.boolean(),
  found: count,
  sizeBytes: count,
  /** Matches that are deleted items, including those that this search has deleted. */
  recoverable: count,
  deleted: count,
  /** Messages that may have the text in an attachment that cannot be read. */
  unsearchable: v.optional(count, 0),
  folders: texts,
  senders: texts,
  subjects: texts,
  error: v.nullable(text),
});
export type MailboxResult = v.InferOutput<typeof mailboxResult>;

const result = v.object({
  /** Mailboxes with an error come first, so that `maxRows` does not hide them. */
  mailboxes: v.array(mailboxResult),
  total: v.object({ searched: count, rows: count, found: count, deleted: count, unsearchable: v.optional(count, 0) }),
  failedGroups: v.array(v.object({ storageGroup: text, reason: text })),
});
export type SearchResult = Checked<typeof result>;

/** `path` must be new or an empty folder. */
export const exportSearchMethod = defineMethod('export-search', {
  ...longCall,
  request: v.object({ order, path: text }),
  response: result,
});
