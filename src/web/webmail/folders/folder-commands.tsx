/** Creates, renames, moves, empties and deletes folders. */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { t as common, errorTexts } from '../../parts/texts/common.ts';
import { actionLabels, t } from '../../parts/texts/mail.ts';
import { TextField } from '../../self-service/forms.tsx';
import { Actions } from '../actions/run.ts';
import { canBecomeParent, type FolderNode, folderTree } from '../client/folder-tree.ts';
import type { MailCache } from '../client/mail-cache.ts';
import { checkSet, errorText } from '../client/responses.ts';
import type { Mailbox, SetResponse } from '../client/types.ts';
import type { Command } from '../ui/controls.tsx';
import { confirmAction, openDialog } from '../ui/dialogs.tsx';
import { pickFolder } from '../ui/folder-picker.tsx';
import { navigate, parseRoute } from '../ui/routes.ts';
import { showError, showToast } from '../ui/toasts.tsx';

async function setMailbox(cache: MailCache, args: object): Promise<void> {
  checkSet(await cache.call<SetResponse>('Mailbox/set', args));
}

export function createFolder(cache: MailCache, parentId: string | null): Promise<unknown> {
  const create = (name: string) => setMailbox(cache, { create: { folder: { name, parentId, isSubscribed: true } } });
  return askName(parentId === null ? t.newFolder : t.newSubfolder, '', create);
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
  const markRead = async () => actions.run('read', await actions.collect({ inMailbox: id, notKeyword: '$seen' }));
  const rename = () => askName(t.rename, mailbox.name, (name) => setMailbox(cache, { update: { [id]: { name } } }));
  const empty = () => actions.empty(mailbox);
  return [
    myRights.maySetSeen && mailbox.unreadEmails > 0 && command('mailOpen', t.markAllRead, markRead),
    myRights.mayCreateChild && command('plus', t.newSubfolder, () => createFolder(cache, id)),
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
  await setMailbox(cache, { destroy: [id], onDestroyRemoveEmails: totalEmails > 0 });
  if (parseRoute(location.hash)?.folder === id) navigate({}, 'replaceState');
}

type SaveName = (name: string) => Promise<void>;

function askName(title: string, initial: string, save: SaveName): Promise<unknown> {
  return openDialog(title, (close) => <NameForm initial={initial} save={save} close={() => close()} />);
}

function NameForm({ initial, save, close }: { initial: string; save: SaveName; close: () => void }) {
  const [name, setName] = useState(initial);
  const [{ isBusy, fault }, setStatus] = useState({ isBusy: false, fault: '' });
  const submit = (event: Event): void => {
    event.preventDefault();
    if (name.includes('/')) return setStatus({ isBusy: false, fault: t.slashInName });
    setStatus({ isBusy: true, fault: '' });
    save(name.trim().normalize()).then(close, (error: unknown) =>
      setStatus({ isBusy: false, fault: errorText(error) }),
    );
  };
  return (
    <form onSubmit={submit}>
      <TextField label={t.name} required autoComplete="off" value={name} onChange={setName} />
      <Fault text={fault} />
      <div class="actions">
        <button type="button" onClick={close}>
          {common.cancel}
        </button>
        <BusyButton type="submit" isBusy={isBusy}>
          {t.save}
        </BusyButton>
      </div>
    </form>
  );
}
