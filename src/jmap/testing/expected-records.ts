/** Derives the JMAP records that a mailbox must have from its folders and messages, without the email index. */

import { isDeepStrictEqual } from 'node:util';
import { FLAG_ANSWERED, FLAG_DELETED, FLAG_DRAFT, FLAG_FLAGGED, FLAG_SEEN } from '../../mail/flags.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { seenBy } from '../../mail/read-marks.ts';
import { folderObjectId, objectIdOf } from '../../mailbox/account/object-ids.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { FollowedType, Records } from './follower.ts';
import type { Json } from './jmap-world.ts';

export interface ListedMessage {
  readonly emailId: string;
  readonly threadId: string;
  readonly size: number;
  /** In IMAP's spelling. */
  readonly flags: readonly string[];
}

export interface ListedFolder<Message = ListedMessage> {
  readonly id: string;
  readonly path: string;
  readonly messages: readonly Message[];
}

const FLAG_BITS = Object.entries({
  '\\Seen': FLAG_SEEN,
  '\\Answered': FLAG_ANSWERED,
  '\\Flagged': FLAG_FLAGGED,
  '\\Draft': FLAG_DRAFT,
  '\\Deleted': FLAG_DELETED,
});

export function storedFolders(store: MailStore, mailboxId: number): ListedFolder[] {
  const owner = store.readMarks.readerOf(mailboxId, store.mailboxById(mailboxId)?.guid ?? '');
  return store.folders(mailboxId).map((folder) => ({
    id: folderObjectId(store, folder),
    path: folder.name,
    messages: store
      .messages(folder.id, 1, MAX_UID, folder.messageCount)
      .map((row) => seenBy(row, owner))
      .map(({ bodyId, sizeBytes, flags, keywords }) => ({
        emailId: objectIdOf(store, mailboxId, bodyId, 'emailId'),
        threadId: objectIdOf(store, mailboxId, bodyId, 'threadId'),
        size: sizeBytes,
        flags: [...FLAG_BITS.flatMap(([name, bit]) => (flags & bit ? name : [])), ...keywords],
      })),
  }));
}

export function expectedRecords(folders: readonly ListedFolder[]): Record<FollowedType, Records> {
  const emails = new Map<string, Json>();
  for (const folder of folders) {
    for (const { emailId: id, threadId, size, flags } of folder.messages) {
      if (flags.includes('\\Deleted')) continue;
      const email = emails.get(id) ?? { id, threadId, size, mailboxIds: {}, keywords: {} };
      email.mailboxIds[folder.id] = true;
      for (const flag of flags) email.keywords[flag.toLowerCase().replace('\\', '$')] = true;
      emails.set(id, email);
    }
  }
  const all = [...emails.values()];
  const threads = [...byThread(all)].map(
    ([id, members]) => [id, { emailIds: members.map((each): string => each.id).sort() }] as const,
  );
  const mailboxes = folders.map(
    ({ id, path }) => [id, { path, ...countsOf(all.filter(({ mailboxIds }) => mailboxIds[id])) }] as const,
  );
  return { Email: emails, Thread: new Map(threads), Mailbox: new Map(mailboxes) };
}

/** Describes the first record that differs, in the properties that `expectedRecords` knows. */
export function firstDifference(type: FollowedType, actual: Records, expected: Records): string | undefined {
  for (const id of new Set([...actual.keys(), ...expected.keys()])) {
    const [record, wanted] = [actual.get(id), expected.get(id)];
    // A parent that exists only in the names of its children has no folder.
    if (id.startsWith('N') && actual.values().some(({ parentId }) => parentId === id)) continue;
    const found = record && { ...record, emailIds: record.emailIds?.toSorted(), path: pathOf(record, actual) };
    if (!found || !wanted || !isDeepStrictEqual(found, { ...found, ...wanted }))
      return `${type} ${id} is ${JSON.stringify(found)} instead of ${JSON.stringify(wanted)}`;
  }
  return undefined;
}

function pathOf({ name, parentId }: Json, mailboxes: Records): string | undefined {
  if (name === 'Inbox' && parentId === null) return 'INBOX';
  return parentId ? `${pathOf(mailboxes.get(parentId) ?? {}, mailboxes)}/${name}` : name;
}

function byThread(emails: readonly Json[]): Map<string, Json[]> {
  return Map.groupBy(emails, ({ threadId }) => threadId);
}

function countsOf(emails: readonly Json[]) {
  const unread = emails.filter(({ keywords }) => !keywords.$seen && !keywords.$draft);
  return {
    totalEmails: emails.length,
    unreadEmails: unread.length,
    totalThreads: byThread(emails).size,
    unreadThreads: byThread(unread).size,
  };
}
