/**
 * Who has which rights on a folder, over both tables that hold them (granted-rights.ts). Users and groups are named by
 * GUID, so their rights hold wherever their mailboxes are.
 */

import { Problem } from '../../base/problem.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { parentNames } from '../../mail/mailbox-name.ts';
import type { Fact, FactOf } from '../facts.ts';
import { folderOrProblem } from '../folders/plan-folders.ts';
import { MAX_RIGHTS } from '../limits.ts';
import type { Folder } from '../mail-types.ts';
import {
  ALL_RIGHTS,
  ANYONE,
  DELEGATE_RIGHTS,
  EVERYONE,
  type FolderGrant,
  READER_RIGHTS,
  type RightsHolder,
} from '../mailbox-state.ts';
import type { PlanContext } from '../plan-context.ts';
import type { GrantedRight } from './granted-rights.ts';

type Source = Pick<PlanContext, 'queries' | 'mailboxState'>;

/** Those of EVERYONE come first. */
export function allGrantsOn(source: Source, folderId: number): FolderGrant[] {
  const rights = everyonesRights(source, folderId);
  const named = grantsOn(source, folderId).map(({ folderId: _id, ...grant }) => grant);
  return rights === '' ? named : [{ ...EVERYONE, rights }, ...named];
}

export function everyonesRights({ mailboxState }: Source, folderId: number): string {
  return mailboxState.rights(folderId).find(({ granteeId }) => granteeId === ANYONE)?.rights ?? '';
}

/** The rights of users and groups, each with the newest address that this storage group knows. */
export function grantsOn({ queries, mailboxState }: Source, folderId: number): GrantedRight[] {
  const unmigrated = mailboxState.rights(folderId).flatMap(({ granteeId, rights }) => {
    const user = queries.mailboxById(granteeId);
    return user === undefined ? [] : { folderId, guid: user.guid, address: user.address, rights };
  });
  return [...unmigrated, ...mailboxState.granted.onFolder(folderId)].map((each) => {
    return { ...each, address: queries.mailboxByGuid(each.guid)?.mailbox.address ?? each.address };
  });
}

/** What a user or group was granted on the mail folders of mailboxes in use here. */
export function rightsHeldBy(source: Source, guid: string): { readonly folder: Folder; readonly rights: string }[] {
  const { queries, mailboxState } = source;
  return mailboxState.granted.heldBy(guid).flatMap(({ folderId, rights }) => {
    const folder = queries.folderById(folderId);
    return folder && isMailFolder(folder) && queries.mailboxById(folder.mailboxId) ? { folder, rights } : [];
  });
}

/** Returns no facts if nothing changes. Problem('FolderNotFound' | 'RightsInvalid' | 'TooManyRights') */
export function planRights(state: PlanContext, folderId: number, wanted: FolderGrant): Fact[] {
  const owner = state.queries.mailboxById(folderOrProblem(state, folderId).mailboxId);
  if (wanted.guid === owner?.guid || wanted.rights.split('').some((right) => !ALL_RIGHTS.includes(right)))
    throw new Problem('RightsInvalid', 'Cannot set the rights: these cannot be given, or not to this mailbox.');
  const [rights, grants] = [inOrder(wanted.rights), allGrantsOn(state, folderId)];
  const before = grants.find(({ guid }) => guid === wanted.guid)?.rights ?? '';
  if (before === rights) return [];
  if (before === '' && grants.length >= MAX_RIGHTS)
    throw new Problem(
      'TooManyRights',
      `Cannot set the rights: ${MAX_RIGHTS} users may have rights in one folder. Remove some first.`,
    );
  return [factOf(folderId, { ...wanted, rights })];
}

function factOf(folderId: number, { guid, address, rights }: FolderGrant): Fact {
  if (guid === EVERYONE.guid) return { type: 'RightsSet', folderId, granteeId: ANYONE, rights };
  return { type: 'RightsGranted', folderId, guid, address, rights };
}

export function removalOf({ folderId, guid }: Pick<GrantedRight, 'folderId' | 'guid'>): FactOf<'RightsGranted'> {
  return { type: 'RightsGranted', folderId, guid, address: '', rights: '' };
}

/** One list of facts for each entry of the folder. A collection has the share of EVERYONE among the named ones. */
export function planRevocations(state: PlanContext, folderId: number): Fact[][] {
  const everyones = everyonesRights(state, folderId) === '' ? [] : [[factOf(folderId, { ...EVERYONE, rights: '' })]];
  return [...everyones, ...grantsOn(state, folderId).map((grant) => [removalOf(grant)])];
}

/** A new folder starts with the rights of its parent. */
export function inheritedRights(state: PlanContext, created: FactOf<'FoldersCreated'>): Fact[] {
  const [top] = created.folders;
  const parentName = top === undefined ? undefined : parentNames(top.name).at(-1);
  const parent = parentName && state.queries.folderByName(created.mailboxId, parentName);
  if (!parent) return [];
  const grants = allGrantsOn(state, parent.id);
  return created.folders.flatMap(({ id }) => grants.map((grant) => factOf(id, grant)));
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

/** The GUIDs of the user and of all her groups. */
function guidsOf({ queries }: Source, { guid, groups }: RightsHolder): readonly string[] {
  const here = queries.memberships.granteesOf(guid);
  return groups.length === 0 ? here : [...new Set([...here, ...groups])];
}

/** What an administrator has granted the user on the whole mailbox. */
export function mailboxRightsOf(source: Source, mailboxId: number, holder: RightsHolder, isColleague: boolean): string {
  const { access, memberships } = source.queries;
  const guids = [...guidsOf(source, holder), ...(isColleague ? [EVERYONE.guid] : [])];
  if (access.delegatesOf(mailboxId).some((guid) => guids.includes(guid))) return DELEGATE_RIGHTS;
  return guids.some((guid) => memberships.readableBy(guid).includes(mailboxId)) ? READER_RIGHTS : '';
}

/** All rights of a user on a folder. Those of EVERYONE and of groups count only for a colleague of the owner. */
export function rightsOf(source: Source, folderId: number, holder: RightsHolder, isColleague: boolean): string {
  const { queries, mailboxState } = source;
  const owner = queries.mailboxById(queries.folderById(folderId)?.mailboxId ?? 0);
  if (owner === undefined) return '';
  if (owner.guid === holder.guid) return ALL_RIGHTS;
  const given = mailboxState.granted.rightsOf(folderId, isColleague ? guidsOf(source, holder) : [holder.guid]);
  const everyones = isColleague ? everyonesRights(source, folderId) : '';
  return inOrder(mailboxRightsOf(source, owner.id, holder, isColleague) + given + everyones);
}

/** The mail folders of others that the user may list, provided that their owners are colleagues. */
export function sharedFolders(source: Source, holder: RightsHolder): Folder[] {
  const { queries, mailboxState } = source;
  const guids = guidsOf(source, holder);
  const isOthers = (id: number): boolean => (queries.mailboxById(id)?.guid ?? holder.guid) !== holder.guid;
  const opened = [...guids, EVERYONE.guid].flatMap((guid) => [
    ...queries.access.openTo(guid),
    ...queries.memberships.readableBy(guid),
  ]);
  const whole = new Set(opened.filter(isOthers));
  const granted = guids.flatMap((guid) => mailboxState.granted.heldBy(guid));
  const listed = granted.flatMap(({ folderId, rights }) => (rights.includes('l') ? folderId : []));
  const single = [...new Set([...mailboxState.foldersListedToAnyone(), ...listed])]
    .flatMap((id) => queries.folderById(id) ?? [])
    .filter(({ mailboxId }) => !whole.has(mailboxId) && isOthers(mailboxId));
  return [...single, ...[...whole].flatMap((id) => queries.folders(id))].filter(isMailFolder);
}
