/** Tasks for queues, connectors and the transport settings. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import { type FieldSpec, onObject, type Task } from '../task.ts';
import { sendingFields } from './users.ts';

/** A hub's queue for local delivery is named `hub\storage group`. It retries by itself and takes no commands. */
export function isOutbound(queue: Row): boolean {
  return !textOf(queue['Identity']).includes('\\');
}

export const retryQueue = (queue?: Row): Task => ({
  label: queue ? 'Retry' : 'Retry all',
  title: queue ? 'Retry delivery' : 'Retry all queues',
  command: 'Retry-Queue',
  ...(queue && onObject(queue)),
  submit: 'Retry now',
  done: 'Delivery is being retried.',
});

export const suspendQueue = (queue: Row): Task => ({
  label: 'Suspend',
  title: 'Suspend queue',
  intro: 'Mail to this domain is held until you resume the queue.',
  command: 'Suspend-Queue',
  ...onObject(queue),
  submit: 'Suspend',
  done: 'Queue suspended.',
});

export const resumeQueue = (queue: Row): Task => ({
  label: 'Resume',
  title: 'Resume queue',
  command: 'Resume-Queue',
  ...onObject(queue),
  submit: 'Resume',
  done: 'Queue resumed.',
});

export const deleteMessage = (message: Row): Task => ({
  label: 'Delete',
  title: 'Delete message',
  intro: 'The message will not be delivered to its remaining recipients.',
  command: 'Remove-Message',
  ...onObject(message),
  fields: [{ name: 'WithNDR' }],
  submit: 'Delete',
  isDestructive: true,
  done: 'Message deleted.',
});

export const releaseMessage = (message: Row): Task => ({
  label: 'Release',
  title: 'Release message',
  intro: 'The message was queued when the access to its account was revoked. An intruder may have written it.',
  command: 'Resume-Message',
  ...onObject(message),
  submit: 'Release',
  done: 'Message released.',
});

export const deleteBySender = (): Task => ({
  label: 'Delete by sender',
  intro:
    'Deletes all outgoing mail that is queued from one address or domain, such as the spam of a compromised account.',
  command: 'Remove-Message',
  fields: [{ name: 'Sender', isRequired: true }, { name: 'WithNDR' }],
  submit: 'Delete',
  isDestructive: true,
  done: (row) => `Messages deleted: ${Number(row['Removed'])}.`,
});

const connectorFields: readonly FieldSpec[] = [
  { name: 'AddressSpaces', help: '* for all domains, or a list such as example.org, *.example.net.', isRequired: true },
  { name: 'SmartHosts', help: 'As host:port. Leave it empty to deliver directly by MX lookup.', cleared: 'none' },
  { name: 'AuthenticationCredential', column: 'AuthenticationUser', cleared: 'none' },
  { name: 'Password', label: 'Smart host password' },
  { name: 'Fqdn', label: 'EHLO name', cleared: 'none' },
  { name: 'RequireTLS' },
  {
    name: 'MaxOutboundConnections',
    help: 'The total for all hubs. The default is 20; Microsoft 365 allows 3.',
    cleared: '20',
  },
  { name: 'IPVersion', choices: { Any: 'IPv4 and IPv6', IPv4: 'Only IPv4', IPv6: 'Only IPv6' } },
  { name: 'OAuthTokenEndpoint', help: 'To log in with OAuth in place of a password.', cleared: 'none' },
  { name: 'OAuthClientId' },
  { name: 'OAuthClientSecret' },
  { name: 'OAuthScope', help: 'Leave it empty for Microsoft 365.', cleared: 'none' },
];

export const newConnector = (): Task => ({
  label: 'New connector',
  command: 'New-SendConnector',
  fields: [{ name: 'Name' }, ...connectorFields],
  initial: { AddressSpaces: '*', IPVersion: 'Any' },
  submit: 'Create',
  done: 'Connector created.',
});

export const editConnector = (connector: Row): Task => ({
  label: 'Edit',
  title: 'Edit connector',
  command: 'Set-SendConnector',
  ...onObject(connector),
  fields: [...connectorFields, { name: 'Enabled' }],
  current: connector,
  done: 'Connector saved.',
});

export const deleteConnector = (connector: Row): Task => ({
  label: 'Delete',
  title: 'Delete connector',
  intro: 'Mail to its domains cannot be sent unless another connector covers them.',
  command: 'Remove-SendConnector',
  ...onObject(connector),
  submit: 'Delete',
  isDestructive: true,
  done: 'Connector deleted.',
});

const deviceRanges: FieldSpec = {
  name: 'RemoteIPRanges',
  help: 'For example 10.0.5.20, 10.0.6.0/28. Never list a router, proxy or mail gateway.',
  isRequired: true,
};

export const newReceiveConnector = (): Task => ({
  label: 'Add devices',
  intro: 'These devices may send as any address of your domains, to any recipient, without a login.',
  command: 'New-ReceiveConnector',
  fields: [{ name: 'Name' }, deviceRanges],
  submit: 'Add',
  done: 'Devices added.',
});

export const editReceiveConnector = (connector: Row): Task => ({
  label: 'Edit',
  title: 'Edit devices',
  command: 'Set-ReceiveConnector',
  ...onObject(connector),
  fields: [deviceRanges, { name: 'Enabled' }],
  current: connector,
  done: 'Devices saved.',
});

export const deleteReceiveConnector = (connector: Row): Task => ({
  label: 'Remove',
  title: 'Remove devices',
  intro: 'They can then send only to your own domains.',
  command: 'Remove-ReceiveConnector',
  ...onObject(connector),
  submit: 'Remove',
  isDestructive: true,
  done: 'Devices removed.',
});

function transportTask(what: string, fields: readonly FieldSpec[]): (config: Row) => Task {
  const common = { label: 'Edit', title: `Edit ${what}`, command: 'Set-TransportConfig', done: 'Settings saved.' };
  return (config) => ({ ...common, fields, current: config });
}

export const editSpamFilter = transportTask('spam filter', [
  {
    name: 'SpamFilter',
    label: 'rspamd URL',
    help: 'For example http://127.0.0.1:11333. Enter none if a gateway filters the mail.',
    cleared: 'none',
  },
  { name: 'SpamFilterFailureAction', choices: { Pass: 'Accept mail unfiltered', Defer: 'Defer mail' } },
  {
    name: 'SpamFilterController',
    label: 'Controller URL',
    help: 'Trains rspamd with the messages that users move into or out of Junk. For example http://127.0.0.1:11334.',
    cleared: 'none',
  },
  { name: 'SpamFilterPassword', label: 'Controller password' },
]);

export const editSenderChecks = transportTask('sender checks', [
  { name: 'CheckSenders' },
  { name: 'JunkDmarcFailures' },
  { name: 'HonorDmarcPolicy', help: "Rejects or quarantines it instead, as the sender's domain asks." },
  { name: 'InternalSMTPServers', help: 'Addresses or networks whose mail is not checked again.', cleared: 'none' },
]);

export const editMessageSize = transportTask('message size', [
  { name: 'MaxReceiveSize', help: 'Up to 50MB. Attachments grow by about a third in a message.', cleared: '50MB' },
  { name: 'MaxSendSize', cleared: '50MB' },
]);

export const editSendingLimits = transportTask(
  'sending limits',
  sendingFields.map((field) => ({ ...field, help: 'For each user. 0 means no limit.' })),
);

export const editTrackingLog = transportTask('tracking log', [
  { name: 'MessageTrackingLogMaxAge', label: 'Keep events for', help: 'For example 30d. 0 turns tracking off.' },
  { name: 'MessageTrackingLogMaxDirectorySize', label: 'Maximum size on each machine', help: 'For example 1GB.' },
  { name: 'MessageTrackingLogSubjectLoggingEnabled', label: 'Record subjects' },
]);

export const editRetries = transportTask('retries', [
  { name: 'DelayNotificationTimeout', help: 'For example 4h.' },
  { name: 'MessageExpirationTimeout', help: 'For example 2d.' },
]);
