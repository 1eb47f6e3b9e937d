/**
 * The limits of the access role. Before login they are small, because the client is unauthenticated. After login they
 * are what mail clients need.
 */
import { KIB, MIB, MINUTE_MS } from '../base/units.ts';
import { sieveLimits } from '../mail/sieve/limits.ts';

/** The most that the command reader buffers for one command. */
export interface CommandLimits {
  /** Text of one command without its literals, over all of its lines. */
  readonly textBytes: number;
  /** One literal, other than the message of an APPEND. */
  readonly literalBytes: number;
  /** All literals of one command, other than the messages of an APPEND. */
  readonly literalSumBytes: number;
  /** All messages of one APPEND; 0 where APPEND is not allowed. */
  readonly messageSumBytes: number;
  /** A refused literal that arrives anyway is discarded up to this size. A larger one closes the connection. */
  readonly swallowBytes: number;
  readonly tokens: number;
  readonly listDepth: number;
  readonly tagBytes: number;
}

/** Announced as APPENDLIMIT (RFC 7889). */
export const appendLimitBytes = 50 * MIB;

/** Fits the longest valid ID (RFC 2971 3.3): 30 names of 30 bytes and 30 values of 1,024, all escaped. */
export const commandLimitsBeforeLogin: CommandLimits = {
  textBytes: 64 * KIB,
  literalBytes: 4 * KIB,
  literalSumBytes: 32 * KIB,
  messageSumBytes: 0,
  swallowBytes: 64 * KIB,
  tokens: 256,
  listDepth: 4,
  tagBytes: 256,
};

export const commandLimitsAfterLogin: CommandLimits = {
  textBytes: 64 * KIB,
  literalBytes: 64 * KIB,
  literalSumBytes: 256 * KIB,
  messageSumBytes: appendLimitBytes,
  swallowBytes: 2 * appendLimitBytes,
  tokens: 16_384,
  listDepth: 32,
  tagBytes: 256,
};

export interface GreetingLimits {
  readonly command: CommandLimits;
  /** Wrong passwords on one connection. */
  readonly refusedLogins: number;
  /** Commands answered with BAD on one connection. */
  readonly badCommands: number;
  /** One line of a SASL exchange. */
  readonly saslLineBytes: number;
  /** Input that arrives during a password check. */
  readonly pendingInputBytes: number;
}

export const greetingLimits: GreetingLimits = {
  command: commandLimitsBeforeLogin,
  refusedLogins: 3,
  badCommands: 5,
  saslLineBytes: 4 * KIB,
  pendingInputBytes: 64 * KIB,
};

export interface SessionLimits {
  readonly command: CommandLimits;
  readonly badCommands: number;
  /** Input that is fed without waiting while a command runs. More closes the connection. */
  readonly pendingInputBytes: number;
  /** Output is flushed at this size. */
  readonly outputBytes: number;
  /** A message is sent in pieces of this size. */
  readonly bodyPieceBytes: number;
  /** The line that ends an IDLE. */
  readonly idleLineBytes: number;
  /** The rows that SELECT scans for the first unseen message. The RFC allows it to report none. */
  readonly firstUnseenRows: number;
  /** The autologout timer. RFC 3501 5.4 requires at least 30 minutes. */
  readonly inactivityMs: number;
  /**
   * The interval of keep-alive responses during IDLE or a long command: routers and mobile networks drop silent
   * connections, some after three minutes.
   */
  readonly signOfLifeMs: number;
  /** After this much silence, a session reports its resume state if no response has carried it. */
  readonly restMs: number;
  /** The keywords that SELECT lists. */
  readonly toldKeywords: number;
  /** Items of one FETCH: webmail asks for the header of each part. */
  readonly fetchItems: number;
  /** Patterns of one LIST. */
  readonly listPatterns: number;
  /** Entries that one GETMETADATA or SETMETADATA names. */
  readonly metadataEntries: number;
  /** The size limits of a metadata entry's name and value. */
  readonly metadataNameBytes: number;
  readonly metadataValueBytes: number;
  /** Messages of one MULTIAPPEND. */
  readonly appendMessages: number;
}

export const sessionLimits: SessionLimits = {
  command: commandLimitsAfterLogin,
  badCommands: 20,
  pendingInputBytes: MIB,
  outputBytes: 128 * KIB,
  bodyPieceBytes: 256 * KIB,
  idleLineBytes: KIB,
  firstUnseenRows: 5_000,
  inactivityMs: 31 * MINUTE_MS,
  signOfLifeMs: 2 * MINUTE_MS,
  restMs: 100,
  toldKeywords: 1_000,
  fetchItems: 4_000,
  listPatterns: 32,
  metadataEntries: 100,
  metadataNameBytes: 255,
  metadataValueBytes: 32 * KIB,
  appendMessages: 1_000,
};

export const searchLimits = {
  /** The length of `$` as text in the resume state. With a longer one, the session cannot be resumed. */
  reportedResultBytes: 4 * KIB,
};

export const connectionLimits = {
  /** Counted from the first byte, so that a slow client cannot hold a connection for ever. */
  loginTimeoutMs: 60_000,
  /** For a client that reads nothing of a response, which holds memory here and in the copy. */
  unreadTimeoutMs: 10 * MINUTE_MS,
  /** Without traffic in either direction. The session logs an idle client out sooner, with BYE (RFC 3501 5.4). */
  idleTimeoutMs: 35 * MINUTE_MS,
  /**
   * TCP probes detect a client that vanished, such as a phone out of range. They finish before the session's next
   * keep-alive response: with data in flight the kernel does not probe, and retransmits for a quarter of an hour.
   */
  keepAlive: { enable: true, initialDelay: 90_000, interval: 5_000, count: 5 },
  /** How long the server waits for the client to close its side. */
  closeTimeoutMs: 5_000,
  /** The session is paused while more than this waits for the client. */
  highWaterBytes: MIB,
  /** The read scheduler charges a login like relaying this many bytes. */
  loginBytes: 16 * KIB,
};

/** Beyond these limits, the client gets NOTIFICATIONOVERFLOW. */
export const notifyLimits = {
  /** The arguments are part of the resume state, which accompanies every response. */
  commandBytes: 8 * KIB,
  /** Event groups for folders other than the selected one. */
  groups: 256,
  /** The account's folder names. All are kept in memory, and compared when one changes. */
  folders: 2_000,
};

export const compressionLimits = {
  /** zlib's fastest level, because one thread serves all clients. */
  effort: 1,
  /** Compressed at once, in about a millisecond. */
  pieceBytes: 64 * KIB,
  /** Compressing a byte costs this many times as much as relaying it. */
  workFactor: 4,
  /** The latest output that is kept as the dictionary for the next piece. */
  dictionaryBytes: 2 * KIB,
  inflatedChunkBytes: 16 * KIB,
};

export const relayLimits = {
  connectTimeoutMs: 2_000,
  /** How long a resumable client is kept while no copy serves, and the pause between attempts. */
  resumeTimeoutMs: 30_000,
  resumePauseMs: 200,
  /** Reading from a client stops while more than this waits for its session. It applies to each connection. */
  unsentBytes: 64 * KIB,
  /** Larger chunks count as bulk input, which goes through the read scheduler. */
  shortChunkBytes: 16 * KIB,
};

/** For folders in other storage groups (imap/remote/). */
export const remoteLimits = {
  /** How long the front end repeats a request. It is longer than a failover. */
  retryMs: 20_000,
  firstRetryPauseMs: 10,
  /** For one attempt, which may store the largest message. */
  requestMs: 2 * MINUTE_MS,
  /** How long a session waits for the front end. */
  sessionWaitMs: 3 * MINUTE_MS,
  /** LIST leaves out a storage group that takes longer. */
  listMs: 3_000,
  /** For this long after its own storage group has returned, a session waits for the others. */
  failoverMs: 5_000,
  /** The front end and the session each keep the user's groups for this long. */
  groupsMs: 1_000,
  /** COPY and MOVE store this much in one step, or a single larger message. */
  batchBytes: 16 * MIB,
  pieceBytes: 256 * KIB,
};

/** For POP3 and ManageSieve sessions. */
export const dialogueLimits = {
  /** Consecutive invalid commands. */
  badCommands: 20,
  /** A long response is flushed at this size. */
  outputBytes: 128 * KIB,
};

export const pop3Limits = {
  /** RFC 2449 4 asks for 255. A SASL response can be longer. */
  lineBytes: 4 * KIB,
  /** A message is read in pieces of this size. */
  bodyPieceBytes: 256 * KIB,
  /** RFC 1939 3 requires at least 10 minutes. */
  inactivityMs: 11 * MINUTE_MS,
  /** Ranges of deletion marks in the resume state. With more, a failover closes the session. */
  toldRuns: 256,
};

/** The most that the ManageSieve reader buffers for one command. */
export interface SieveCommandLimits {
  /** Without its literals, over all of its lines. */
  readonly textBytes: number;
  readonly literalSumBytes: number;
  /** Excess literals are discarded up to this size. A larger one closes the connection. */
  readonly swallowBytes: number;
  readonly arguments: number;
}

export const manageSieveLimits = {
  beforeLogin: { textBytes: 8 * KIB, literalSumBytes: 8 * KIB, swallowBytes: 64 * KIB, arguments: 2 },
  /** Fits the largest script and its name. */
  afterLogin: {
    textBytes: 64 * KIB,
    literalSumBytes: sieveLimits.scriptBytes + 4 * KIB,
    swallowBytes: 64 * MIB,
    arguments: 2,
  },
  /** RFC 5804 1.2 requires at least 30 minutes. */
  inactivityMs: 31 * MINUTE_MS,
  /** The longest content of a quoted string (RFC 5804 4). */
  quotedBytes: KIB,
} as const;
