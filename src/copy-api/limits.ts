/** Every bound of the directory and of the channels to the copies, with its unit. */
import { HOUR_MS, KIB, MIB, MINUTE_MS } from '../base/units.ts';
export const directoryLimits = {
  /** In one question about those that have sessions: a few milliseconds of the copy. */
  maxAccountsAtOnce: 250,
  /** Messages of locked accounts that one question of a hub passes over. */
  maxLockedPassedOver: 500,
  /** How long a copy trusts a hub's report that an account in another storage group is locked. */
  reportedHoldMs: 30_000,
  /** How often a submission follows groups and forwardings into further storage groups to count its recipients. */
  maxTargetRounds: 8,
  connectTimeoutMs: 1_000,
  /** A lost channel is tried again after this, doubled with every failure up to the next bound. */
  reconnectMinMs: 50,
  reconnectMaxMs: 500,
  /** A channel that nobody uses is asked for a sign of life this often; a dead one is given up after the timeout. */
  pingIntervalMs: 1_000,
  pingTimeoutMs: 2_000,
  /** So much is on the way without any allowance; */
  lineBytesAtOnce: MIB,
  /** for the rest there is time as on a line of 8 Mbit/s. */
  slowestLineBytesPerMs: 1_000,
  /** For the pieces of a large message that a copy pulls. */
  pieceTimeoutMs: 10_000,
  piecesAhead: 8,
  /** Addresses of one `resolve`. */
  maxAddressesPerRequest: 100,
  guidsAtOnce: 500,
  /** Levels of nested groups through which a right or an accepted sender is found. */
  maxMembershipRounds: 50,
  /** Entries in each of a group's two lists of accepted senders. */
  maxAcceptedSenders: 100,
  /** Messages of the spam quarantine that one request reads. */
  quarantinedAPage: 100,
  /** A page of references ends with the owner that reaches this many. */
  referencesAPage: 5_000,
  /** How often a hub asks again for a mailbox that is being moved, and for how long after it accepted the mail. */
  movingPauseMs: 250,
  movingWaitMs: MINUTE_MS,
  /** Unknown addresses that may be asked about at the same time; a dictionary attack waits for nobody. */
  maxOpenLookups: 64,
  /** The same for the owners of aliases in the user directory. One meeting or rule may name many. */
  maxOpenAliasLookups: 2_000,
  /** How long a recipient that is not in the remembered list waits for an active copy. */
  lookupWaitMs: 1_000,
  /** Whether there are storage groups that a front end does not know: its host has so long to say it, */
  catchUpTimeoutMs: 3_000,
  /** and is left alone for so long afterwards. */
  catchUpPauseMs: 50,
  /** A sender waits no longer than this for the word whether a mailbox has room; */
  roomTimeoutMs: 250,
  /** and a copy that did not say it in time is not asked again for so long. */
  roomPauseMs: 5_000,
  /** Mail for postmaster waits for a takeover, until the mailbox is there for the first time. */
  postmasterWaitMs: 10_000,
  /** A submission for another domain waits this long for a failover. */
  outboundRouteWaitMs: 10_000,
  /** How often the address list is polled from a copy that does not push its changes. */
  refreshIntervalMs: 5_000,
  /** For so long, mail for a mailbox that is moving and on no list goes to the storage group that it has left. */
  departedMs: 30_000,
  /** As many as a group may have. */
  maxMembersPerRequest: 10_000,
  /** Members of a directory's group whose mailboxes are looked for, or made, at the same time. */
  usersAtOnce: 100,
  /** More than the store lets a mailbox have. */
  maxAddressesOfMailbox: 1_000,
  /** Per storage group. */
  maxMailboxes: 1_000_000,
  /** Mailboxes in one answer to a command that lists them. */
  mailboxesAPage: 1_000,
  /**
   * In one turn of a copy, of some milliseconds: mailboxes with all that is set for them, and with their names alone.
   */
  describedATurn: 64,
  /** Senders of queued messages that are compared in one turn. */
  comparedATurn: 2_000,
  changeBySenderTimeoutMs: 300_000,
  namesATurn: 256,
  /** The same with their sizes alone. */
  sizesATurn: 2_000,
  /** Mailboxes whose scripts a copy parses in one turn, and mailboxes that one page of forwardings covers. */
  scriptOwnersATurn: 8,
  scriptOwnersAPage: 2_000,
  /** Redirects that are listed for one mailbox, folders that are named for one right, and entries in one response. */
  listedRedirects: 100,
  listedFolders: 10,
  accessEntriesAPage: 10_000,
  /** Storage groups that were chosen for new addresses: in one question, kept at most, and for how long. */
  claimsAtOnce: 100,
  maxPlaceClaims: 50_000,
  placeClaimMs: 10 * MINUTE_MS,
  /** A front end waits so long for its host's choice. */
  placeTimeoutMs: 10_000,
  /** The same of groups, each of which may have as many members. */
  groupsATurn: 4,
  /** Per request: as many as a cluster accepts. */
  maxDomains: 500,
  /** Changes that wait at one copy for their domain's mailboxes to be counted. */
  maxWaitingForRoom: 1_000,
  maxCacheBytes: 256 * MIB,
  maxDisplayNameCharacters: 1_000,
  /** Deleted items that are listed or brought back at once. */
  maxItemsPerRequest: 10_000,
  maxStorageGroupCharacters: 128,
  maxFolderNameCharacters: 1_000,
  /** Messages of a mailbox that are told at once, and that are taken in at once. */
  maxContentsPerRequest: 5_000,
  maxImportedMessages: 200,
  maxSubscriptionsPerRequest: 1_000,
  /** Each is a commit or two. */
  maxImportedFolders: 50,
  maxCredentialCharacters: 1_000,
  /** Users with Send As on one mailbox, besides its owner. */
  maxSendersOfMailbox: 1_000,
  /** Limits of send connectors. */
  maxConnectorNameCharacters: 256,
  maxAddressSpaces: 1_000,
  maxSmartHosts: 20,
  /** A DKIM key: RSA with 4096 bits, and its framing. */
  maxKeyCharacters: 8_000,
  /** What a directory of people has said is good for so long without asking, and for so long while it is away. */
  userFreshMs: MINUTE_MS,
  userCacheMs: 12 * HOUR_MS,
  /** Whether the address of a mailbox has changed hands is asked again after so long. */
  ownerFreshMs: 2_000,
  /** People whom a host remembers, those of groups counted in each. */
  maxCachedUsers: 50_000,
  /** Addresses of one person there that count. */
  maxAddressesPerUser: 50,
  /** How the directory is reached is asked of the active copy this often. */
  userDirectorySettingsMs: 5_000,
  /** The user directory's servers, and the length of one of its settings. */
  maxDirectoryServers: 5,
  maxDirectoryWordCharacters: 4_000,
  /** Certificates of its authority, as PEM. */
  maxAuthorityCharacters: 64 * KIB,
  /** Messages that one hub sends at the same time. */
  maxHeldMessages: 1_000,
  /** A message goes to the hub in pieces: neither side holds large ones as a whole and as a frame too. */
  outgoingPieceBytes: MIB,
  /** How much of a message's header a report includes. */
  maxReportedHeaderBytes: 64 * KIB,
  /** Messages of the outbox that one question of a hub reads after a takeover. */
  maxOutgoingRead: 500,
  /** A domain to which more messages are due has a backlog (backlog-throttle.ts). */
  backlogMessages: 100,
  /** So many of all backlogs one question of a hub gets, for so long after other mail has left. */
  backlogAtOnce: 2,
  backlogYieldsMs: 1_000,
  /** Meanwhile so many more leave than come, and so many that did not leave are made up for. */
  backlogPerSecond: 30,
  backlogCredit: 50,
  /** Reports to senders that one question of a hub makes, and how long a sender without room is left alone. */
  maxReportsAtOnce: 10,
  reportRetryMs: 15 * MINUTE_MS,
};

/** For verified passwords (directory/login/known-logins.ts), at a front end and at the active copy. */
export const knownLoginLimits = {
  /** After the last login, or the last notice of one. */
  lifeMs: 12 * HOUR_MS,
  /** How often a password that stays in use is announced again, so that other front ends keep it too. */
  announceEveryMs: HOUR_MS,
  maxEntries: 10_000,
};

/** How often a channel to a copy is asked for a sign of life, and tried again when it is lost. */
export type ChannelPace = Pick<typeof directoryLimits, 'reconnectMaxMs' | 'pingIntervalMs' | 'pingTimeoutMs'>;

/** The bounds of Search-Mailbox in a copy. A page ends with the first of the `page` limits that it reaches. */
export const searchLimits = {
  pageMailboxes: 250,
  pageMatches: 250,
  pageMs: 500,
  rowsPerRead: 128,
  /** The maximum length of a subject or sender in a result. */
  shownCharacters: 200,
  /** Up to this size, a message is read on the serving thread, and a folder without the content index. */
  smallBytes: 64 * KIB,
  pieceBytes: 256 * KIB,
  timeoutMs: 30_000,
} as const;
