/**
 * Exchange's folder permissions, for calendars and address books. The commands send a user's requests (dav/protocol.ts)
 * in the name of the mailbox's owner, so the same rules apply as in the webmail.
 */
import { Problem } from '../../../base/problem.ts';
import { davMethods, SHARE_LEVELS, type Share, type Target } from '../../../dav/protocol.ts';
import { collectionPath } from '../../../mail/collection-names.ts';
import { SHARE_ROLES } from '../../../mail/share-levels.ts';
import type { Column, Row } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { name } from '../../parameters/schemas.ts';
import { findGrantee, granteesWith } from '../groups.ts';
import { findMailbox } from '../mailboxes.ts';
import { printable } from './access-rows.ts';

export const shareParameters = {
  Identity: name(
    'The mailbox, a colon, and \\Calendar, \\Contacts, \\Calendar\\NAME or \\Contacts\\NAME. Slashes work too, and need no quotes.',
  ),
  User: name('A user or a group, by any of its names.'),
};

export const shareColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'The mailbox and its calendar or address book.' },
  { name: 'User', type: 'text', description: 'A GUID if that user or group was removed; null if it is not shared.' },
  {
    name: 'AccessRights',
    type: 'text',
    description: 'AvailabilityOnly, Reviewer or Editor; null if it is not shared.',
  },
];

export interface FoundCollection {
  readonly identity: string;
  readonly storageGroup: string;
  readonly target: Target;
}

/** `identity` may be a mailbox alone. A collection that is not shared has one row too, so that all are named. */
export async function shareRows(context: AdminContext, identity: string): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const found of await findCollections(context, identity)) {
    const shares = await sharesOf(context, found);
    const users = await granteesWith(
      context,
      shares.map(({ guid }) => guid),
    );
    const named = shares.map(({ guid, level }) => ({ address: users.get(guid)?.mailbox.address ?? guid, level }));
    rows.push(...named.sort((one, other) => (one.address < other.address ? -1 : 1)).map((each) => rowOf(found, each)));
    if (shares.length === 0) rows.push(rowOf(found));
  }
  return rows;
}

/** Problem('CollectionNotFound' | 'ShareInvalid' | 'ParameterInvalid' | 'TooManyRights') */
export async function addShare(context: AdminContext, identity: string, user: string, role: string): Promise<Row> {
  const found = await findCollection(context, identity);
  const { guid, address, isShared } = (await findGrantee(context, user)).mailbox;
  if (isShared === true)
    throw new Problem('ShareInvalid', `Cannot share with ${address}: nobody logs in to that mailbox. Name a user.`);
  const level = SHARE_LEVELS.find((each) => SHARE_ROLES[each] === role) ?? 'freeBusy';
  await context.askActiveCopy(found.storageGroup, davMethods.share, {
    ...found.target,
    grantee: { guid, address, level },
  });
  return rowOf(found, { address, level });
}

/** Problem('CollectionNotFound' | 'PermissionNotFound' | 'ParameterInvalid') */
export async function removeShare(context: AdminContext, identity: string, user: string): Promise<void> {
  const found = await findCollection(context, identity);
  const holders = (await sharesOf(context, found)).map(({ guid }) => guid);
  // A removed user is known only by GUID.
  const guid = holders.includes(user) ? user : (await findGrantee(context, user)).mailbox.guid;
  if (!holders.includes(guid))
    throw new Problem(
      'PermissionNotFound',
      `Cannot end the share of ${found.identity}: ${user} has none. See Get-MailboxFolderPermission.`,
    );
  const grantee = { guid, address: '', level: null };
  await context.askActiveCopy(found.storageGroup, davMethods.share, { ...found.target, grantee });
}

function sharesOf(context: AdminContext, { storageGroup, target }: FoundCollection): Promise<readonly Share[]> {
  return context.askActiveCopy(storageGroup, davMethods.shares, target);
}

export async function findCollection(context: AdminContext, identity: string): Promise<FoundCollection> {
  const [first, ...others] = await findCollections(context, identity);
  if (first !== undefined && others.length === 0) return first;
  const choices = [first, ...others].map((each) => each?.identity).join(', ');
  throw new Problem('ParameterInvalid', `Cannot tell which calendar or address book is meant. Give one of ${choices}.`);
}

/** A collection is found by its display name, and by the last segment of its URL, which is unique. */
export async function findCollections(context: AdminContext, identity: string): Promise<FoundCollection[]> {
  const at = identity.search(/:[/\\]/);
  const { group, mailbox } = await findMailbox(context, at === -1 ? identity : identity.slice(0, at));
  const access = { user: { guid: mailbox.guid, address: mailbox.address }, owner: mailbox.guid };
  const { collections } = await context.askActiveCopy(group.name, davMethods.home, access);
  const all = collections.flatMap(({ kind, name, properties }) => {
    const collection = { kind, name };
    const paths = [
      collectionPath(collection),
      printable(collectionPath(collection, properties['displayName'])),
    ] as const;
    return kind === 'scheduling' ? [] : { collection, paths };
  });
  const called = (path: string) => all.filter(({ paths }) => paths.some((each) => folded(each) === folded(path)));
  const wanted = identity.slice(at + 1);
  const exact = all.filter(({ paths }) => paths[0] === wanted.replaceAll('/', '\\'));
  const found = at === -1 ? all : exact.length > 0 ? exact : called(wanted);
  if (found.length === 0)
    throw new Problem(
      'CollectionNotFound',
      `Cannot find ${identity}: the mailbox has no such calendar or address book. Get-MailboxFolderPermission ${mailbox.address} lists them.`,
    );
  return found.map(({ collection, paths: [unique, shown] }) => ({
    identity: `${mailbox.address}:${called(shown).length === 1 ? shown : unique}`,
    storageGroup: group.name,
    target: { ...access, collection },
  }));
}

function folded(path: string): string {
  return path.replaceAll('/', '\\').normalize('NFC').toLowerCase();
}

function rowOf({ identity }: FoundCollection, share?: Pick<Share, 'address' | 'level'>): Row {
  return { Identity: identity, User: share?.address ?? null, AccessRights: share ? SHARE_ROLES[share.level] : null };
}
