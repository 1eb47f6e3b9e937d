/**
 * The format levels at which this version runs, and the formats that need the higher one. A cluster writes nothing
 * above the level in its register, because a host of the previous release could not read it
 * (cluster/register/format-level.ts).
 */

/** The level of a cluster or host that reports none, because it predates format levels. */
export const FIRST_LEVEL = 1;

/** The level of the last release. This version runs at it during a rolling upgrade, and lifts older clusters. */
export const PREVIOUS_LEVEL = 9;

/** The level of a host that states none when it connects, as version 0.5.0 does. No older one is served. */
export const UNSTATED_LEVEL = 9;

/** The level of this version. The lower levels are released, and never change. */
export const HIGHEST_LEVEL = 10;

/**
 * The stored and wire formats that the last release lacks, for the `level` tags of records, settings and methods.
 *
 * `npm run reference` turns the comment of each into a row of docs/reference/versions.md. It has the form "What is
 * written. Below: the behaviour below that level.", in Markdown with links from the repository's root.
 */
export const neededLevel = {
  // The request for the accounts that have changed. Below: while a copy of the last release is active, front ends check
  // all sessions of its storage group after each change.
  changedAccounts: 10,
  // The holders of [spread floating addresses](docs/guide/floating-address.md#spreading-addresses-over-nodes).
  // Below: one node holds all addresses of a list, and `-SpreadAddresses:true` is refused.
  spreadAddresses: 10,
  // Reports of the connections to a [floating address](docs/guide/floating-address.md#waiting-clients). Below: they are
  // exchanged only between updated nodes.
  connectionReports: 10,
  // A copy checks the web session inside a JMAP call, and reports whether sharing has changed. Below: a front end asks
  // a copy of the last release for the session before each call, and for the user's accounts every 30 s.
  jmapChecks: 10,
  // A [witness log](docs/operations/witness-log.md) whose key changes with the cluster's. Below: while a log is in use,
  // `Update-ClusterCredentials` stops before it replaces the shared keys.
  witnessLogKeys: 10,
  // Delivery records that share the body of an earlier one, in mail to a large
  // [group](docs/reference/recipients.md#groups). Below: a message is stored once for every
  // 250 members.
  sharedBodies: 10,
  // The [replacement of a node](docs/operations/nodes.md#replace-a-node), and a witness log that outlasts an eviction.
  // Below: `-Replace` is refused, and evicting the last copy that can use a witness log ends that log.
  nodeReplacement: 10,
  // The [users' pages on port 443](docs/guide/self-service.md#ports). Below: `-UsePort443:true` is refused.
  usersOnPort443: 10,
  // The request that delivers an [alert](docs/operations/monitoring.md#the-postmaster) into a mailbox. Below: alerts
  // for a mailbox wait while a copy of the last release is active.
  inboxAlerts: 10,
  // The folder from which mail was moved to Trash, and the request that searches
  // [deleted items](docs/guide/lost-mail.md#recover-deleted-messages). Below: such mail is restored to the inbox, and a
  // copy of the last release refuses the search.
  trashOrigins: 10,
  // The records of the [monthly report](docs/operations/monthly-report.md), and their exchange between hosts. Below:
  // no report is sent, and `Get-MonthlyReport` is refused.
  monthlyReport: 10,
  // Copies of the [tracking log](docs/operations/message-tracking.md#copies) and of the last logins on other hosts.
  // Below: each host has only its own, and a search says so when a host is missing.
  trackingCopies: 10,
  // The [lessons for the spam filter](docs/guide/spam-and-viruses.md#train-the-filter), and the hubs' requests for
  // them. Below: what users file while an updated copy is active does not train the filter.
  spamLessons: 10,
  // The request by which a hub uses [another hub's filter](docs/guide/spam-and-viruses.md#when-the-filter-fails).
  // Below: a hub of the last release neither scans for others nor asks them.
  filterRelay: 10,
  // The requests by which users see and release [their quarantined spam](docs/guide/spam-quarantine.md#what-users-see).
  // Below: their page says that the upgrade is not finished.
  ownQuarantine: 10,
  // [Push subscriptions](docs/guide/notifications.md), and the key that signs their messages. Below: JMAP refuses them,
  // and the webmail notifies only while it is open.
  pushSubscriptions: 10,
  // Sessions of users who [stay logged in](docs/guide/sign-in.md#sessions). Below: the login does not offer it.
  lastingSessions: 10,
  // The restore of one folder from a backup. Below: `Restore-Mailbox -Folder` is refused.
  folderRestore: 10,
  // Phones, titles and photos in the [global address list](docs/guide/staff-directory.md). Below: `Set-User` and
  // `Set-UserPhoto` are refused, and the fields of a CSV file or of LDAP are not stored.
  profiles: 10,
  // [Suspended access](docs/reference/logins.md#suspended-access), and mail that is held after a revocation. Below: a
  // copy of the last release keeps these marks, but ignores them while it is active.
  suspendedAccess: 10,
  // [Read marks for each user](docs/guide/shared-mailboxes.md#read-marks-for-each-user). Below:
  // `-PerUserReadStateEnabled` is refused.
  readMarks: 10,
  // [Folders that are shared](docs/guide/shared-mailboxes.md#share-a-folder) with groups and across storage groups, and
  // read-only access. Below: the commands refuse mail folders, `Default` and `ReadPermission`, users who share a folder
  // stay in one storage group, and a copy of the last release honours only the rights of its own users.
  sharedFolders: 10,
  // Attachments, `OR` and lists in the criteria of [`Search-Mailbox`](docs/reference/mailbox-search.md#criteria).
  // Below: `OR`, `-Recipients` and `-Mailboxes` are refused, and `-Text` reports that it has left out the attachments.
  attachmentSearch: 10,
  // The settings, devices and sync states of [ActiveSync](docs/guide/phones.md). Below: `-ActiveSyncEnabled` and the
  // lists of device ids cannot be changed, and no mailbox has a device.
  activeSync: 10,
  // [Blocks of flags](docs/internals/design/messages.md), for a change to many messages. Below: each message's row is
  // rewritten, which takes longer.
  flagBlocks: 10,
  // The request that counts and stores an outgoing message in one commit, and leases that carry a short message. Below:
  // hubs use a separate request for each.
  outgoingShortcuts: 10,
};
