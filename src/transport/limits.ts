/** Every bound of the hub, with its unit. */
import { GIB, HOUR_MS, KIB, MIB, MINUTE_MS } from '../base/units.ts';
import { defaultTransportSettings, LARGEST_MESSAGE_BYTES } from '../settings/transport-settings.ts';

export const receptionLimits = {
  /** Announced by SIZE (RFC 1870). */
  maxMessageBytes: LARGEST_MESSAGE_BYTES,
  /**
   * A client may send this much beyond the size limit to reach its end of data. After that the connection is closed.
   */
  maxExcessBytes: 50 * MIB,
  /** RFC 5321 4.5.3.1.8 asks for at least 100. */
  maxRecipients: 100,
  /** A message with more Received fields counts as looping (RFC 5321 6.3). */
  maxReceivedFields: 100,
  maxCommandBytes: 4 * KIB,
  /** The 5xx replies on one SMTP or submission connection. LMTP comes from our own servers, and may fail often. */
  maxErrors: 20,
  maxFailedLogins: 3,
  /** RFC 5321 4.5.3.2.7 asks for at least 5 minutes. */
  idleTimeoutMs: 5 * MINUTE_MS,
  /**
   * The minimum rate of a message: this many bytes in each window, or the connection is closed. The idle timeout alone
   * misses a client that trickles bytes. The slowest modem is faster, and a slow message's memory has its own bounds.
   */
  minWindowBytes: KIB,
  paceWindowMs: 5 * MINUTE_MS,
  /** Bytes of messages that are being received, over all connections. */
  maxReceivingBytes: 2 * GIB,
  /** The part of those bytes that may be in memory. The rest, and all long messages, are spooled to files. */
  maxInMemoryBytes: 16 * MIB,
  /** For spooled messages that are being delivered. The largest message fits. */
  maxDeliveringBytes: 64 * MIB,
  /** When the receiving budget is used up, transfers that have lasted longer than this are evicted. */
  evictAfterMs: 15 * MINUTE_MS,
  /** Transfers that have been silent for this long are evicted first. */
  silenceMs: 90_000,
};
export type ReceptionLimits = typeof receptionLimits;

export const deliveryClientLimits = {
  /** Deliveries under way to one storage group; more wait for their turn. */
  maxConcurrent: 256,
  /**
   * The same limit in bytes. A copy has little memory, and holds a message several times over until it is committed.
   */
  maxConcurrentBytes: 8 * MIB,
  /**
   * From this size on a message is large. Large ones have the two limits above separately, and each gets its own
   * connection. A smaller one delays the next message by a few milliseconds, which is what a connection costs.
   */
  largeMessageBytes: 4 * MIB,
  /** The timeout of one attempt at one copy. Until then, a commit that waits for a slow copy is no error. */
  attemptTimeoutMs: 10_000,
  /** The pause between two attempts at a copy that reports itself as active, but refuses with 'NotActive'. */
  retryDelayMs: 25,
  /** How long a message waits for an active copy before the queue takes it. */
  waitForActiveMs: 1_000,
};
export type DeliveryClientLimits = typeof deliveryClientLimits;

export const queueLimits = {
  /** After the disk has synced nothing for this long while a caller waits, clients get 451 4.3.0. */
  hangMs: 5_000,
  /** Unconfirmed messages of one storage group. Beyond that, clients get 452 4.3.1. */
  maxQueuedBytes: GIB,
  maxQueuedMessages: 200_000,
  /** Acknowledged mail that one mailbox has refused. Beyond that, RCPT reports it as full. */
  maxOwedBytes: 50 * MIB,
  ...defaultTransportSettings,
  /**
   * The log may have this many files more than its messages need. Beyond that, an old message is moved to the log's
   * end.
   */
  maxIdleFiles: 16,
  /** A longer message is written to the log in pieces, so other mail waits for at most one piece. */
  maxRecordBytes: MIB,
  pieceBytes: 256 * KIB,
  /** A longer message is also read back in pieces, and sent to a copy or another hub that way. */
  maxBufferedReadBytes: deliveryClientLimits.largeMessageBytes,
};
export type QueueLimits = typeof queueLimits;

/** Limits for shadows: queued messages that a second hub stores too. */
export const shadowLimits = {
  connectTimeoutMs: 1_000,
  /** The pause before reconnecting to a lost hub. It doubles, up to the maximum. */
  reconnectMinMs: 100,
  reconnectMaxMs: 5_000,
  /** A hub that has not synced a message within this time, plus the transfer time, counts as gone. */
  holdTimeoutMs: 3_000,
  /** Messages on their way to one hub, and their bytes. */
  maxConcurrent: 256,
  maxConcurrentBytes: 8 * MIB,
  /**
   * One disk is enough when neither a copy nor another hub has accepted anything for this long. Until then replies
   * wait.
   */
  maxReplyWaitMs: 30_000,
  /** The pause between attempts to reach another hub during that wait. */
  retryMs: 500,
  /** In async mode: how long a reply waits for a second hub, and how often it retries one that was just reachable. */
  maxDumpsterWaitMs: 1_000,
  dumpsterRetryMs: 50,
  /** Messages that were on one disk only, and are being copied to a second hub at the same time. */
  maxSpreading: 16,
  /** A delivering hub sends heartbeats. After `takeoverAfterMs` without one, the shadows' holder delivers. */
  heartbeatMs: 1_000,
  takeoverAfterMs: 5_000,
  /** The ids in one request: as many as the queues of two hubs may hold. */
  maxIds: 400_000,
};

export const redeliveryLimits = {
  /** Queued messages under way to the active copy at one time. */
  maxConcurrent: 16,
  /** The same limit in bytes, as for new messages. */
  maxConcurrentBytes: deliveryClientLimits.maxConcurrentBytes,
  /** The pause between two rounds, if a round did not finish. */
  retryDelayMs: 250,
  /** The retry pause for an acknowledged message that a mailbox has refused. It doubles, up to the maximum. */
  parkedRetryMs: MINUTE_MS,
  maxParkedRetryMs: 15 * MINUTE_MS,
  /** Attempts for a refusing mailbox keep one id for this long, which is far less than a storage group remembers it. */
  idLifeMs: 12 * HOUR_MS,
  /** How often the queue checks for parked messages that are due. */
  parkedLookMs: 5_000,
  /** The full mailboxes that each check asks for free space. The others wait for their next attempt. */
  maxQuotaChecks: 100,
};

/** Limits for outgoing mail, per storage group. */
export const outgoingSenderLimits = {
  /** The active copy is asked for work this often, and whenever there may be some. */
  askEveryMs: 1_000,
  /** The pause between two attempts to report a message's results to a copy. */
  notifyPauseMs: 250,
  /** Messages under way at the same time, and those of them that go to one domain. */
  maxHeld: 50,
  /** A message that takes longer no longer counts towards `maxHeld`. `maxHeldWithSlow` is the limit including those. */
  slowAfterMs: 2_000,
  maxHeldWithSlow: 250,
  maxPerDomain: 5,
  /** The messages under way to domains that were unreachable last time, and how many such domains are remembered. */
  maxSlow: 20,
  maxSlowDomains: 500,
  /** The total size of the messages under way. The largest message fits. */
  maxHeldBytes: 64 * MIB,
  /** A longer message is kept in a file while it is sent. `firstBytes` stay in memory, enough for any signed header. */
  maxBufferedBytes: 2 * MIB,
  firstBytes: 256 * KIB,
  /** How often a message may be relayed to the other server of a shared domain, if its mark names no recipient. */
  maxRelayRounds: 2,
  /** How long a shutdown waits for replies: without them a message would be sent again. */
  closeMs: 3_000,
  /** The stored length of another server's reply. */
  maxReplyCharacters: 500,
};

/** How often the results of one attempt are stored. */
export const resultBatchLimits = {
  /** An attempt with up to this many recipients stores every result at once. */
  maxUnbatchedRecipients: 1_000,
  /** A larger attempt stores its results in this many batches, and also when a result has waited this long. */
  batches: 20,
  waitMsPerRecipient: 3,
};

export const smtpSenderLimits = {
  /** The addresses that one attempt tries, since a domain may list thousands. All smarthosts of a connector fit. */
  maxTargets: 20,
  /** The addresses of one server that are tried before the next server, and that may respond in one attempt. */
  turnsPerServer: 2,
  /** Per transaction. Amazon SES permanently rejects a message with more, and only after its data. */
  maxRecipients: 50,
  /** A message waits this long for one of the connections that a smarthost allows. */
  slotWaitMs: 10 * MINUTE_MS,
  /** The certificates of a server's chain that are checked for DANE. */
  maxCertificates: 10,
  /** For the reply to QUIT. */
  quitMs: 2_000,
  connectMs: 30_000,
  /** The total time until a connection is ready for a message, even if the server keeps trickling data. */
  openingMs: 10 * MINUTE_MS,
  /** After this many failures in a row to reach a server, further messages are deferred at once for `believedMs`. */
  failuresUntilBelieved: 3,
  believedMs: 15_000,
  maxUnreached: 1_000,
  /** RFC 5321 4.5.3.2.6: a server may take 10 minutes to answer for a message. */
  silenceMs: 10 * MINUTE_MS,
  /** The total time for a transaction, even if the server keeps trickling data. */
  transactionMs: HOUR_MS,
  /** How long an idle connection waits for the next message. */
  idleMs: 2_000,
  maxResponseBytes: 64 * KIB,
  /** Kept small because nodemailer inspects each byte, which takes 50 ns until V8 has compiled that code. */
  pieceBytes: 64 * KIB,
};

/** Limits for remembering messages that got no reply, so that their retries are recognised. */
export const unansweredLimits = {
  /** The recipients of all remembered messages. */
  maxEntries: 10_000,
  /** Well below the 24 hours in which a storage group takes a known id for the same delivery. */
  maxAgeMs: 12 * HOUR_MS,
};

/** The search for rspamd's threshold: its range in tenths of a point, its duration, and how long its result is used. */
export const thresholdLimits = { maxTenths: 1_024, searchMs: 5_000, keptMs: MINUTE_MS };

export const spamFilterLimits = {
  /** Above the 8 seconds after which rspamd answers with what it has. */
  timeoutMs: 10_000,
  maxResponseBytes: MIB,
  /** The size of the recipient list in a request. rspamd accepts 80 KiB of header. */
  recipientBytes: 32 * KIB,
  loggedRecipients: 20,
  /** How much of rspamd's text is passed on. */
  reasonCharacters: 200,
  probeIntervalMs: 5_000,
  /** A scan counts as slow from this time on, as rspamd reports it. A probe takes milliseconds. */
  slowMs: 5_000,
  /** A failure for one message fails the health check for this long, which is enough for an alert. */
  missedMs: 5 * MINUTE_MS,
  /** How many other hubs are asked for one message. A probe asks all. */
  otherHubs: 2,
};

export const trainingLimits = {
  /** How often a hub asks for new lessons, and retries a failed one. */
  intervalMs: 5_000,
  /** How often a controller that works is checked. Each request adds lines to rspamd's log. */
  checkIntervalMs: MINUTE_MS,
  timeoutMs: 30_000,
  /** A lesson that has failed this often is skipped, if the filter learns others. */
  roundsBeforeSkip: 3,
  /** A hub that starts repeats at least the lessons of this time. By default, Redis saves a change within an hour. */
  repeatedMs: HOUR_MS,
};
