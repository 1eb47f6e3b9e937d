/** Opens and watches a mailbox's emails (store/emails/emails.ts) with the rights of an account's user. */
import { isMailFolder } from '../../mail/collection-names.ts';
import { EmailView } from '../../store/emails/email-view.ts';
import type { Extent } from '../../store/emails/emails.ts';
import type { Folder, FolderEvent } from '../../store/mail-types.ts';
import { hasAll } from '../../store/sharing/rights.ts';
import type { Account } from './account.ts';

/** With 'recent', old mail may be missing. The caller then waits for as much of it as its answer depends on. */
export async function openEmails(account: Account, mailboxId: number, extent: Extent = 'all'): Promise<EmailView> {
  const readableIds = () => new Set(readableFolders(account, mailboxId).map(({ id }) => id));
  const scope = () => ({
    mailboxId,
    folderIds: mailboxId === account.mailboxId ? undefined : readableIds(),
    reader: account.messages.readerIn(mailboxId),
    pacer: account.slice,
  });
  const emails = new EmailView(account.store.emailIndex, scope, extent);
  await emails.refresh();
  return emails;
}

export function readableFolders(account: Account, mailboxId: number): Folder[] {
  const folders = account.store.emailIndex.queries.folders(mailboxId).filter(isMailFolder);
  return folders.filter((folder) => hasAll(account.rightsIn(folder), 'lr'));
}

/**
 * Calls `onChange` when a state may have changed. It runs inside the change and before the commit, so it must only
 * schedule work. It gets an event if a folder has caused the change. The result unsubscribes.
 */
export function watchEmails(account: Account, mailboxId: number, onChange: (event?: FolderEvent) => void): () => void {
  const { store } = account;
  const stops = [...new Set([mailboxId, account.mailboxId])].map((id) => store.listenToOutline(id, () => onChange()));
  stops.push(store.listenToFolders(mailboxId, onChange), store.emailIndex.listenToBuilds(mailboxId, onChange));
  return () => {
    for (const stop of stops) stop();
  };
}
