/** Finds groups in the active copies, and formats them as rows. */
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import { recipientMethods } from '../../copy-api/recipient-methods.ts';
import { referenceTo } from '../../mail/transit/recipient-reference.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import type { StorageGroup } from '../objects.ts';
import { addressesOf, findOne, type ListedMailbox, listing, recipientColumns, recipientRow } from './mailboxes.ts';

export interface FoundGroup {
  readonly group: StorageGroup;
  readonly mailbox: ListedMailbox & { readonly members: number };
}

export const groupsIn = listing<FoundGroup['mailbox']>((context, { name }) =>
  context.askActiveCopy(name, recipientMethods.groups, undefined),
);

/** Those of one storage group that have a direct member with one of these addresses or references. */
export async function groupsWith(
  context: AdminContext,
  group: StorageGroup,
  members: readonly string[],
): Promise<readonly FoundGroup[]> {
  const guids = new Set(await context.askActiveCopy(group.name, recipientMethods.groupsWith, { members }));
  return guids.size === 0 ? [] : (await groupsIn(context, [group])).filter(({ mailbox }) => guids.has(mailbox.guid));
}

/** For `groupsWith`. Another storage group knows a member by GUID, or by an earlier address that is an alias now. */
export async function namesAsMember(context: AdminContext, mailbox: ListedMailbox): Promise<readonly string[]> {
  const hasGuids = formatLevelOf(await context.register()) >= neededLevel.recipientGuids;
  return [...addressesOf(mailbox), ...(hasGuids ? [referenceTo(mailbox)] : [])];
}

/** By its address, alias, display name or GUID. Problem('GroupNotFound' | 'ParameterInvalid') */
export function findGroup(context: AdminContext, identity: string): Promise<FoundGroup> {
  return findOne(context, identity, { word: 'group', listIn: groupsIn, notFound: noGroup });
}

export function noGroup(identity: string): Problem {
  return new Problem(
    'GroupNotFound',
    `Cannot find group ${identity}: there is none. Get-DistributionGroup lists all of them.`,
  );
}

export const groupColumns: readonly Column[] = [
  ...recipientColumns,
  { name: 'MemberCount', type: 'number', description: 'Its members; a group in it counts as one.' },
];

export function groupRow({ group, mailbox }: FoundGroup): Row {
  return { ...recipientRow(group, mailbox), MemberCount: mailbox.members };
}
