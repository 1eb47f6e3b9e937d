/** Creates, renames, moves, shares, empties and deletes folders. */
import type { Store } from '../../parts/saving.ts';
import { errorTexts } from '../../parts/texts/common.ts';
import { actionLabels, t } from '../../parts/texts/mail.ts';
import { t as sharing } from '../../parts/texts/sharing.ts';
import { TextField, useEdited } from '../../self-service/forms.tsx';
import { Actions } from '../actions/run.ts';
import { canBecomeParent, type FolderNode, folderTree } from '../client/folder-tree.ts';
import { ownAccountId } from '../client/jmap.ts';
import type { MailCache } from '../client/mail-cache.ts';
import { checkSet, JmapError } from '../client/responses.ts';
import type { GetResponse, Mailbox, SetResponse } from '../client/types.ts';
import { cancelAll, scheduledAmong } from '../compose/scheduled.ts';
import type { Command } from '../ui/controls.tsx';
import { DialogForm } from '../ui/dialog-form.tsx';
import { confirmAction, openDialog } from '../ui/dialogs.tsx';
import { pickFolder } from '../ui/folder-picker.tsx';
import { navigate, parseRoute } from '../ui/routes.ts';
import { showError, showToast } from '../ui/toasts.tsx';
import { openFolderShares } from './folder-shares.tsx';

async function setMailbox(cache: MailCache, args: object): Promise<void> {
  checkSet(await cache.call<SetResponse>('Mailbox/set', args));
}

export function createFolder(cache: MailCache, parentId: string | null): Promise<unknown> {
  const stored = { value: undefined, version: undefined };
  const write = ({ name }: Named) =>
    setMailbox(cache, { create: { folder: { name: cleanName(name), parentId, isSubscribed: true } } });
  return askName(parentId === null ? t.newFolder : t.newSubfolder, stored, { read: async () => stored, write });
}

function renameFolder(cache: MailCache, mailbox: Mailbox): Promise<unknown> {
  const { id, name } = cache.mailbox(mailbox.id) ?? mailbox;
  const read = async (): Promise<StoredName> => {
    const { list, state } = await cache.call<GetResponse<Mailbox>>('Mailbox/get', { ids: [id], properties: ['name'] });
    if (list[0] === undefined) throw new JmapError({ type: 'notFound' });
    return { value: { name: list[0].name }, version: state };
  };
  const write = (own: Named, { version: ifInState }: StoredName) =>
    setMailbox(cache, { ifInState, update: { [id]: { name: cleanName(own.name) } } });
  return askName(t.rename, { value: { name }, version: cache.mailboxState }, { read, write });
}

export function moveFolder(cache: MailCache, { id }: Mailbox, parentId: string | null): Promise<void> {
  return setMailbox(cache, { update: { [id]: { parentId } } });
}

/** Folders with a role keep their place and their translated name. */
export function isMovable({ role, myRights }: Mailbox): boolean {
  return role === null && myRights.mayRename;
}

export function folderCommands(cache: MailCache, node: FolderNode): (Command | false)[] {
  const { mailbox } = node;
  const { id, myRights } = mailbox;
  const actions = new Actions(cache, id);
  const command = (icon: Command['icon'], label: string, work: () => Promise<unknown>): Command => ({
    icon,
    label,
    onClick: () => void work().catch(showError),
  });
  const markRead = () => actions.markAllRead(id);
  const rename = () => renameFolder(cache, mailbox);
  const isOwn = cache.accountId === ownAccountId();
  const empty = () => actions.empty(mailbox);
  return [
    myRights.maySetSeen && mailbox.unreadEmails > 0 && command('mailOpen', t.markAllRead, markRead),
    myRights.mayCreateChild && command('plus', t.newSubfolder, () => createFolder(cache, id)),
    isOwn && myRights.mayReadItems && command('group', sharing.share, () => openFolderShares(node)),
    isMovable(mailbox) && command('edit', t.rename, rename),
    isMovable(mailbox) && command('move', t.moveFolder, () => askParent(cache, mailbox)),
    myRights.mayRemoveItems && mailbox.totalEmails > 0 && command('trash', t.emptyFolder, empty),
    myRights.mayDelete && mailbox.role === null && command('close', t.deleteFolder, () => deleteFolder(cache, node)),
  ];
}

async function askParent(cache: MailCache, mailbox: Mailbox): Promise<void> {
  const parents = folderTree(cache.mailboxes).filter((node) => canBecomeParent(node, mailbox));
  const choice = await pickFolder(t.moveFolder, mailbox.parentId ? [{ path: t.topLevel }, ...parents] : parents);
  if (choice) await moveFolder(cache, mailbox, choice.mailbox?.id ?? null);
}

async function deleteFolder(cache: MailCache, { mailbox, hasChildren }: FolderNode): Promise<void> {
  const { id, name, totalEmails } = mailbox;
  if (hasChildren) return void showToast({ text: errorTexts.mailboxHasChild, isError: true });
  if (!(await confirmAction(t.deleteFolder, t.confirmDeleteFolder(name, totalEmails), actionLabels.delete))) return;
  const held = scheduledAmong(cache.accountId, ({ mailboxIds }) =>
    Object.keys(mailboxIds).every((each) => each === id),
  );
  await cancelAll(cache.accountId, held);
  await setMailbox(cache, { destroy: [id], onDestroyRemoveEmails: totalEmails > 0 });
  if (parseRoute(location.hash)?.folder === id) navigate({}, 'replaceState');
}

type Named = Pick<Mailbox, 'name'>;

interface StoredName {
  readonly value: Named | undefined;
  readonly version: string | undefined;
}

function cleanName(typed: string): string {
  if (typed.includes('/')) throw new JmapError({ type: 'invalidProperties', description: t.slashInName }, 200, true);
  return typed.trim().normalize();
}

function askName(title: string, stored: StoredName, store: Store<Named, StoredName>): Promise<unknown> {
  return openDialog(title, (close) => <NameForm stored={stored} store={store} close={() => close()} />);
}

function NameForm(props: { stored: StoredName; store: Store<Named, StoredName>; close: () => void }) {
  const { stored, store, close } = props;
  const { field, save } = useEdited(stored, { name: '' });
  return (
    <DialogForm verb={t.save} onSubmit={() => save(store).then(close)} onCancel={close}>
      <TextField label={t.name} required autoComplete="off" {...field('name')} />
    </DialogForm>
  );
}
