/**
 * Who has which rights on a folder, over both tables that hold them (granted-rights.ts). A session reaches only the
 * folders of its own storage group, so a user's rights are in effect while that user's mailbox is in use here.
 * The shares of calendars and address books are in effect wherever the user is, so they tie no mailboxes.
 */

import { Problem } from '../../base/problem.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { parentNames } from '../../mail/mailbox-name.ts';
import type { Fact, FactOf } from '../facts.ts';
import { folderOrProblem } from '../folders/plan-folders.ts';
import { MAX_RIGHTS } from '../limits.ts';
import type { Folder, Mailbox } from '../mail-types.ts';
import { ALL_RIGHTS, ANYONE, DELEGATE_RIGHTS, type FolderRights, type InactiveRights } from '../mailbox-state.ts';
import { quotaOf } from '../messages/quota.ts';
import type { PlanContext } from '../plan-context.ts';
import type { GrantedRight } from './granted-rights.ts';

type Source = Pick<PlanContext, 'queries' | 'mailboxState'>;

/** The rights of `anyone` and of the users whose mailboxes are in use here. */
export function activeRights({ queries, mailboxState }: Source, folderId: number): FolderRights[] {
  const granted = mailboxState.granted.onFolder(folderId).flatMap(({ guid, rights }) => {
    const user = queries.mailboxByGuid(guid);
    return user?.isRemoved === false ? { granteeId: user.mailbox.id, rights } : [];
  });
  return [...mailboxState.rights(folderId), ...granted].sort((one, other) => one.granteeId - other.granteeId);
}

/** One grantee's entry of `activeRights`, without reading the other users' entries. Empty if there is none. */
export function givenRights({ queries, mailboxState }: Source, folderId: number, granteeId: number): string {
  const byId = mailboxState.rights(folderId).find((each) => each.granteeId === granteeId);
  return byId?.rights ?? mailboxState.granted.rightsOf(folderId, queries.mailboxById(granteeId)?.guid ?? '');
}

export function inactiveRights({ queries, mailboxState }: Source, folderId: number): InactiveRights[] {
  return mailboxState.granted.onFolder(folderId).flatMap(({ guid, address, rights }) => {
    const user = queries.mailboxByGuid(guid);
    if (user?.isRemoved === false) return [];
    const isRemoved = user !== undefined && !hasMoved({ queries }, user.mailbox.id);
    return { guid, address: user?.mailbox.address ?? address, rights, isRemoved };
  });
}

/** The rights of all single users by GUID, each with the newest address that this storage group knows. */
export function grantsOn({ queries, mailboxState }: Source, folderId: number): GrantedRight[] {
  const unmigrated = mailboxState.rights(folderId).flatMap(({ granteeId, rights }) => {
    const user = queries.mailboxById(granteeId);
    return user === undefined ? [] : { folderId, guid: user.guid, address: user.address, rights };
  });
  return [...unmigrated, ...mailboxState.granted.onFolder(folderId)].map((each) => {
    return { ...each, address: queries.mailboxByGuid(each.guid)?.mailbox.address ?? each.address };
  });
}

/**
 * The user's rights on the mail folders of mailboxes in use here, wherever the user is. Excludes the rights of
 * `anyone`.
 */
export function rightsHeldBy(source: Source, guid: string): { readonly folder: Folder; readonly rights: string }[] {
  const { queries, mailboxState } = source;
  const user = queries.mailboxByGuid(guid);
  const byId = user?.isRemoved === false ? mailboxState.rightsHeldBy(user.mailbox.id) : [];
  return [...byId, ...mailboxState.granted.heldBy(guid)].flatMap(({ folderId, rights }) => {
    const folder = queries.folderById(folderId);
    return folder && isMailFolder(folder) && queries.mailboxById(folder.mailboxId) ? { folder, rights } : [];
  });
}

/** The number of folders whose sharing would stop working if this mailbox left the storage group. */
export function tiedFolderCount(source: Source, { id, guid }: Mailbox): number {
  const { queries } = source;
  const isInUse = ({ granteeId }: FolderRights): boolean => queries.mailboxById(granteeId) !== undefined;
  const own = queries
    .folders(id)
    .filter((folder) => isMailFolder(folder) && activeRights(source, folder.id).some(isInUse));
  return own.length + rightsHeldBy(source, guid).length;
}

/** The GUIDs of each owner and user between whom a right is in effect. */
export function sharingPairs({ queries, mailboxState }: Source): { readonly owner: string; readonly user: string }[] {
  return [...mailboxState.sharingPairs(), ...mailboxState.granted.pairs()].flatMap((ids) => {
    const [owner, user] = ids.map((id) => queries.mailboxById(id)?.guid);
    return owner === undefined || user === undefined ? [] : { owner, user };
  });
}

/**
 * Returns no facts if nothing changes.
 * Problem('FolderNotFound' | 'MailboxNotFound' | 'RightsInvalid' | 'TooManyRights')
 */
export function planRights(state: PlanContext, folderId: number, wanted: FolderRights): Fact[] {
  const { granteeId } = wanted;
  const { mailboxId } = folderOrProblem(state, folderId);
  if (granteeId !== ANYONE) quotaOf(state, granteeId);
  const rights = inOrder(wanted.rights);
  if (granteeId === mailboxId || wanted.rights.split('').some((right) => !ALL_RIGHTS.includes(right)))
    throw new Problem('RightsInvalid', 'Cannot set the rights: these cannot be given, or not to this mailbox.');
  const before = givenRights(state, folderId, granteeId);
  if (before === rights) return [];
  const { mailboxState } = state;
  if (
    before === '' &&
    mailboxState.rights(folderId).length + mailboxState.granted.onFolder(folderId).length >= MAX_RIGHTS
  )
    throw new Problem(
      'TooManyRights',
      `Cannot set the rights: ${MAX_RIGHTS} users may have rights in one folder. Remove some first.`,
    );
  return factsOf(state, folderId, { granteeId, rights });
}

function factsOf({ queries }: PlanContext, folderId: number, { granteeId, rights }: FolderRights): Fact[] {
  if (granteeId === ANYONE) return [{ type: 'RightsSet', folderId, granteeId, rights }];
  const user = queries.mailboxById(granteeId);
  return user === undefined
    ? []
    : [{ type: 'RightsGranted', folderId, guid: user.guid, address: user.address, rights }];
}

export function removalOf({ folderId, guid }: Pick<GrantedRight, 'folderId' | 'guid'>): FactOf<'RightsGranted'> {
  return { type: 'RightsGranted', folderId, guid, address: '', rights: '' };
}

/** One list of facts for each entry of the folder, in effect or not. */
export function planRevocations(state: PlanContext, folderId: number): Fact[][] {
  const active = activeRights(state, folderId).map((each) => factsOf(state, folderId, { ...each, rights: '' }));
  return [...active, ...inactiveRights(state, folderId).map(({ guid }) => [removalOf({ folderId, guid })])];
}

/** A new folder starts with the rights of its parent. Those that are not in effect now are among them. */
export function inheritedRights(state: PlanContext, created: FactOf<'FoldersCreated'>): Fact[] {
  const [top] = created.folders;
  const parentName = top === undefined ? undefined : parentNames(top.name).at(-1);
  const parent = parentName && state.queries.folderByName(created.mailboxId, parentName);
  if (!parent) return [];
  const [active, inactive] = [activeRights(state, parent.id), inactiveRights(state, parent.id)];
  return created.folders.flatMap(({ id: folderId }) => [
    ...active.flatMap((each) => factsOf(state, folderId, each)),
    ...inactive.map(({ guid, address, rights }): Fact => ({ type: 'RightsGranted', folderId, guid, address, rights })),
  ]);
}

/** The rights of a mailbox that is about to be purged. What a move has left here is purged without them. */
export function rightsEndingWith(source: Source, mailboxId: number): GrantedRight[] {
  const { queries, mailboxState } = source;
  return hasMoved({ queries }, mailboxId) ? [] : mailboxState.granted.heldBy(mailboxState.guidOf(mailboxId) ?? '');
}

/** Whether the removed mailbox is in use in another storage group. */
function hasMoved({ queries }: Pick<Source, 'queries'>, mailboxId: number): boolean {
  return queries.recipients.moveOf(mailboxId).storageGroup !== undefined;
}

/** Returns the rights in their canonical order, without duplicates. */
export function inOrder(rights: string): string {
  return ALL_RIGHTS.split('')
    .filter((right) => rights.includes(right))
    .join('');
}

/** All rights of a mailbox on a folder. `isAnyone`: whether those of `anyone` count. */
export function rightsOf(
  { mailboxState, queries }: PlanContext,
  folderId: number,
  mailboxId: number,
  isAnyone: boolean,
): string {
  const ownerId = queries.folderById(folderId)?.mailboxId;
  if (ownerId === mailboxId) return ALL_RIGHTS;
  const guid = queries.mailboxById(mailboxId)?.guid ?? '';
  const delegated = queries.memberships.hasFullAccess(ownerId ?? 0, guid) ? DELEGATE_RIGHTS : '';
  const grantees = isAnyone ? [mailboxId, ANYONE] : [mailboxId];
  const given = mailboxState.rights(folderId).filter(({ granteeId }) => grantees.includes(granteeId));
  return inOrder(
    [delegated, mailboxState.granted.rightsOf(folderId, guid), ...given.map(({ rights }) => rights)].join(''),
  );
}
