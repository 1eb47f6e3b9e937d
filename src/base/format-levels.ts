/**
 * The format level that each feature needs. A cluster writes nothing above the level in its register, because a host of
 * an earlier version could not read it (cluster/register/format-level.ts). All features of one release share a level.
 *
 * `npm run reference` turns the comments into the table of docs/operations/upgrade.md. Each has the form "What is
 * written. Below: the behaviour below that level.", in Markdown with links from the repository's root.
 */

/** The level of a cluster or host that reports none, because it predates format levels. */
export const FIRST_LEVEL = 1;

export const neededLevel = {
  // Node certificates in the register. Below: if a node is added again under the same name, its earlier certificate
  // stays valid.
  nodeCertificates: 2,
  // The time that a storage group has been in service. Below: deleted items are never purged.
  passedTime: 2,
  // Folder names in their original Unicode form, and folders whose parent was deleted. Below: names are normalized to
  // composed form, and a folder with subfolders cannot be deleted.
  freeFolders: 2,
  // Return-Path, Delivered-To and Received headers on newly delivered mail. Below: they are not added.
  heads: 2,

  // Every host's key in the register. Below: the certificate authority's key is enough to issue a valid host
  // certificate.
  hostKeys: 3,
  // Settings for all hubs and for IMAP. Below: `Set-TransportConfig` and `Set-ImapSettings` are refused.
  frontEndSettings: 3,
  // A custom takeover time and heartbeats. Below: `Set-Cluster` is refused.
  takeoverTime: 3,
  // Floating IP addresses, and whether clients reach a node's front ends. Below: `Set-ClusteredMailboxServer` is
  // refused.
  movingAddresses: 3,
  // Authentication-Results and X-Spam-Status headers. Below: they are not added, and spam goes to the inbox.
  findings: 3,
  // Copies on a host's second disk, and standby copies. Below: `Enable-StorageGroupCopy` refuses to create them.
  copyTraits: 3,
  // Storage groups on shared storage. Below: `New-StorageGroup -SharedStoragePath` is refused.
  sharedStorage: 3,
  // Aliases, renames, forwarding, groups and removed mailboxes. Below: their commands are refused.
  people: 3,
  // Moves of mailboxes between storage groups. Below: `Move-Mailbox` is refused.
  movingMailboxes: 3,
  // Outgoing mail and send connectors. Below: `New-SendConnector` is refused, and no mail is sent to other domains.
  outgoingMail: 3,

  // Large messages in chunks, interleaved with other mail. Below: a large message delays all other mail.
  pieces: 4,

  // Accepted domains, ports of new storage groups and network settings in the register. Below: changing them requires
  // every host to respond.
  description: 5,
  // IMAP command IDs. Below: a client with a change in progress during a failover gets `* BYE`, and must check whether
  // it was applied.
  commandIds: 5,
  // File systems that only the owner mounts. Below: `-AttachCommand` and `-DetachCommand` are refused.
  attachedStorage: 5,

  // Large messages in chunks in a hub's queue. Below: in async mode, or while no copy is active, a large message delays
  // other mail.
  queuePieces: 6,

  // Schema migrations as log records. Schema 10: tables for addresses, groups, send permissions, the outbox and
  // commands. Below: they are stored as annotations.
  migrations: 7,
  // Schema 8: locked accounts, recipient counts and limits. Below: `-AccountDisabled` and the limits are refused.
  accounts: 7,
  // Schema 8: mailboxes bound to directory entries. Below: the next directory user with an address gets its mailbox.
  identities: 7,
  // Schema 9: mailbox settings other than quotas. Below: `Set-Mailbox -ExternalRecipientsPerHour` and
  // `-ExternalRecipientsPerDay` are refused.
  mailboxSettings: 7,
  // Schema 11: message and thread IDs. Below: IMAP does not advertise OBJECTID.
  messageIdentities: 7,
  // Schema 12: shared mailboxes, full access and app passwords. Below: `New-Mailbox -Shared`, `Set-Mailbox -Type`,
  // `Add-MailboxPermission` and `New-AppPassword` are refused.
  mailboxAccess: 7,
  // Schema 13: [Sieve scripts](docs/guide/mail-rules.md). Below: scripts and automatic replies are refused.
  rules: 7,
  // Schema 14: save dates. Below: IMAP does not advertise SAVEDATE.
  saveDates: 7,
  // Schema 15: passkeys. The self-service settings in the register. Below: `Set-SelfServiceSettings` is refused, and
  // the page's port stays closed.
  selfService: 7,
  // SORT, THREAD, SEARCHRES, WITHIN and PREVIEW, which every copy must know to take a session over. Below: they are not
  // advertised.
  searchExtensions: 7,
  // [IMAP4rev2, NOTIFY and others](docs/reference/imap-extensions.md), likewise. Below: they are not advertised.
  imapExtensions: 7,
  // Hubs and access hosts report which level they read. Below: `Set-ClusterVersion` does not check them.
  frontEndLevels: 7,
  // A [home](docs/operations/storage-groups.md#while-a-storage-group-is-offline) for send connectors, DKIM keys and the
  // directory. Below: each storage group has its own, and all must be online to change them.
  organisation: 7,
  // Return addresses (SRS) for forwarded mail, and the origin of redirected mail. Below: forwarded mail keeps its
  // sender, and a redirect is refused at submission.
  origin: 7,
  // Groups of up to 10,000 members. Below: a group has at most 1,000.
  largeGroups: 7,
  // `-SignedAddresses` and `-InternalSMTPServers` in the register. Below: `Set-TransportConfig` refuses them.
  namedClients: 7,
  // Internal relay domains in the register. Below: the commands refuse them.
  relayDomains: 7,
  // The spam filter's failure action, controller and password. Below: `Set-TransportConfig` refuses them.
  spamFilterSettings: 7,
  // The settings of message tracking. Below: `-MessageTrackingLog…` is refused.
  trackingSettings: 7,
  // The POP3 and ManageSieve settings in the register. Below: `Set-PopSettings` and `Set-ManageSieveSettings` are
  // refused, and the ports stay closed.
  switchedProtocols: 7,
  // The public name, load balancers and ACME certificates. Below: `Set-InternetConfig` and `Enable-AcmeCertificate` are
  // refused.
  internet: 7,
  // [Domain administrators and limits](docs/guide/hosting-customers.md). Below: `-Domains` and the limits of
  // `Set-AcceptedDomain` are refused.
  hosting: 7,
  // Join tokens for a witness, and for a node that gets copies. Below: `New-ClusterToken -Witness` and `-WithCopies`
  // are refused.
  joinKinds: 7,
  // UIDVALIDITY skips ahead after a lossy failover. Below: a recreated folder can get that of a lost one.
  validityGaps: 7,
  // The [archive](docs/operations/archive.md). Below: `Enable-Archive` is refused.
  archive: 7,
  // The register in [etcd](docs/operations/etcd.md). Below: `Set-ClusterQuorum -Etcd` is refused.
  etcd: 7,
  // [Sites, racks, placement targets and missing copies](docs/operations/placement.md). Below: the settings are
  // refused, an evicted node's copies are not replaced, and an LDAP user's address decides the storage group.
  placement: 7,
  // New copies [without a port of their own](docs/operations/networks.md#ports-between-hosts). Below: each new copy
  // takes the next free port.
  sharedPort: 7,
  // [Node maintenance](docs/operations/node-maintenance.md). Below: `Start-NodeMaintenance` and `Optimize-Cluster` are
  // refused, and an interrupted `Move-Mailbox` is not finished automatically.
  nodeMaintenance: 7,

  // Comparison of logs, unverified starts and forks. Below: a [reverted machine](docs/failures/reverted-machine.md) is
  // detected only by the hint, and its mail is not merged back.
  rollbacks: 8,
  // The eviction of a lost witness without a successor; a [forced quorum](docs/failures/forced-quorum.md) as the cause
  // of a loss. Below: `Remove-ClusterNode` needs another witness, and `Get-LossReport` names
  // `Restore-StorageGroupCopy`.
  forcedQuorum: 8,
  // Branches in the register's value, by which [reverted votes heal](docs/operations/quorum.md#reverted-votes). Below:
  // a vote that was seen going back needs `Restore-ClusterVote`.
  comparedVotes: 8,
  // [Heartbeats](docs/operations/networks.md#heartbeats) that announce renewals and changes of the register. Below:
  // every node reads the register every 150 ms.
  announcements: 8,
  // Lease renewals in one round of the votes. Below: each takes two rounds, and twice as many disk syncs.
  chainedRenewals: 8,
  // [Branches](docs/operations/archive.md#after-a-revert-to-snapshots), checksums and clock readings in the archive.
  // Below: after a revert of all machines the drill fails until a new history is started. A wrong clock can move
  // restore points, and shorten the retention.
  archiveBranches: 8,
  // Receipts between the archive's senders. Below: each copy lists the bucket every 2 seconds while the log grows.
  archiveReceipts: 8,
  // The archive's [session token](docs/operations/archive.md#temporary-credentials) and drill interval. Below: both
  // settings are refused.
  archiveSettings: 8,
  // Hubs check a sender's [lock](docs/guide/mailboxes.md#lock-a-compromised-account) and
  // [limits](docs/guide/outgoing-mail.md#sending-rate-limits) by GUID. Below: only directly addressed recipients count.
  // A lock holds no queued redirect, and only the mail in the account's own storage group. Mail that a locked mailbox
  // leaves behind in a move waits for this level.
  senderAccounts: 8,
  // Schema 16: [folder rights](docs/guide/mailboxes.md#shared-folders) by GUID. Below: `Move-Mailbox` needs `-Force`
  // for a mailbox that shares folders, and ends the sharing.
  grantedRights: 8,
  // Schema 17: [members and forwarding targets](docs/guide/distribution-groups.md#members-keep-their-identity) in other
  // storage groups, queued mail and bounces by GUID. Below: they follow the address to its next owner, and mail for a
  // removed forwarding or redirect target can bounce.
  recipientGuids: 8,
  // Schema 18: imported and exported mail [keeps its UIDs and POP3
  // ids](docs/guide/import-and-export.md#clients-keep-their-mail). Below: clients download imported mail again, and the
  // report says so. `-Mirror` is refused.
  importedIds: 8,
  // [Password confirmation](docs/guide/self-service.md#password-confirmation) on the self-service page. Below: the
  // setting is refused.
  passwordConfirmation: 8,
  // [Notices to the owner](docs/guide/self-service.md#notices-to-the-owner) of a new credential or forwarding. Below:
  // none is written.
  ownerNotices: 8,
  // [Quota warnings, the minimum password length and protocols per user](docs/guide/account-policy.md). Below:
  // `Set-OrganizationConfig` and `Set-CASMailbox` are refused.
  accountPolicy: 8,
  // A login records its account's generation. Below: a session that is less than a second old can outlast a lock that
  // is lifted at once, and needs longer to end after a [revocation](docs/guide/mailbox-access.md#revoking).
  loginGenerations: 8,
  // The GUID of the [configured postmaster](docs/guide/addresses-and-logins.md#recipient-lookup). Below: the current
  // owner of the configured address gets the mail.
  postmasterGuid: 8,
  // Imports, exports and restores name their mailbox by GUID, and `Restore-Mailbox` restores scripts. A move carries
  // sending counts and the state of scripts. A [repeated
  // import](docs/guide/import-and-export.md#folders-and-subscriptions) remembers the last one. Below: a running job
  // follows the address, so do not reassign it meanwhile. After a move the sending limits restart, and senders get the
  // automatic reply once more. A repeated import brings back deleted empty folders and scripts, and updates no script.
  // While a copy of an earlier release is active, empty folders and subscriptions are not imported.
  mailboxData: 8,
  // [Domain ids](docs/guide/hosting-customers.md#when-a-customer-leaves). Below: a domain's next owner sees the
  // previous one's removed mailboxes and logs.
  domainIds: 8,
  // [Who set a lock](docs/guide/hosting-customers.md#locks-set-by-the-provider). Below: a domain administrator can
  // lift any lock.
  lockOwners: 8,
  // A group's [accepted senders](docs/guide/distribution-groups.md#limit-who-may-send), and its rights on a mailbox.
  // Below: both are refused.
  groupRights: 8,
  // [Imported password hashes](docs/guide/imported-passwords.md). Below: `New-Mailbox -FromPasswdFile` is refused, and
  // a user with a hash in a CSV file gets no password.
  importedHashes: 8,
  // A send connector's [connection limit](docs/guide/outgoing-mail.md#connection-limit), IP version and
  // [OAuth](docs/guide/outgoing-mail.md#oauth-and-microsoft-365). Below: they are refused. Each smarthost gets at most
  // 20 connections.
  connectorOptions: 8,
  // Sieve's [`enotify`](docs/guide/mail-rules.md#notifications-notify) and `imapflags`, and [filing into shared
  // folders](docs/guide/mail-rules.md#filing-into-shared-folders). Below: scripts with these extensions are refused. A
  // rule that names a shared folder fails, and the message stays in the inbox.
  sieveExtensions: 8,
  // [Alert settings](docs/operations/monitoring.md#built-in-alerts) in the register. Below: `Set-AlertSettings` is
  // refused. Use `alerts` in `holdfast.yaml`.
  alerts: 8,
  // The [mail policy](docs/internals/mail-policy.md) in the organisation's settings. Below: changes are refused.
  mailPolicy: 8,
  // Users' [block and allow lists](docs/guide/block-and-allow-lists.md). Below: changing them is refused.
  senderLists: 8,
  // The maximum message size and DMARC enforcement in the register. Below: `Set-TransportConfig` refuses them.
  receptionSettings: 8,
  // Requests that [search mailboxes](docs/guide/search-and-delete.md), and select queued mail by sender. Below:
  // `Search-Mailbox`, `Get-Message -Sender` and `Remove-Message -Sender` are refused.
  mailboxSearch: 8,
  // Schema 19: [compressed messages](docs/operations/storage-maintenance.md#compression) in log and packs. Below:
  // mail is stored uncompressed, and `Optimize-StorageGroupCopy -Compress` and `Get-CompressionStatus`
  // are refused.
  compression: 8,
  // Schema 20: [age limits, litigation hold](docs/guide/retention-and-hold.md) and [erasure](docs/guide/erasure.md).
  // Below: their parameters are refused.
  retention: 8,
  // Schema 24: [web sessions, second factors and OpenID Connect](docs/guide/sign-in.md). Below: a session ends with its
  // front end, and the other two are refused.
  signIn: 8,
  // Schema 21: the index of emails and threads, and its change log. Below: JMAP is not offered.
  emailIndex: 8,
  // Schemas 22 and 23: the uploads, call results, identities and submissions of [JMAP](docs/guide/jmap.md), and its
  // switches. Below: `-JmapEnabled` is refused, and JMAP is off.
  jmap: 8,
  // Schema 25: calendars, address books and rooms. Below: CalDAV and CardDAV are off, invitations are ordinary mail,
  // and `New-Mailbox -Room` is refused.
  calendars: 8,

  // [`secrets.key`](docs/guide/security.md#secrets) seals the register's secrets. Below: a witness's disk opens the
  // archive's key and credentials.
  secretsKey: 9,
  // The [replacement of the cluster's credentials](docs/failures/stolen-node.md). Below: `Update-ClusterCredentials`,
  // `New-ExchangeCertificate` and `Enable-AcmeCertificate -NewAccount` are refused.
  credentialReplacement: 9,
  // The [witness log](docs/operations/witness-log.md). Below: `Set-Cluster -WitnessLog` is refused. While one of two
  // nodes is off, new mail is on one disk.
  witnessLog: 9,
  // The archive's part in a [forced activation](docs/operations/data-loss.md#what-the-archive-adds), in the register.
  // Below: only the command's output and the host's log show it, and `Get-LossReport` does not.
  archiveFetches: 9,
  // The [customer](docs/guide/hosting-customers.md#customers) of each domain. Below: `Set-AcceptedDomain -Customer` is
  // refused. Domains belong together while they have the same administrators, so check a removal of one first.
  customers: 9,
  // Schema 28: the [mail policy for added recipients](docs/guide/transport-rules.md#forwarded-mail). Below: groups,
  // forwardings, redirects, automatic replies and a domain's copies pass no rule or list, and such copies are not
  // counted or held. An outside author's mail is forwarded with its tags and disclaimers.
  onwardPolicy: 9,
  // A [revocation](docs/guide/mailbox-access.md#revoking) clears the user's block and allow lists. Below: they stay,
  // and `Get-MailboxAccess` does not list them.
  revokedLists: 9,
  // A mailbox's [aliases in the LDAP directory](docs/guide/ldap.md#aliases). Below: they work for mail and in
  // transport rules, but not in calendars, as senders in the webmail, or as names in commands.
  directoryAliases: 9,
  // Schema 26: a table for the mail policy. Below: it is stored as annotations.
  policyTable: 9,
  // Schema 27: [final purges](docs/guide/search-and-delete.md#a-deletion-is-final-for-users), and deleted items that
  // only administrators see. Below: users can restore purged mail and all that a hold keeps, queued copies still
  // arrive, and a hold does not keep mail that is forwarded without a copy.
  hiddenItems: 9,
  // An organiser [asks an attendee again](docs/guide/meetings.md#what-is-sent). Below: the attendee's answer stays.
  askedAgain: 9,
  // The note that an attendee has left a long series. Below: if she changes her answer to its earlier part, the
  // organiser takes that for the whole series.
  leftSeries: 9,
  // The place from which a [PUT has moved a meeting](docs/guide/meetings.md#moving-a-meeting-to-another-calendar).
  // Below: the client's DELETE of that place gets 404.
  movedMeetings: 9,
  // A user's [own colour, order and alarms](docs/guide/calendar-sharing.md#personal-settings) of a shared calendar, and
  // properties of homes. Below: the properties and the webmail's labels are refused, and all users of a calendar share
  // its alarms.
  personalProperties: 9,
  // [JMAP roles](docs/reference/jmap-mailboxes.md) that IMAP lacks, such as `outbox`. Below: they are refused.
  furtherRoles: 9,
  // Notes that keep the [blob ids of a replaced draft](docs/reference/jmap-emails.md#replacing-a-draft) valid. Below:
  // a JMAP client that uses them again cannot save, and keeps its previous version.
  lastingParts: 9,
  // Schema 29: [links between threads](docs/reference/jmap-queries.md#threads). Below: a reply whose References lack
  // the first message starts a new thread, and stays there.
  threadLinks: 9,
  // Schema 30: the stored index of calendars and address books. Below: the first request after a failover or a restart
  // reads the header of every object in the collection.
  storedObjectIndex: 9,
  // [Published calendars](docs/guide/calendar-publishing.md). Below: `-CalendarPublishingEnabled` and
  // `Set-MailboxCalendarFolder` are refused.
  publishedCalendars: 9,
  // Sieve's `mailboxid`, and [rules that forward or follow their
  // folder](docs/guide/self-service.md#rules-that-file-and-forward). Below: the extension and forwarding rules are
  // refused, and a rule creates a renamed folder again.
  ruleTargets: 9,
  // Contacts of more than 1 MB. Below: they are refused, and an import leaves out their photo.
  largeContacts: 9,
  // The [senders of outside organisers](docs/guide/meetings.md#outside-organisers). Below: only mail from the
  // organiser's own address changes a meeting, and a new organiser cannot be confirmed.
  followedSenders: 9,
  // [Tags and warnings](docs/guide/meetings.md#tags-and-warnings) in an outsider's event. Below: only the mail has
  // them.
  eventWarnings: 9,
  // [Masked mail](docs/guide/calendar-sharing.md#mail-about-private-meetings) about private meetings. Below: delegates
  // can read the details in the inbox and in Sent.
  privateMail: 9,
  // The copies of a meeting are [kept in step](docs/guide/meetings.md#all-copies-agree) inside the cluster. Below: only
  // mail changes them, so they differ after a refused mail, a restore or a removal.
  meetingChecks: 9,
  // [Imported meetings](docs/guide/meetings.md#meetings-from-another-server) book their rooms, and are compared with
  // their other copies. Below: they are stored like other events.
  importedMeetings: 9,
  // Imports with an [application's login](docs/guide/import-from-microsoft-365.md). Below: `Import-Mailbox -TenantId`
  // and `-OAuthTokenEndpoint` are refused.
  applicationLogin: 9,
  // Imports of a whole site's [Outlook files](docs/guide/import-from-outlook.md). Below: `Import-Mailbox` needs
  // `-Identity` or a list, and refuses `-AddressCsv`.
  outlookFiles: 9,
  // [Sending on behalf](docs/guide/shared-mailboxes.md#send-on-behalf), and copies for a mailbox's Sent folder. Below:
  // `Set-Mailbox -GrantSendOnBehalfTo` and `-MessageCopyFor…` are refused.
  sendOnBehalf: 9,
  // The resolvers for [DANE](docs/guide/dane.md) in the register. Below: `-DnssecResolvers` is refused.
  dane: 9,
  // The OpenID provider's [`-TrustAddress`](docs/guide/identity-providers.md). Below: it is refused.
  trustedAddresses: 9,
};

/** The level of the last release. This version runs at it during a rolling upgrade, and lifts older clusters. */
export const PREVIOUS_LEVEL = 9;

/** The level of this version. The lower levels are released, and never change. */
export const HIGHEST_LEVEL = 10;
