/**
 * Every bound of the access role, with its unit. Before a login a stranger speaks, so what he may make us hold is
 * small; after it the bounds are what mail clients need, and still finite.
 */
import { KIB, MIB, MINUTE_MS } from '../base/units.ts';
import { sieveLimits } from '../mail/sieve/limits.ts';

/** What a reader of commands holds for one command at most. */
export interface CommandLimits {
  /** Text of one command without its literals, over all of its lines. */
  readonly textBytes: number;
  /** One literal, other than the message of an APPEND. */
  readonly literalBytes: number;
  /** All literals of one command, other than the messages of an APPEND. */
  readonly literalSumBytes: number;
  /** The messages of one APPEND together; 0 where APPEND cannot be said. */
  readonly messageSumBytes: number;
  /** A refused literal that comes anyway is dropped up to this size; behind a bigger one the connection closes. */
  readonly swallowBytes: number;
  readonly tokens: number;
  readonly listDepth: number;
  /** A tag comes back in every answer. */
  readonly tagBytes: number;
}

/** Announced as APPENDLIMIT (RFC 7889). */
export const appendLimitBytes = 50 * MIB;

/** Room for the longest ID that is lawful (RFC 2971 3.3): 30 names of 30 bytes and 30 values of 1,024, all escaped. */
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
  /** Input that came while a password is being checked. */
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
  /** Input that came while a command runs and its feeder did not wait; more closes the connection. */
  readonly pendingInputBytes: number;
  /** Answers are handed on when this much has gathered. */
  readonly outputBytes: number;
  /** A message leaves in pieces of this size. */
  readonly bodyPieceBytes: number;
  /** The line that ends an IDLE. */
  readonly idleLineBytes: number;
  /** Rows looked at for the first unseen message when a folder is opened; not finding it is lawful. */
  readonly firstUnseenRows: number;
  /** Without a word from the client; RFC 3501 5.4 wants 30 minutes at least. */
  readonly inactivityMs: number;
  /**
   * Silence after which a client that waits (in IDLE, or for a long command) hears that we are still here: routers and
   * phone networks forget a connection that says nothing, some after three minutes.
   */
  readonly signOfLifeMs: number;
  /** Without a word from either side a session counts as at rest: another copy could go on with it. */
  readonly restMs: number;
  /** Keywords of a folder that SELECT tells. */
  readonly toldKeywords: number;
  /** Items of one FETCH: webmail asks for the header of each part. */
  readonly fetchItems: number;
  /** Patterns of one LIST. */
  readonly listPatterns: number;
  /** Entries that one GETMETADATA or SETMETADATA names. */
  readonly metadataEntries: number;
  /** A name of metadata, and its value. */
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
  /** Of `$` as text, which goes to the front end with every answer. With a longer one a session is not at rest. */
  toldResultBytes: 4 * KIB,
};

/** Of a client's connection to a front end. */
export const connectionLimits = {
  /** From the first byte to the login; a slow speller does not hold a place for ever. */
  loginTimeoutMs: 60_000,
  /** With an answer under way of which the client takes nothing: what waits for it is memory here and in the copy. */
  unreadTimeoutMs: 10 * MINUTE_MS,
  /** Without a byte in either direction; the session itself ends idle clients sooner, with a word (RFC 3501 5.4). */
  idleTimeoutMs: 35 * MINUTE_MS,
  /**
   * A client that is gone without a word (a phone out of reach) is noticed by TCP's own probes. They
   * have ended before the session's next sign of life: while data is on its way the kernel does not
   * probe, and tries for a quarter of an hour.
   */
  keepAlive: { enable: true, initialDelay: 90_000, interval: 5_000, count: 5 },
  /** After our end of the connection, for the client's. */
  closeTimeoutMs: 5_000,
  /** Unread bytes for the client, above which the session is made to wait. */
  highWaterBytes: MIB,
  /** A login is as much work here as to pass on so many bytes, and shares the same turn. */
  loginBytes: 16 * KIB,
};

/** Of NOTIFY. Beyond them a client hears NOTIFICATIONOVERFLOW. */
export const notifyLimits = {
  /** Its arguments are part of the session's state at rest, which is told with every answer. */
  commandBytes: 8 * KIB,
  /** Of events, for folders other than the selected one. */
  groups: 256,
  /** Names that the account has. Each is remembered, and all are looked at when one changes. */
  folders: 2_000,
};

/** Of a connection that is compressed. */
export const compressionLimits = {
  /** zlib's quickest level: the thread serves everybody. */
  effort: 1,
  /** Compressed at once, in about a millisecond. */
  pieceBytes: 64 * KIB,
  /** To compress a byte is so many times the work of passing it on. */
  workFactor: 4,
  /** Of what was sent last, so much is kept for the next piece to refer to. */
  dictionaryBytes: 2 * KIB,
  /** Inflated at once. */
  inflatedChunkBytes: 16 * KIB,
};

/** Between a front end and a client's session. */
export const relayLimits = {
  connectTimeoutMs: 2_000,
  /** How long a client at rest is kept while no copy serves, and the pause between two attempts. */
  resumeTimeoutMs: 30_000,
  resumePauseMs: 200,
  /** Bytes of the client that wait for its session, above which it is not read. Each connection may have as many. */
  unsentBytes: 64 * KIB,
  /** Who sends more at once sends in bulk, and shares the turn with others who do. */
  shortChunkBytes: 16 * KIB,
};

/** Of what people teach the spam filter, for each copy's process. */
export const trainingLimits = {
  /** Messages. */
  waiting: 2_000,
  /** Whoever moves a whole archive leaves room for others. */
  waitingOfMailbox: 200,
  timeoutMs: 30_000,
  maxAnswerBytes: 64 * KIB,
  reasonCharacters: 200,
};

/** Of a session of POP3 or ManageSieve. */
export const dialogueLimits = {
  /** In a row. */
  badCommands: 20,
  /** A long answer is handed on when this much has gathered. */
  outputBytes: 128 * KIB,
};

export const pop3Limits = {
  /** RFC 2449 4 asks for 255. A response of SASL is longer. */
  lineBytes: 4 * KIB,
  /** A message is read in pieces of this size. */
  bodyPieceBytes: 256 * KIB,
  /** RFC 1939 3 wants 10 minutes at least. */
  inactivityMs: 11 * MINUTE_MS,
  /** Runs of messages that are marked as deleted. They go with every answer; with more a takeover ends the session. */
  toldRuns: 256,
};

/** What a reader of ManageSieve holds for one command at most. */
export interface SieveCommandLimits {
  /** Without its literals, over all of its lines. */
  readonly textBytes: number;
  readonly literalSumBytes: number;
  /** Literals beyond that are dropped up to this size; behind a bigger one the connection closes. */
  readonly swallowBytes: number;
  readonly arguments: number;
}

export const manageSieveLimits = {
  beforeLogin: { textBytes: 8 * KIB, literalSumBytes: 8 * KIB, swallowBytes: 64 * KIB, arguments: 2 },
  /** Room for the largest script and its name. */
  afterLogin: {
    textBytes: 64 * KIB,
    literalSumBytes: sieveLimits.scriptBytes + 4 * KIB,
    swallowBytes: 64 * MIB,
    arguments: 2,
  },
  /** RFC 5804 1.2 wants 30 minutes at least. */
  inactivityMs: 31 * MINUTE_MS,
  /** RFC 5804 4: between the quotes. */
  quotedBytes: KIB,
} as const;
