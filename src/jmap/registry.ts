/** Everything that the data types contribute to the JMAP service of a copy. */

import { mailChanges, mailTypes } from './changes/mail-changes.ts';
import { type AccountContext, type BlobContent, CORE, type JmapMethod, type PushedType } from './core/method.ts';
import { openEmailBlob } from './email/email-blobs.ts';
import { emailCopy } from './email/email-copy.ts';
import { emailGet } from './email/email-get.ts';
import { emailImport } from './email/email-import.ts';
import { emailParse } from './email/email-parse.ts';
import { emailSet } from './email/email-set.ts';
import { searchSnippetGet } from './email/search-snippet-get.ts';
import { mailboxGet } from './mailboxes/get.ts';
import { mailboxMarkRead, mailboxMarkUnread } from './mailboxes/mark-read.ts';
import { mailboxQuery, mailboxQueryChanges } from './mailboxes/query.ts';
import { mailboxSet } from './mailboxes/set.ts';
import { subscriptionMethods } from './push/subscription-methods.ts';
import { emailQuery } from './query/email-query.ts';
import { emailQueryChanges } from './query/email-query-changes.ts';
import { sendingMethods, sendingTypes } from './submission/methods.ts';
import { threadGet } from './threads/thread-get.ts';

/** They run in the copy of the user's own mailbox (RFC 8620 4 and 7.2). */
export const accountlessMethods: readonly JmapMethod[] = [
  { name: 'Core/echo', capability: CORE, run: (args) => args },
  ...subscriptionMethods,
];

export const jmapMethods: readonly JmapMethod[] = [
  // Mailboxes and sending
  mailboxGet,
  mailboxSet,
  mailboxQuery,
  mailboxQueryChanges,
  mailboxMarkRead,
  mailboxMarkUnread,
  ...sendingMethods,
  // Emails
  emailGet,
  emailSet,
  emailImport,
  emailCopy,
  emailParse,
  searchSnippetGet,
  // Queries, threads and changes
  emailQuery,
  emailQueryChanges,
  threadGet,
  ...mailChanges,
];

export const pushedTypes: readonly PushedType[] = [...mailTypes, ...sendingTypes];

/** Each returns undefined for an id that is not of its kind. */
export const blobSources: readonly ((context: AccountContext, blobId: string) => Promise<BlobContent | undefined>)[] = [
  openEmailBlob,
];
