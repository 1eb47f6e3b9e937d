/**
 * What needs which format level: the one table. A cluster writes nothing above the level in its register, because a
 * host of an earlier version could not read it (cluster/register/format-level.ts). All that comes between two releases
 * is one level. docs/operations/upgrade.md says what happens below each.
 */

/** Of a cluster, and of a host, that says nothing: both are older than levels. */
export const FIRST_LEVEL = 1;

export const neededLevel = {
  /** The certificate of a node that was added again, in the register. */
  nodeCertificates: 2,
  /** The record that counts time, by which deleted items go for good. */
  passedTime: 2,
  /** A folder's name keeps its spelling, and a folder may go before those below it. */
  freeFolders: 2,
  /** Return-Path, Delivered-To and Received in front of delivered mail. */
  heads: 2,

  hostKeys: 3,
  /** Of hubs and of IMAP. */
  frontEndSettings: 3,
  /** And heartbeats. */
  takeoverTime: 3,
  movingAddresses: 3,
  /** A head has the verdicts on its message. */
  findings: 3,
  /** Copies in another folder, on a second disk, and standby copies. */
  copyTraits: 3,
  sharedStorage: 3,
  /** Further addresses, new names, forwarding, groups, and mailboxes that were removed. */
  people: 3,
  movingMailboxes: 3,
  outgoingMail: 3,

  /** Large messages in pieces, in the log of a storage group. */
  pieces: 4,

  /** Domains, ports and networks in the register. */
  description: 5,
  /** Of IMAP commands, so that each is done once. */
  commandIds: 5,
  attachedStorage: 5,

  /** Large messages in pieces, in the queue of a hub. */
  queuePieces: 6,

  /** The record that takes a step of store/database/migrations.ts. */
  migrations: 7,
  /** An id and a thread for every message, and OBJECTID in IMAP. */
  messageIdentities: 7,
  /** IMAP's further ways to find and show messages: whichever copy takes a session over must know them. */
  searchExtensions: 7,
  /** Those that a session's state at rest names, or that a copy which takes over must know. */
  imapExtensions: 7,
  /** When a message came into its folder. */
  saveDates: 7,
  /** Hubs and access hosts say which level they read. */
  frontEndLevels: 7,
  /** Connectors, keys and the directory have a home and a version. */
  organisation: 7,
  /** Locks, and counts of recipients. */
  accounts: 7,
  /** Those of settings/mailbox-settings.ts that are no limits of space. */
  mailboxSettings: 7,
  /** Mailboxes that are bound to people of a directory. */
  identities: 7,
  /** Shared mailboxes, full access to another one's mailbox, and app passwords. */
  mailboxAccess: 7,
  /** Every hub goes by the origin of a message, and knows return addresses. */
  origin: 7,
  largeGroups: 7,
  /** Sieve scripts, and deliveries with flags. */
  rules: 7,
  /** Signed addresses and internal servers. */
  namedClients: 7,
  relayDomains: 7,
  /** Its failure action, controller and password. */
  spamFilterSettings: 7,
  trackingSettings: 7,
  /** Whether POP3 and ManageSieve are on. Copies of an earlier version have no such sessions. */
  switchedProtocols: 7,
  /** The settings of the self-service page, and passkeys. */
  selfService: 7,
  /** The public name, load balancers, and certificates by ACME. */
  internet: 7,
  /** Administrators who are bound to domains, and the limits of a domain. */
  hosting: 7,
  /** Tokens for a witness, and for a node that gets copies. */
  joinKinds: 7,
  /** A takeover with a loss moves UIDVALIDITY on, as it does UIDs. */
  validityGaps: 7,
  /** Copies of an earlier version would send nothing, and keep no log for it. */
  archive: 7,
  /** As a place of the register. */
  etcd: 7,
  /** Racks and sites, and where new mailboxes go. Front ends of an earlier version choose by the address alone. */
  placement: 7,
  /** Copies without a port of their own, behind their host's cluster port. */
  sharedPort: 7,
  /** Hosts of an earlier version would move storage groups and addresses back onto such a node. */
  nodeMaintenance: 7,

  /** Copies compare their logs before they lead, and the register records forks. */
  rollbacks: 8,
  /** A loss says that a forced quorum caused it, and holdfast.yaml that a witness was evicted. */
  forcedQuorum: 8,
  /** Rolled-back votes heal. Hosts of an earlier version would drop the branches from the register's value. */
  comparedVotes: 8,
  /** Branches in the archive, and checksums and clock readings in its names. */
  archiveBranches: 8,
  /** Copies tell each other what they have archived, in a frame that an earlier version cannot read. */
  archiveReceipts: 8,
  /** The archive's session token and drill interval, in the register. */
  archiveSettings: 8,
  /** Hubs ask a sender's storage group by GUID whether the account is locked, and count forwarded recipients there. */
  senderAccounts: 8,
  /** The rights of a user on a folder refer to that user's GUID, and move with the folder. */
  grantedRights: 8,
  /** Members, forwarding targets and queued mail name their recipients by GUID. */
  recipientGuids: 8,
  /** Front ends of an earlier version would not ask for the password again. */
  passwordConfirmation: 8,
  /** A copy of an earlier version would write none after a failover. */
  ownerNotices: 8,
  /** A login reads its account's generation. Front ends of an earlier version would reject that response. */
  loginGenerations: 8,
  /** The configured postmaster is a mailbox, whatever its address. */
  postmasterGuid: 8,
  /** A move carries sending counts and what scripts remember, and jobs name their mailbox by GUID. */
  mailboxData: 8,
  /** Imported mail keeps its UIDVALIDITY, UIDs and POP3 ids. */
  importedIds: 8,
  /** A domain that is added again is another one. */
  domainIds: 8,
  /** A lock records whether a domain administrator set it. */
  lockOwners: 8,
  /** Password hashes of other servers, which front ends of an earlier version cannot check. */
  importedHashes: 8,
  /** A send connector's connection limit, IP version and OAuth client. Hubs of an earlier version would reject them. */
  connectorOptions: 8,
  /** Sieve's enotify and imapflags, and filing into shared folders. On an earlier copy such a script would fail. */
  sieveExtensions: 8,
  /** Alert settings in the register. Hosts of an earlier version would not send alerts by them. */
  alerts: 8,
};

/** This version of the software writes at any level up to it. */
export const HIGHEST_LEVEL = Math.max(...Object.values(neededLevel));
