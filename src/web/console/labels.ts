/** Display labels for parameters, properties and their values. The commands keep the names that Exchange gave them. */
import type { Value } from '../../admin/command.ts';

const labels: Readonly<Record<string, string>> = {
  AccountDisabled: 'Locked',
  AddEmailAddress: 'Aliases to add',
  AddressSpaces: 'Destination domains',
  Anr: 'Search text',
  AuthenticationCredential: 'Smart host login',
  AuthenticationUser: 'Smart host login',
  AutoDatabaseMountDial: 'Acceptable loss on failover',
  CCRTargetNode: 'Machine',
  CertificateDomains: 'Names',
  CheckSenders: 'Check SPF, DKIM and DMARC',
  JunkDmarcFailures: 'File forged mail into Junk',
  HonorDmarcPolicy: 'Enforce DMARC policies',
  MaxReceiveSize: 'Maximum size of incoming mail',
  MaxSendSize: 'Maximum size of sent mail',
  RemoteIPRanges: 'IP addresses',
  CircularLoggingEnabled: 'Circular logging',
  AutomaticSeedingEnabled: 'Automatic reseeding',
  ClientIp: 'Client address',
  CmdletName: 'Command',
  CmdletParameters: 'Parameters',
  Cmdlets: 'Commands',
  CopyQueueLength: 'Copy queue',
  DateReceived: 'Received',
  DelayNotificationTimeout: 'Delay warning after',
  DeletedItemRetention: 'Keep deleted items (days)',
  DeliverToMailboxAndForward: 'Keep a copy in the mailbox',
  DnsText: 'DNS value',
  DomainName: 'Domain',
  DomainType: 'Type',
  EmailAddresses: 'Email addresses',
  EventId: 'Event',
  ExternalRecipientsPerDay: 'External recipients per day',
  ExternalRecipientsPerHour: 'External recipients per hour',
  ForwardingAddress: 'Forward to',
  Fqdn: 'Host name',
  FromAddress: 'Sender',
  FromCsv: 'CSV file',
  FromPasswdFile: 'Dovecot passwd-file',
  InternalSMTPServers: 'Internal mail servers',
  IPVersion: 'IP version',
  IssueWarningQuota: 'Warning quota',
  ItemCount: 'Messages',
  InFolderList: 'In folder list',
  Keep: 'Retention',
  LastDelegateLogonTime: 'Last login by a delegate',
  LastLoggedOnUserAccount: 'Last login by',
  LastLogonAppPassword: 'Last login with app password',
  LastLogonAddress: 'Last login from',
  LastLogonTime: 'Last login',
  LatestFullBackupTime: 'Last full backup',
  LongestReadMs: 'Longest read (ms)',
  LongestSendMs: 'Longest send (ms)',
  MaxConnectionFromSingleIP: 'Connections per client address',
  MaxOutboundConnections: 'Connections per smart host',
  MemberCount: 'Members',
  MessageCount: 'Messages',
  MessageExpirationTimeout: 'Return to sender after',
  MessageSubject: 'Subject',
  MoveComment: 'Reason',
  MtaStsMode: 'MTA-STS mode',
  NextRetryTime: 'Next retry',
  NotAfter: 'Expires',
  NotBefore: 'Valid from',
  OAuthClientId: 'OAuth client ID',
  OAuthClientSecret: 'OAuth client secret',
  OAuthScope: 'OAuth scope',
  OAuthToken: 'OAuth token',
  OAuthTokenEndpoint: 'OAuth token URL',
  ObjectIds: 'Objects',
  ObjectModified: 'Object',
  PrimarySmtpAddress: 'Email address',
  ProhibitSendReceiveQuota: 'Quota',
  RecipientType: 'Type',
  RecipientTypeDetails: 'Type',
  RemoveEmailAddress: 'Aliases to remove',
  ReplayQueueLength: 'Replay queue',
  ResultSize: 'Maximum results',
  RetainDeletedItemsFor: 'Keep deleted items (days)',
  RunDate: 'Time',
  ServerName: 'Server',
  SoftDeletedMailbox: 'Deleted mailboxes',
  SpamFilterFailureAction: 'If the filter fails',
  StandbyMachine: 'Machine',
  StorageGroupName: 'Storage group',
  StorageLimitStatus: 'Quota status',
  SummaryCopyStatus: 'Status',
  SuspendComment: 'Reason',
  TargetDatabase: 'Target storage group',
  Timestamp: 'Time',
  TotalItemSize: 'Size',
  UserForwardingAddresses: 'Forwarded by the user to',
  UserIds: 'Administrators',
  WhenCreated: 'Created',
  WhenSoftDeleted: 'Deleted',
  WithNDR: 'Notify the sender',
};

/** What -Identity names depends on the noun of the command. */
const identities: readonly (readonly [noun: RegExp, label: string])[] = [
  [/MailboxServer|Failover/, 'Mailbox server'],
  [/StorageGroup|Database|ContentIndex|Quarantined|LogTruncation|LossReport|Archive/, 'Storage group'],
  [/Mailbox|RecoverableItems|ADPermission|AppPassword/, 'Mailbox'],
  [/DistributionGroup/, 'Group'],
  [/Domain/, 'Domain'],
  [/Queue/, 'Destination'],
  [/Message/, 'Queue ID'],
];

const ACRONYM = /^(acme|csv|dkim|dn|dns|dnssec|guid|id|imap|ip|ldap|lsn|smtp|tls|url)$/i;

export function labelOf(name: string, command = ''): string {
  if (name === 'Identity') return identities.find(([noun]) => noun.test(command))?.[1] ?? 'Name';
  return Object.hasOwn(labels, name) ? (labels[name] ?? name) : spaced(name);
}

/** `ServiceDown` becomes `Service down`. */
export function spaced(name: string): string {
  const words = name.split(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/);
  const cased = words.map((word, index) => {
    if (ACRONYM.test(word) || word === word.toUpperCase()) return word.toUpperCase();
    return index === 0 ? word : word.toLowerCase();
  });
  return cased.join(' ');
}

/** A value as it is typed in a field. */
export function textOf(value: Value | undefined): string {
  if (value === null || value === undefined) return '';
  return typeof value === 'object' ? value.join(', ') : String(value);
}

/** A value as it is shown in a table. `type` is that of its column. */
export function shownValue(value: Value | undefined, type?: string): string {
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  if (type !== 'time' || typeof value !== 'string') return textOf(value);
  return new Date(value).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' });
}
