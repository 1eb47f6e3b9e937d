/** Exchange's mailbox permission FullAccess, which lets users open another mailbox with their own passwords. */

import { Problem } from '../../../base/problem.ts';
import { accessMethods } from '../../../copy-api/accounts/access-methods.ts';
import { recipientMethods } from '../../../copy-api/recipients/recipient-methods.ts';
import type { Column, Row } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { lineOfText, name } from '../../parameters/schemas.ts';
import { warnOfJournal } from '../../policy-storage/named-recipients.ts';
import { findGrantee, granteesWith } from '../groups.ts';
import { type FoundMailbox, findMailbox } from '../mailboxes.ts';
import { sendersOf } from './send-as-rights.ts';

const FULL_ACCESS = 'FullAccess';

export const openedMailbox = name('The mailbox that is opened: its mail address, local part, display name or GUID.');
export const accessParameters = {
  Identity: openedMailbox,
  User: name('Who opens it: a user or a group, by any of its names.'),
  AccessRights: lineOfText(40)
    .regex(/^full ?access$/i, `the only right is ${FULL_ACCESS}`)
    .default(FULL_ACCESS)
    .describe(`The right: ${FULL_ACCESS}.`),
};

export const accessColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'The mailbox that is opened.' },
  { name: 'User', type: 'text', description: 'Who may open it; a GUID if that user or group was removed.' },
  { name: 'AccessRights', type: 'text', description: `The right: ${FULL_ACCESS}.` },
  { name: 'SendAs', type: 'boolean', description: 'Whether the user may also send from its addresses.' },
  {
    name: 'LoginName',
    type: 'text',
    description: "The login name that opens it with the user's own password. MEMBER stands for a member's address.",
  },
  {
    name: 'InFolderList',
    type: 'boolean',
    description: "Whether it is also among the user's own folders, under Other Users: both are in one storage group.",
  },
];

interface Change {
  readonly Identity: string;
  readonly User: string;
  readonly SendAs: boolean;
}

export async function accessRows(context: AdminContext, identity: string): Promise<readonly Row[]> {
  const opened = await findMailbox(context, identity);
  const guids = await delegatesOf(context, opened);
  if (guids.length === 0) return [];
  const senders = await sendersOf(context, opened);
  const all = await granteesWith(context, guids);
  const rows = guids.map((guid) => rowOf(opened, all.get(guid) ?? guid, senders.includes(guid)));
  return rows.toSorted((one, other) => (String(one['User']) < String(other['User']) ? -1 : 1));
}

/** Idempotent: existing rights are kept. Problem('ParameterInvalid' | 'OwnerHasAllRights' | 'TooManyDelegates') */
export async function grantAccess(context: AdminContext, change: Change): Promise<Row> {
  const cannot = `Cannot grant access to ${change.Identity}`;
  const opened = await findOpened(context, change);
  const user = await findGrantee(context, change.User);
  const { guid, address, isShared } = user.mailbox;
  if (isShared === true)
    throw new Problem('ParameterInvalid', `${cannot}: no user can log in as ${address}, which is shared. Name a user.`);
  await setDelegate(context, opened, guid, true);
  await warnOfJournal(context, opened.mailbox);
  const senders = await sendersOf(context, opened);
  if (change.SendAs && !senders.includes(guid)) await setSenders(context, opened, [...senders, guid]);
  return rowOf(opened, user, change.SendAs || senders.includes(guid));
}

/** Problem('PermissionNotFound' | 'ParameterInvalid') */
export async function revokeAccess(
  context: AdminContext,
  change: Change,
): Promise<{ opened: FoundMailbox; guid: string }> {
  const opened = await findMailbox(context, change.Identity);
  const { address } = opened.mailbox;
  const [delegates, senders] = [await delegatesOf(context, opened), await sendersOf(context, opened)];
  // A removed user is known only by GUID.
  const guid = delegates.includes(change.User) ? change.User : (await findGrantee(context, change.User)).mailbox.guid;
  if (!delegates.includes(guid)) {
    const state = `${change.User} has no full access. See Get-MailboxPermission.`;
    throw new Problem('PermissionNotFound', `Cannot remove access to ${address}: ${state}`);
  }
  // Revoke Send As first, so that the command can be run again if it is interrupted in between.
  const others = senders.filter((each) => each !== guid);
  if (others.length < senders.length && change.SendAs) await setSenders(context, opened, others);
  await setDelegate(context, opened, guid, false);
  if (others.length < senders.length && !change.SendAs)
    context.reportProgress(`Warning: ${change.User} may still send as ${address}. Remove-ADPermission ends that`);
  return { opened, guid };
}

/** Send As for a person's address is left to the role that has Add-ADPermission. */
async function findOpened(context: AdminContext, change: Change): Promise<FoundMailbox> {
  const opened = await findMailbox(context, change.Identity);
  if (!change.SendAs || opened.mailbox.isShared === true) return opened;
  throw new Problem(
    'ParameterInvalid',
    `Cannot use -SendAs: ${opened.mailbox.address} is not a shared mailbox. Use Add-ADPermission.`,
  );
}

export async function delegatesOf(context: AdminContext, { group, mailbox }: FoundMailbox): Promise<readonly string[]> {
  return await context.askActiveCopy(group.name, accessMethods.delegates, { address: mailbox.address });
}

function setDelegate(context: AdminContext, { group, mailbox }: FoundMailbox, userGuid: string, isGranted: boolean) {
  return context.askActiveCopy(group.name, accessMethods.setDelegate, {
    address: mailbox.address,
    userGuid,
    isGranted,
  });
}

function setSenders(context: AdminContext, { group, mailbox }: FoundMailbox, senders: readonly string[]) {
  return context.askActiveCopy(group.name, recipientMethods.setSenders, { address: mailbox.address, senders });
}

/** `user` is a bare GUID if no recipient with that GUID was found. */
function rowOf({ group, mailbox: { address } }: FoundMailbox, user: FoundMailbox | string, maySend: boolean): Row {
  const row = { Identity: address, AccessRights: FULL_ACCESS, SendAs: maySend };
  if (typeof user === 'string') return { ...row, User: user, LoginName: null, InFolderList: false };
  const { address: own } = user.mailbox;
  const login = 'members' in user.mailbox ? 'MEMBER' : own;
  return { ...row, User: own, LoginName: `${login}/${address}`, InFolderList: user.group.name === group.name };
}
