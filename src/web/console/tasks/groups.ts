/** Tasks for distribution groups. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import { addressOf } from '../route.ts';
import { onObject, type Task } from '../task.ts';
import { storageGroupFields } from './users.ts';

const members = {
  label: 'Members',
  help: 'Users, groups or external addresses, separated by commas.',
  suggests: 'users',
} as const;

export const newGroup = (storageGroups: readonly string[]): Task => ({
  label: 'New group',
  command: 'New-DistributionGroup',
  fields: [
    { name: 'DisplayName' },
    { name: 'Identity', label: 'Email address' },
    { name: 'Members', ...members },
    ...storageGroupFields(storageGroups),
  ],
  submit: 'Create',
  done: 'Group created.',
  next: (_given, group) => addressOf('groups', textOf(group['Identity'])),
});

export const renameGroup = (group: Row): Task => ({
  label: 'Edit',
  title: 'Edit name',
  command: 'Set-DistributionGroup',
  ...onObject(group),
  fields: [{ name: 'DisplayName', cleared: '' }],
  current: group,
  done: 'Name saved.',
});

export const limitSenders = (group: Row): Task => ({
  label: 'Edit',
  title: 'Edit who may send',
  intro: 'If a list has entries, the sender must be in one of the two lists.',
  command: 'Set-DistributionGroup',
  ...onObject(group),
  fields: [
    { name: 'RequireSenderAuthenticationEnabled', label: 'Only users who have logged in' },
    {
      name: 'AcceptMessagesOnlyFromDLMembers',
      label: 'Only members of',
      help: `Groups, separated by commas. Enter ${textOf(group['Identity'])} for its own members.`,
      suggests: 'groups',
      cleared: 'none',
    },
    {
      name: 'AcceptMessagesOnlyFrom',
      label: 'Only these senders',
      help: 'Users or external addresses, separated by commas.',
      suggests: 'users',
      cleared: 'none',
    },
  ],
  current: group,
  done: 'Accepted senders saved.',
});

export const grantMailbox = (group: Row): Task => ({
  label: 'Grant a shared mailbox',
  intro: "Members can open the mailbox for as long as they are in the group. The mailbox's page lists the permission.",
  command: 'Add-MailboxPermission',
  subject: textOf(group['Identity']),
  fixed: { User: group['Identity'] },
  fields: [
    { name: 'Identity', label: 'Shared mailbox', suggests: 'users' },
    { name: 'SendAs', label: 'Members may also send from its address' },
  ],
  initial: { SendAs: 'true' },
  submit: 'Grant',
  done: (permission) => `Access granted. The login name is ${textOf(permission['LoginName'])}.`,
});

export const addMembers = (group: Row): Task => ({
  label: 'Add members',
  command: 'Add-DistributionGroupMember',
  ...onObject(group),
  fields: [{ name: 'Member', ...members }],
  submit: 'Add',
  done: 'Members added.',
});

export const addToGroup = (member?: Row): Task => ({
  label: 'Add to group',
  command: 'Add-DistributionGroupMember',
  ...(member && { subject: textOf(member['Identity']), fixed: { Member: [member['Identity']] } }),
  fields: [
    ...(member ? [] : [{ name: 'Member', label: 'User', suggests: 'users' } as const]),
    { name: 'Identity', suggests: 'groups' },
  ],
  submit: 'Add',
  done: 'Added to the group.',
});

export const removeMember = (group: Row, member: Row): Task => ({
  label: 'Remove',
  title: 'Remove member',
  subject: `${textOf(member['PrimarySmtpAddress'])} from ${textOf(group['Identity'])}`,
  command: 'Remove-DistributionGroupMember',
  fixed: { Identity: group['Identity'], Member: [member['PrimarySmtpAddress']] },
  submit: 'Remove',
  isDestructive: true,
  done: 'Member removed.',
});

export const deleteGroup = (group: Row): Task => ({
  label: 'Delete',
  title: 'Delete group',
  intro: 'The group cannot be restored. The mailboxes of its members are not affected.',
  command: 'Remove-DistributionGroup',
  ...onObject(group),
  submit: 'Delete',
  isDestructive: true,
  done: 'Group deleted.',
  next: () => '#groups',
});
