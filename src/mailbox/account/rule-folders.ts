/** Ties the simple rules to the ids of their folders, so that a rule follows its folder through a rename. */
import { isProblem } from '../../base/problem.ts';
import { HIERARCHY_SEPARATOR, INBOX, normaliseMailboxName } from '../../mail/mailbox-name.ts';
import type { ScriptSet } from '../../mail/sieve/script-set.ts';
import { type Rule, withEachRule } from '../../mail/sieve/simple-rules.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { folderObjectId } from './object-ids.ts';

/**
 * Gives a rule the present name and id of its folder. Many clients delete a folder by moving it into the trash, where
 * new mail would expire unseen. The rule then keeps the earlier name, and creates that folder again.
 */
export function folderFollower(store: Pick<MailStore, 'folders' | 'mailboxById' | 'imported'>, mailboxId: number) {
  const folders = store.folders(mailboxId).filter(({ name }) => name !== INBOX);
  const trash = folders.find(({ specialUse }) => specialUse === '\\Trash');
  const isDeleted = (name: string): boolean => trash !== undefined && name.startsWith(trash.name + HIERARCHY_SEPARATOR);
  const ids = new Map(folders.map((folder) => [folder.name, folderObjectId(store, folder)]));
  const names = new Map([...ids].map(([name, id]) => [id, name]));
  return ({ folderId = '', ...rule }: Rule): Rule => {
    if (rule.folder === null) return rule;
    const renamed = names.get(folderId);
    const folder = renamed === undefined || (isDeleted(renamed) && !isDeleted(rule.folder)) ? rule.folder : renamed;
    const id = ids.get(normaliseMailboxName(folder) ?? folder);
    return { ...rule, folder, ...(id && { folderId: id }) };
  };
}

/**
 * Runs before a rename, for rules that lack the id of their folder, and after it, so that the script has
 * the new name when the id is lost, as in an export.
 */
export async function updateRuleFolders(store: MailStore, mailboxId: number): Promise<void> {
  if (store.scripts.of(mailboxId).length === 0) return;
  const updated = (scripts: ScriptSet) => withEachRule(scripts, folderFollower(store, mailboxId));
  try {
    if (updated(store.scripts.of(mailboxId))) await store.scripts.change(mailboxId, (now) => updated(now) ?? now);
  } catch (error) {
    // A script that has no room for the ids must not prevent the rename.
    if (!isProblem(error) || error.temporary) throw error;
  }
}
