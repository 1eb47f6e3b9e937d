/** Everything that the data types contribute to the JMAP service of a copy. */
import type { AccountContext, BlobContent, JmapMethod, PushedType } from './core/method.ts';

export const jmapMethods: readonly JmapMethod[] = [
  // Mailboxes and sending
  // Emails
  // Queries, threads and changes
];

export const pushedTypes: readonly PushedType[] = [];

/** Each returns undefined for an id that is not of its kind. */
export const blobSources: readonly ((context: AccountContext, blobId: string) => Promise<BlobContent | undefined>)[] =
  [];
