/** Tasks for storage groups, their copies, and administrators. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import { choicesOf, type FieldSpec, onObject, type Task } from '../task.ts';
import { quotaFields } from './users.ts';

export const modes = { sync: 'Synchronous', 'sync-strict': 'Strictly synchronous', async: 'Asynchronous' };
export const roles = { ServerAdmin: 'Server', RecipientAdmin: 'Recipient', ViewOnlyAdmin: 'View-only' };

export const newStorageGroup = (servers: readonly string[]): Task => ({
  label: 'New storage group',
  command: 'New-StorageGroup',
  fields: [
    { name: 'Identity', label: 'Name' },
    ...(servers.length > 1 ? [{ name: 'Server', choices: choicesOf(servers), isRequired: true }] : []),
    { name: 'Copies', help: 'The machines are chosen automatically. Leave it empty for a copy on each.' },
    { name: 'ReplicationMode', choices: modes },
  ],
  submit: 'Create',
  done: 'Storage group created.',
});

export const editReplication = (group: Row): Task => ({
  label: 'Edit',
  title: 'Edit replication',
  command: 'Set-StorageGroup',
  ...onObject(group),
  fields: [
    { name: 'ReplicationMode', column: 'Mode', choices: modes },
    { name: 'CircularLoggingEnabled', help: 'Deletes log files as soon as no copy needs them.' },
    { name: 'AutomaticSeedingEnabled' },
  ],
  current: group,
  done: 'Settings saved.',
});

export const editDefaultLimits = (database: Row): Task => ({
  label: 'Edit',
  title: 'Edit default limits',
  command: 'Set-MailboxDatabase',
  ...onObject(database),
  fields: [...quotaFields, { name: 'DeletedItemRetention', column: 'RetainDeletedItemsFor', cleared: 'default' }],
  current: database,
  done: 'Default limits saved.',
});

export const backUp = (group: Row): Task => ({
  label: 'Back up',
  command: 'Backup-StorageGroup',
  ...onObject(group),
  fields: [{ name: 'Path', label: 'Backup folder', help: 'An absolute path on the machine.' }, { name: 'Type' }],
  submit: 'Back up',
  done: 'Backup completed.',
});

export const switchOver = (group: Row, machines: readonly string[]): Task => ({
  label: 'Switch over',
  subject: textOf(group['Server']),
  intro: 'Activates all storage groups of this mailbox server on another machine.',
  command: 'Move-ClusteredMailboxServer',
  fixed: { Identity: group['Server'] },
  fields: [{ name: 'TargetMachine', choices: choicesOf(machines) }, { name: 'MoveComment' }],
  initial: { TargetMachine: machines[0] ?? '' },
  submit: 'Switch over',
  done: 'Switchover completed.',
});

export function mountOrDismount(group: Row): Task {
  const [label, done] = group['Mounted'] === true ? ['Dismount', 'dismounted'] : ['Mount', 'mounted'];
  const isDestructive = label === 'Dismount';
  const command = `${label}-Database`;
  return { label, command, ...onObject(group), submit: label, isDestructive, done: `Storage group ${done}.` };
}

function onCopy(copy: Row) {
  const { Identity: identity, CCRTargetNode: machine } = copy;
  return {
    subject: `${textOf(identity)} on ${textOf(machine)}`,
    fixed: { Identity: identity, StandbyMachine: machine },
  };
}

export const suspendCopy = (copy: Row): Task => ({
  label: 'Suspend',
  title: 'Suspend replication',
  command: 'Suspend-StorageGroupCopy',
  ...onCopy(copy),
  fields: [{ name: 'SuspendComment' }],
  submit: 'Suspend',
  done: 'Replication suspended.',
});

export const resumeCopy = (copy: Row): Task => ({
  label: 'Resume',
  title: 'Resume replication',
  command: 'Resume-StorageGroupCopy',
  ...onCopy(copy),
  submit: 'Resume',
  done: 'Replication resumed.',
});

export const reseedCopy = (copy: Row): Task => ({
  label: 'Reseed',
  title: 'Reseed copy',
  command: 'Update-StorageGroupCopy',
  ...onCopy(copy),
  fields: [{ name: 'DeleteExistingFiles' }],
  submit: 'Reseed',
  isDestructive: true,
  done: 'Copy reseeded.',
});

const role: FieldSpec = {
  name: 'Role',
  choices: roles,
  help: 'Server: everything. Recipient: users and groups. View-only: no changes.',
};
const password: FieldSpec = { name: 'Password', generates: true, help: 'At least 12 characters.' };

const domains: FieldSpec = {
  name: 'Domains',
  help: 'For a customer: limits the role to these domains. Leave it empty for the whole cluster.',
  cleared: 'all',
};

export const newAdministrator = (): Task => ({
  label: 'New administrator',
  command: 'Add-ExchangeAdministrator',
  fields: [{ name: 'Identity', label: 'Login name' }, role, domains, { ...password, isRequired: true }],
  submit: 'Create',
  done: 'Administrator created.',
});

export const editAdministrator = (administrator: Row): Task => ({
  label: 'Edit',
  title: 'Edit administrator',
  command: 'Set-ExchangeAdministrator',
  ...onObject(administrator),
  fields: [
    role,
    domains,
    { ...password, label: 'New password' },
    { name: 'ForgetSecurityKeys', label: 'Remove security keys' },
  ],
  current: administrator,
  done: 'Administrator saved.',
});

export const removeAdministrator = (administrator: Row): Task => ({
  label: 'Remove',
  title: 'Remove administrator',
  command: 'Remove-ExchangeAdministrator',
  ...onObject(administrator),
  submit: 'Remove',
  isDestructive: true,
  done: 'Administrator removed.',
});

export const changeOwnPassword = (): Task => ({
  label: 'Change password',
  intro: 'Your other sessions will end.',
  command: 'Set-ExchangeAdministratorPassword',
  fields: [
    { name: 'OldPassword', label: 'Current password', isRequired: true },
    { ...password, name: 'NewPassword', isRequired: true },
  ],
  done: 'Password changed.',
});

export const startMaintenance = (node: string): Task => ({
  label: 'Start maintenance',
  subject: node,
  intro: 'Moves its active copies and floating addresses to other nodes, so that it can be switched off.',
  command: 'Start-NodeMaintenance',
  fixed: { Identity: node },
  fields: [{ name: 'Comment' }],
  submit: 'Start maintenance',
  done: 'The node may be switched off.',
});

export const stopMaintenance = (node: string): Task => ({
  label: 'End maintenance',
  subject: node,
  intro: 'Waits for its copies to catch up, and moves its storage groups back.',
  command: 'Stop-NodeMaintenance',
  fixed: { Identity: node },
  submit: 'End maintenance',
  done: 'The node is in service.',
});
