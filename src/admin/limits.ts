/** The bounds of administration, in one place. */
import { DAY_MS, GIB, HOUR_MS, KIB, MIB } from '../base/units.ts';
export const adminLimits = {
  /** A storage group that nobody has read for longer is not pending but failed; or for so many takeover times. */
  pendingMs: 15_000,
  pendingGraces: 4,
  /** Clocks of two hosts that are further apart are told of. */
  clockDifferenceMs: 5_000,
  /** A command waits so long until hosts do what it has written into the register. */
  obeyedWithinMs: 30_000,
  /** Of a command that moves many things, for one of them. A failover lies between two. */
  moveAttempts: 4,
  /** Before the second attempt to move a mailbox; twice as long before the third. */
  movePauseMs: 1_000,
  /** After so many, no further mailbox begins to move. */
  failedMovesInRow: 3,
  /** At a time. A host carries out no more than the most (transfer/mailbox-moves.ts). */
  mailboxMoves: { usual: 2, most: 4 },
  /** Certificates that end sooner are told of: who renews them by hand needs the time. */
  certificateNoticeMs: 30 * DAY_MS,
  /** For how long an archive can go back. */
  archiveKeep: { leastMs: DAY_MS, usualMs: 30 * DAY_MS, mostMs: 3_650 * DAY_MS },
  /** An archive that lacks an older change is behind. A failure is told of when it has lasted as long. */
  archiveBehindMs: 60_000,
  /** Further behind than this it counts as no backup. */
  archiveUselessMs: DAY_MS,
  /** From the start of an archive until its first base is under way, and until that is complete. */
  baseBeginsMs: HOUR_MS,
  firstBaseMs: DAY_MS,
  /** Between two drills of the archive. Whether one is due is checked once an hour. */
  drillInterval: { leastMs: HOUR_MS, usualMs: 7 * DAY_MS, mostMs: 365 * DAY_MS },
  /** A drill that is due may have to wait for a base. */
  drillGraceMs: 2 * DAY_MS,
  /** A weekly backup may be a day late. */
  backupOverdueMs: 8 * DAY_MS,
  /** Of service, in which a new storage group needs no backup. */
  backupGraceMs: DAY_MS,
  /** Exchange 2010 and later bound the suspend comment so; the move comment has the same bound here. */
  commentCharacters: 512,
  /** Storage groups that are asked at once: each question takes a turn at the register, whose line is bounded. */
  groupsAtOnce: 64,
  /** Of one clustered mailbox server. */
  movingAddresses: 8,
  /** All are looked through for every recipient. */
  acceptedDomains: 500,
  /** RFC 5321 4.5.3.1.3: a path is at most 256 octets, so an address is at most 254. */
  addressCharacters: 254,
  /** As many as a group may have. */
  membersAtOnce: 1_000,
  /** As many as a group may have. */
  groupMembers: 10_000,
  /** Given at once, and more than a mailbox may have. */
  addressesOfMailbox: 1_000,
  passwordCharacters: 1_024,
  /** Of one that stands in the register, where a text has 512 characters. */
  sealedPasswordBytes: 256,
  /** Those of Microsoft 365 have two or three thousand. */
  tokenCharacters: 8_192,
  /** Its hash lies where the votes lie, also on the share of a witness: it has to stand up to guessing there. */
  administratorPasswordCharacters: 12,
  nameCharacters: 256,
  /** Mailboxes that Get-Mailbox returns unless told otherwise. */
  defaultResultSize: 1_000,
  maxResultSize: 1_000_000,
  /** Of the tracking log or the audit log, in one search. */
  maxLogEntries: 10_000,
  /** Recipients, commands or administrators that one search names. */
  searchedNames: 100,
  /** Deleted items that are shown or brought back at once. */
  maxRecoverableItems: 10_000,
  /** Records of a quarantine that a host tells at most (replication/limits.ts). */
  listedChanges: 10_000,
  /** A slower seed would take weeks, and is rather a mistake in the unit. */
  leastBytesPerSecond: 65_536,
  /** Less room than this on a copy's disk wants an administrator's eye: hours of mail, not minutes. */
  lowRoomBytes: GIB,
  /** Over HTTP: what somebody sends who has not logged in yet. */
  requestBytes: 64 * KIB,
  /** Over HTTP: a command's parameters as JSON. A list of people may be among them. */
  commandBytes: 16 * MIB,
  /** Further ones are lines of progress only. */
  warningsInAnswer: 100,
  /** Targets, users or devices that one warning names. */
  namesInWarning: 25,
  /** How often a revocation checks whether the user's sessions have closed, and the time before each check. */
  sessionEnd: { checks: 10, pauseMs: 300 },
  /** Command-line words that are looked at. */
  maxArguments: 200,
  httpRequestTimeoutMs: 30_000,
  /** From the connection, or from the last answer, until the next request's headers are there. */
  httpSilenceMs: 10_000,
  /** Connections of those who have not shown the token (connection-bounds.ts). A program may open dozens at once. */
  httpStrangers: 200,
  httpStrangersPerAddress: 100,
  /** Between two signs of life to whoever waits for a long command. */
  signOfLifeMs: 10_000,
  /** Pages that watch the cluster live, at each port, and the time between two signs of life to each. */
  watchers: 50,
  watcherSignMs: 5_000,
  /** Of everybody; what the bounds of strangers leave is for administrators. */
  httpConnections: 1_000,
};
