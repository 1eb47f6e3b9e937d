/** Decides which mailboxes of a storage group a user may open as JMAP accounts. Every request is checked. */
import { temporaryProblem } from '../base/problem.ts';
import { call, type Peer } from '../base/wire/method.ts';
import { Account, type AccountOptions } from '../mailbox/account/account.ts';
import type { MailStore } from '../store/mail-store.ts';
import type { Folder, Mailbox } from '../store/mail-types.ts';
import { openUpload } from './blobs/uploads.ts';
import { jmapLimits } from './core/limits.ts';
import type { AccountContext, JmapPorts } from './core/method.ts';
import {
  type Access,
  accountIdOf,
  accountNotFound,
  frontEndMethods,
  guidOfAccount,
  type JmapUser,
  jmapDisabled,
  type ListedAccount,
} from './core/protocol.ts';
import { blobSources } from './registry.ts';

export type ServicePorts = JmapPorts & Omit<AccountOptions, 'store' | 'isDelegate'>;

export interface AccountSource {
  readonly store: MailStore;
  readonly ports: ServicePorts;
  readonly frontEnd: Peer;
}

/** Problem('MailboxMoved'), after which the front end finds out where the mailbox is, or that it was removed. */
export function liveMailbox(store: MailStore, guid: string): Mailbox {
  const mailbox = store.recipients.withGuid(guid);
  if (mailbox === undefined)
    throw temporaryProblem('MailboxMoved', 'Cannot open the mailbox: it is not in this storage group.');
  return mailbox;
}

/** Problem('AccountNotFound' | 'JmapDisabled' | 'MailboxMoved') */
export async function openAccount(source: AccountSource, { user, accountId }: Access): Promise<AccountContext> {
  const { store, frontEnd } = source;
  const mailbox = liveMailbox(store, guidOfAccount(accountId));
  if (!isOffered(store, mailbox)) throw mailbox.guid === user.guid ? jmapDisabled() : accountNotFound();
  if (mailbox.guid === user.guid) return contextOf(source, user, mailbox, 'owner');
  const { access } = store.recipients;
  const groups = access.delegates(mailbox.id);
  const isDelegate =
    access.hasFullAccess(mailbox.id, user.guid) ||
    (groups.length > 0 && (await call(frontEnd, frontEndMethods.isMember, { userGuid: user.guid, groups })));
  if (isDelegate) return contextOf(source, user, mailbox, 'delegate');
  const context = store.recipients.withGuid(user.guid) && contextOf(source, user, mailbox, 'grantee');
  if (context !== undefined && context.folders().length > 0) return context;
  if (isDelegate === false) throw accountNotFound();
  throw temporaryProblem('Busy', "Cannot check the user's groups: a storage group does not respond.");
}

/** `groups`: the GUIDs of the groups that contain the user. Problem('JmapDisabled') */
export function listAccounts(source: AccountSource, user: JmapUser, groups: readonly string[]): ListedAccount[] {
  const { store } = source;
  const accounts = new Map<number, ListedAccount>();
  const add = (id: number, role: ListedAccount['role'], isReadOnly = false): void => {
    const mailbox = accounts.has(id) || accounts.size >= jmapLimits.accounts ? undefined : store.mailboxById(id);
    if (mailbox !== undefined && isOffered(store, mailbox))
      accounts.set(id, { accountId: accountIdOf(mailbox), name: mailbox.address, role, isReadOnly });
  };
  const own = store.recipients.withGuid(user.guid);
  if (own !== undefined && !isOffered(store, own)) throw jmapDisabled();
  if (own !== undefined) add(own.id, 'owner');
  for (const id of [user.guid, ...groups].flatMap((guid) => store.recipients.access.openTo(guid))) add(id, 'delegate');
  if (own !== undefined) {
    const { account } = contextOf(source, user, own, 'owner');
    for (const [id, folders] of Map.groupBy(account.folders(), ({ mailboxId }) => mailboxId))
      add(id, 'grantee', !mayChangeAny(account, folders));
  }
  return [...accounts.values()];
}

export function mayChangeAny(account: Account, folders: readonly Folder[]): boolean {
  return folders.some((folder) => /[swikxte]/.test(account.rightsIn(folder)));
}

function isOffered(store: MailStore, { id }: Mailbox): boolean {
  return !store.recipients.isGroup(id) && store.settings.of(id).isJmapEnabled !== false;
}

function contextOf(
  { store, ports }: AccountSource,
  user: JmapUser,
  mailbox: Mailbox,
  role: AccountContext['role'],
): AccountContext {
  const mailboxId = role === 'grantee' ? liveMailbox(store, user.guid).id : mailbox.id;
  const account = new Account({
    ...ports,
    store,
    mailboxId,
    ...(role === 'delegate' && { isDelegate: true, delegateGuid: user.guid }),
  });
  account.slice.begin();
  const context: AccountContext = {
    accountId: accountIdOf(mailbox),
    mailbox,
    user,
    role,
    account,
    store,
    ports,
    folders: () => store.folders(mailbox.id).filter((folder) => account.rightsIn(folder).includes('l')),
    openBlob: async (blobId) => {
      let blob = openUpload(context, blobId);
      for (const open of blobSources) blob ??= await open(context, blobId);
      return blob;
    },
  };
  return context;
}
