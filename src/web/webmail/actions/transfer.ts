/** Copies emails into a folder of another account. The server copies them, also across storage groups. */
import { cacheOf, mailAccountIds } from '../client/accounts.ts';
import { type FolderNode, folderTree } from '../client/folder-tree.ts';
import { session } from '../client/jmap.ts';
import type { MailCache } from '../client/mail-cache.ts';
import type { EmailState } from '../client/patches.ts';
import type { Mailbox, SetError, SetResponse } from '../client/types.ts';
import { settableKeywords } from './plan.ts';

export interface ForeignFolder extends FolderNode {
  readonly cache: MailCache;
}

function otherCaches({ accountId }: MailCache): MailCache[] {
  return mailAccountIds().flatMap((id) => (id === accountId ? [] : cacheOf(id)));
}

/** Every row asks, so it builds no tree. */
export function hasForeignFolder(own: MailCache): boolean {
  return otherCaches(own).some(({ mailboxes }) => mailboxes?.some(({ myRights }) => myRights.mayAddItems));
}

/** The folders of the other accounts that take emails. Each path starts with its account's name. */
export function foreignFolders(own: MailCache): ForeignFolder[] {
  return otherCaches(own).flatMap((cache) =>
    folderTree(cache.mailboxes)
      .filter(({ mailbox }) => mailbox.myRights.mayAddItems)
      .map((node) => ({ ...node, cache, path: `${session().accounts[cache.accountId]?.name}: ${node.path}` })),
  );
}

/** Returns the errors of the emails that are not in the folder now, by id. */
export async function copyEmails(
  source: MailCache,
  emails: readonly EmailState[],
  { cache, mailbox }: ForeignFolder,
): Promise<Map<string, SetError>> {
  const create = Object.fromEntries(emails.map((email) => [email.id, recordOf(email, mailbox)]));
  const { notCreated } = await cache.call<SetResponse>('Email/copy', { fromAccountId: source.accountId, create });
  const errors = new Map(Object.entries(notCreated ?? {}));
  // An account has each email once, so one that it has in another folder is added to this one.
  const known = [...errors].flatMap(([id, { existingId }]) => (existingId === undefined ? [] : { id, existingId }));
  if (known.length === 0) return errors;
  const update = Object.fromEntries(
    known.map(({ existingId }) => [existingId, { [`mailboxIds/${mailbox.id}`]: true }]),
  );
  const { notUpdated } = await cache.call<SetResponse>('Email/set', { update });
  for (const { id, existingId } of known) {
    const error = notUpdated?.[existingId];
    if (error) errors.set(id, error);
    else errors.delete(id);
  }
  return errors;
}

function recordOf({ id, keywords }: EmailState, target: Mailbox) {
  return { id, mailboxIds: { [target.id]: true }, keywords: settableKeywords(keywords, target) };
}
