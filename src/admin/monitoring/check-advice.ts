/** One sentence of advice and a page of docs/ for each failed check, for the console and for alerts. */

export interface Advice {
  readonly title: string;
  readonly next: string;
  readonly page: string;
}

const failures = (title: string, page: string, next: string): Advice => ({
  title,
  next,
  page: `docs/failures/${page}.md`,
});

const advice: Readonly<Record<string, Advice>> = {
  ClusterNetwork: failures(
    'Hosts cannot reach each other',
    'README',
    'Start the unreachable host, or repair its network.',
  ),
  ClusterNetworkRedundancy: {
    title: 'No redundant network',
    next: 'Add a second network between the nodes.',
    page: 'docs/operations/networks.md',
  },
  ClockDifference: failures('A clock is wrong', 'clock-wrong', 'Set the clock of that host, and enable NTP.'),
  QuorumGroup: failures('A quorum vote is missing', 'all-down', 'Start the hosts whose votes do not respond.'),
  FileShareQuorum: failures(
    'The witness is unavailable',
    'witness-gone',
    'Restore the share. Until then, a node failure stops service.',
  ),
  WitnessQuorum: failures(
    'The witness is unavailable',
    'witness-gone',
    'Start the witness. Until then, a node failure stops service.',
  ),
  EtcdQuorum: failures('etcd is unavailable', 'etcd-unavailable', 'Bring etcd back. Until then, no mailbox is served.'),
  EtcdAccess: failures(
    'A host cannot use etcd',
    'etcd-unavailable',
    'Repair its network or credentials. Until then, it cannot take over.',
  ),
  EtcdCompaction: failures(
    'The history of etcd is not compacted',
    'etcd-full',
    'Turn on automatic compaction in etcd. Without it, etcd fills up and all mail stops.',
  ),
  EtcdSize: failures(
    'etcd is running out of space',
    'etcd-full',
    'Compact and defragment etcd. When it reaches its quota, all mail stops.',
  ),
  CmsGroup: failures(
    'Mailboxes are unavailable',
    'README',
    'If a machine has just failed, wait 30 seconds. Then see the reason below.',
  ),
  DBMountedFailover: failures(
    'Mailboxes are unavailable',
    'README',
    'If a machine has just failed, wait 30 seconds. Then follow the error message.',
  ),
  DatabaseRedundancy: failures(
    'Only one copy is in sync',
    'passive-node-dead',
    'Bring the other copy back: it rejoins automatically. If there is none, add one.',
  ),
  WitnessLog: {
    title: 'The witness log does not protect new mail',
    next: 'Bring the other copy back, or repair the keeper: it may be off, full or slow. The log then resumes automatically.',
    page: 'docs/operations/witness-log.md',
  },
  WitnessKeeper: {
    title: 'A witness cannot keep the log',
    next: 'Start that host, free space on its disk, or read its log. Until then, new mail may be on one machine while a node is off.',
    page: 'docs/operations/witness-log.md',
  },
  HistoryVerified: failures(
    'An active copy is unverified',
    'reverted-machine',
    'Bring the absent copy back, and do not reseed it: if this machine was reverted, that copy has the missing mail.',
  ),
  HistoryFork: failures(
    'A machine was reverted, and changes were lost',
    'reverted-machine',
    'Review Get-QuarantinedChange, repeat the changes that matter, then run Confirm-LossReport.',
  ),
  PassiveNodeUp: failures('A host does not answer', 'passive-node-dead', 'Start that host.'),
  ReplayService: failures('A host does not answer', 'passive-node-dead', 'Start that host.'),
  NodeMaintenance: {
    title: 'A node is in maintenance',
    next: 'When the work is done and the node runs, Stop-NodeMaintenance returns it to service.',
    page: 'docs/operations/node-maintenance.md',
  },
  MailboxMoves: {
    title: 'A mailbox is stuck between two storage groups',
    next: 'Its user cannot log in, and its mail waits. The move is retried automatically: correct the cause.',
    page: 'docs/operations/storage-groups.md',
  },
  SGCopySuspended: failures(
    'A copy is suspended',
    'copy-not-healthy',
    'Run Resume-StorageGroupCopy to resume replication.',
  ),
  SGCopyFailed: failures(
    'A copy has failed',
    'copy-failed',
    'Follow the error message. Update-StorageGroupCopy reseeds a copy.',
  ),
  SGInitializing: failures(
    'A copy is not ready yet',
    'copy-not-healthy',
    'Wait a few seconds. A longer wait indicates a problem.',
  ),
  SGCopyQueueLength: failures(
    'A copy is behind',
    'copy-not-healthy',
    'Check whether the queue shrinks. If not, check the network and disk.',
  ),
  SGReplayQueueLength: failures(
    'A copy is behind',
    'copy-not-healthy',
    'Check whether the queue shrinks. If not, check that disk.',
  ),
  SGCopyDamage: {
    title: 'A copy is damaged',
    next: 'Test-StorageGroupCopy says what differs and what to do.',
    page: 'docs/operations/storage-maintenance.md',
  },
  SharedStorageLocks: {
    title: 'Shared storage does not enforce locks',
    next: 'Set a fence command, or mount the storage with working locks.',
    page: 'docs/guide/topologies.md',
  },
  SGCopyQuarantine: {
    title: 'Mail is in quarantine',
    next: 'Get-QuarantinedChange lists it, with the reasons.',
    page: 'docs/operations/data-loss.md',
  },
  SGCopyDiskSpace: failures(
    'A disk is nearly full',
    'disk-full',
    'Free space on that disk. Delete nothing in log/ or packs/.',
  ),
  ClientAccess: failures(
    'A front end is unavailable',
    'hub-dead',
    'Start that host, or read its log. Users can use another front end.',
  ),
  FloatingAddresses: {
    title: 'A node cannot hold a floating address',
    next: 'Repair the node that is named. A spread address returns to it automatically.',
    page: 'docs/guide/floating-address.md',
  },
  LdapDirectory: {
    title: 'The LDAP directory does not answer',
    next: 'Users cached in the last hours keep working. Restore the directory, or correct its connection settings.',
    page: 'docs/guide/ldap.md',
  },
  LdapEntries: {
    title: 'An LDAP entry is invalid',
    next: 'Other users are unaffected. Test-LdapDirectory with the address shows who is skipped; correct the entry.',
    page: 'docs/guide/ldap.md',
  },
  SpamFilter: {
    title: 'The spam filter is failing',
    next: "Start rspamd, or read its log. Until then the hub uses another hub's filter. Without one, mail is accepted or deferred, as Get-TransportConfig shows.",
    page: 'docs/guide/spam-and-viruses.md',
  },
  SpamTraining: {
    title: 'The spam filter does not learn',
    next: 'Start rspamd and its Redis, or correct the controller and its password with Set-TransportConfig. The hub then catches up on what users have moved into and out of Junk.',
    page: 'docs/guide/spam-and-viruses.md',
  },
  SpamProtection: {
    title: 'Mail is not filtered for spam',
    next: 'Install rspamd and Redis on each hub, and set the filter and its controller with Set-TransportConfig. If a gateway filters the mail, set the filter to none.',
    page: 'docs/guide/spam-and-viruses.md',
  },
  VirusScan: {
    title: 'Mail is not scanned for viruses',
    next: 'Start the scanner behind rspamd, or raise its limits. Until then mail is accepted or deferred, as Get-TransportConfig shows.',
    page: 'docs/guide/spam-and-viruses.md',
  },
  Certificates: failures(
    'A certificate is invalid or expires soon',
    'certificates',
    'Renew it. Get-ExchangeCertificate has the dates.',
  ),
  CredentialReplacement: failures(
    'The replacement of credentials is unfinished',
    'stolen-node',
    'Start every host, and run Update-ClusterCredentials again.',
  ),
  SharedKeys: {
    title: 'A shared key is missing',
    next: 'Start every node, hub and access host. They exchange the key automatically.',
    page: 'docs/guide/security.md',
  },
  ClusterVersion: {
    title: 'An upgrade is unfinished',
    next: 'Follow the error message. Get-ClusterVersion shows what the upgrade waits for.',
    page: 'docs/operations/upgrade.md',
  },
  AcmeRenewal: {
    title: 'A certificate cannot be obtained or renewed',
    next: 'Correct the cause, then run Enable-AcmeCertificate to retry at once.',
    page: 'docs/guide/certificates.md',
  },
  DomainSetup: {
    title: 'DNS or a port is wrong for a domain',
    next: 'Test-Domain says what differs and what to publish.',
    page: 'docs/guide/dns.md',
  },
  HostConfiguration: {
    title: 'An edit of holdfast.yaml is not applied',
    next: 'Follow the error message, or make the file match what Get-AcceptedDomain, Get-ClusterNetwork and the others show.',
    page: 'docs/reference/settings.md',
  },
  BackgroundJobs: {
    title: 'A background job of a storage group fails',
    next: 'Mail is served, but that work waits. Test-StorageGroupCopy looks for damage. If it finds none, report the error.',
    page: 'docs/operations/health-checks.md',
  },
  HostLog: failures('The log of a host cannot be written', 'hung', 'Check its disk. Mail is not affected.'),
  HostOverload: failures(
    'A host is overloaded',
    'overload',
    'Reduce its load, or allow more time with Set-Cluster -TakeoverTime.',
  ),
  OpenFiles: {
    title: 'A host may open too few files',
    next: 'Raise LimitNOFILE or ulimit -n for its service, and restart it.',
    page: 'docs/guide/installation.md',
  },
  StartAtBoot: {
    title: 'A host will not start after a reboot',
    next: 'Run systemctl enable holdfast on that host. Unmask a masked unit first.',
    page: 'docs/guide/installation.md',
  },
  QueueDiskSpace: failures('A disk is nearly full', 'disk-full', 'Free space on that disk. Delete nothing in queues/.'),
  QueueRedundancy: failures(
    'Queued mail is not redundant',
    'hub-dead',
    'Start another hub. Queued mail is delivered as soon as a copy is active.',
  ),
  SendingLimits: {
    title: 'A sending limit is reached or not set',
    next: 'Lock any compromised account. Set the limits with Set-TransportConfig.',
    page: 'docs/guide/outgoing-mail.md',
  },
  OrganizationSettings: {
    title: 'A storage group has outdated connectors or keys',
    next: 'Mount the storage group with the latest change. The others get it automatically.',
    page: 'docs/operations/storage-groups.md',
  },
  MailPolicy: failures(
    'The mail policy is unavailable',
    'mail-policy-unavailable',
    'Mount the offline storage groups. Until then, hubs may defer all mail.',
  ),
  JournalCopies: {
    title: 'Journal copies are being lost',
    next: 'Restore the journal or make room in it, or name another with Set-TransportRule -BlindCopyTo.',
    page: 'docs/guide/transport-rules.md',
  },
  ArchiveLag: failures(
    'The archive is behind',
    'archive-behind',
    'Mail is not affected. Get-Archive shows the cause: repair the store, or correct the settings with Set-Archive.',
  ),
  ArchiveDrill: failures(
    'A drill of the archive failed or is overdue',
    'drill-failed',
    'Mail is not affected. Check the store, wait for any base under way, then run Test-Archive.',
  ),
  ArchiveSuccessor: failures(
    'This cluster was restored elsewhere',
    'site-lost',
    'Mail that arrives here does not reach the restored cluster. Stop one of the two.',
  ),
  Backup: failures(
    'Mail has no recent backup',
    'no-backup',
    'Take one with Backup-StorageGroup. Enable-Archive backs up continuously.',
  ),
  PostmasterMailbox: {
    title: 'Nobody can read postmaster mail',
    next: 'Give that mailbox a password, or name another one.',
    page: 'docs/guide/addresses-and-logins.md',
  },
};

export function adviceFor(check: string): Advice {
  return (
    (Object.hasOwn(advice, check) ? advice[check] : undefined) ??
    failures('A check has failed', 'README', 'Follow the error message.')
  );
}
