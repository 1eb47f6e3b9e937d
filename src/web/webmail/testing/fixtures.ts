/** Folders and emails for the webmail's unit tests. A folder's id is its name. */
import type { EmailSummary, Mailbox } from '../client/types.ts';

export function rights(may: boolean): Mailbox['myRights'] {
  const items = { mayReadItems: true, mayAddItems: may, mayRemoveItems: may, maySetSeen: may, maySetKeywords: may };
  return { ...items, mayCreateChild: may, mayRename: may, mayDelete: may };
}

export function mailbox(id: string, fields: Partial<Mailbox> = {}): Mailbox {
  const counts = { sortOrder: 0, totalEmails: 0, unreadEmails: 0 };
  return { id, name: id, parentId: null, role: null, myRights: rights(true), ...counts, ...fields };
}

export const mailboxes = [
  mailbox('plans', { parentId: 'work' }),
  mailbox('work'),
  ...['sent', 'inbox', 'junk', 'trash'].map((role) => mailbox(role, { role })),
];

export function email(id: string, folders: readonly string[], keywords: readonly string[] = []): EmailSummary {
  const setOf = (keys: readonly string[]) => Object.fromEntries(keys.map((key) => [key, true]));
  const content = { from: null, to: null, subject: id, receivedAt: '', preview: '', hasAttachment: false };
  return { id, threadId: 'thread', mailboxIds: setOf(folders), keywords: setOf(keywords), messageId: null, ...content };
}
