/**
 * What to do when a check of Test-ReplicationHealth fails, in one sentence, and the page of docs/ that says more. For
 * the console, and for whoever is woken by an alert.
 */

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
    'Hosts do not reach each other',
    'README',
    'Start the host that does not answer, or mend its network.',
  ),
  ClusterNetworkRedundancy: {
    title: 'One network carries everything',
    next: 'Give the nodes a second network.',
    page: 'docs/networks.md',
  },
  ClockDifference: failures(
    'A clock is wrong',
    'clock-wrong',
    'Set the clock of that host, and let it follow a time server.',
  ),
  QuorumGroup: failures(
    'A vote does not count',
    'all-down',
    'Bring the votes back that do not answer: start their hosts.',
  ),
  FileShareQuorum: failures(
    'The witness is gone',
    'witness-gone',
    'Bring the share back. Until then no node may fail.',
  ),
  WitnessQuorum: failures('The witness is gone', 'witness-gone', 'Start the witness. Until then no node may fail.'),
  CmsGroup: failures(
    'Mail is not served',
    'README',
    'Wait half a minute if a machine has just failed. Then look for the reason below.',
  ),
  DBMountedFailover: failures(
    'Mail is not served',
    'README',
    'Wait half a minute if a machine has just failed. Then do what the reason says.',
  ),
  DatabaseRedundancy: failures(
    'Only one copy has everything',
    'passive-node-dead',
    'Bring the other copy back: it joins by itself. Where there is no other, add one.',
  ),
  PassiveNodeUp: failures('A host does not answer', 'passive-node-dead', 'Start that host.'),
  ReplayService: failures('A host does not answer', 'passive-node-dead', 'Start that host.'),
  SGCopySuspended: failures(
    'A copy is suspended',
    'copy-not-healthy',
    'Resume-StorageGroupCopy lets the copy follow again.',
  ),
  SGCopyFailed: failures(
    'A copy has failed',
    'copy-failed',
    'Do what the reason says. Update-StorageGroupCopy reseeds a copy.',
  ),
  SGInitializing: failures('A copy is not ready yet', 'copy-not-healthy', 'Wait some seconds. Longer is not normal.'),
  SGCopyQueueLength: failures(
    'A copy is behind',
    'copy-not-healthy',
    'Wait, and see whether it gets less. If not, look at network and disk.',
  ),
  SGReplayQueueLength: failures(
    'A copy is behind',
    'copy-not-healthy',
    'Wait, and see whether it gets less. If not, look at that disk.',
  ),
  SGCopyDamage: {
    title: 'A copy is damaged',
    next: 'Test-StorageGroupCopy says what differs and what to do.',
    page: 'docs/maintenance.md',
  },
  SharedStorageLocks: {
    title: 'Shared storage does not hold two hosts back',
    next: 'Set a fence command, or mount the storage so that it keeps locks.',
    page: 'docs/topologies.md',
  },
  SGCopyQuarantine: {
    title: 'Mail waits in quarantine',
    next: 'Get-QuarantinedChange lists what waits, and why.',
    page: 'docs/losses.md',
  },
  SGCopyDiskSpace: failures(
    'A disk is nearly full',
    'disk-full',
    'Make room on that disk. Delete nothing in log/ or packs/.',
  ),
  ClientAccess: failures(
    'People do not reach the mail by every front end',
    'hub-dead',
    'Start that host, or read its host.log. People may use another front end.',
  ),
  LdapDirectory: {
    title: 'The LDAP directory does not answer',
    next: 'Who was here in the last hours goes on. Bring the directory back, or correct how it is reached.',
    page: 'docs/ldap.md',
  },
  LdapEntries: {
    title: 'An entry of the LDAP directory is wrong',
    next: 'Everybody else goes on. Test-LdapDirectory with the address shows who is left out; correct it in the directory.',
    page: 'docs/ldap.md',
  },
  SpamFilter: {
    title: 'The spam filter does not judge mail',
    next: 'Start rspamd, or read its log. Until then mail passes or waits, as Get-TransportConfig shows.',
    page: 'docs/spam.md',
  },
  VirusScan: {
    title: 'Mail is not scanned for viruses',
    next: 'Start the scanner behind rspamd, or raise its limits. Until then mail passes or waits, as Get-TransportConfig shows.',
    page: 'docs/spam.md',
  },
  Certificates: failures(
    'A certificate is wrong, or ends soon',
    'certificates',
    'Renew it. Get-ExchangeCertificate has the dates.',
  ),
  AcmeRenewal: {
    title: 'A certificate cannot be obtained or renewed',
    next: 'Correct the cause, then run Enable-AcmeCertificate to retry at once.',
    page: 'docs/certificates.md',
  },
  DomainSetup: {
    title: 'DNS or a port is wrong for a domain',
    next: 'Test-Domain says what differs and what to publish.',
    page: 'docs/dns.md',
  },
  HostConfiguration: {
    title: 'An edit of holdfast.yaml does not hold',
    next: 'Do what the reason says, or write into the file what Get-AcceptedDomain, Get-ClusterNetwork and the others show.',
    page: 'docs/settings.md',
  },
  HostLog: failures('The log of a host cannot be written', 'hung', 'Check the disk that it lies on. Mail goes on.'),
  QueueDiskSpace: failures('A disk is nearly full', 'disk-full', 'Make room on that disk. Delete nothing in queues/.'),
  QueueRedundancy: failures(
    'Mail that waits would be on one disk alone',
    'hub-dead',
    'Start another host with the role hub. Mail that waits goes to a copy as soon as one serves.',
  ),
  SendingLimits: {
    title: 'An account sends too much, or could',
    next: 'Lock an account that is stolen. Set the limits with Set-TransportConfig.',
    page: 'docs/outgoing.md',
  },
  OrganizationSettings: {
    title: 'A storage group has older connectors or keys',
    next: 'Mount the storage group that has the last change. The others get it by themselves.',
    page: 'docs/storage-groups.md',
  },
  PostmasterMailbox: {
    title: 'Nobody reads the mail to postmaster',
    next: 'Give that mailbox a password, or name somebody else.',
    page: 'docs/addresses.md',
  },
};

export function adviceFor(check: string): Advice {
  return (
    (Object.hasOwn(advice, check) ? advice[check] : undefined) ??
    failures('A check has failed', 'README', 'Do what the reason says.')
  );
}
