/**
 * Sends mail to other servers with nodemailer's SMTP client. Each attempt ends with a result for each recipient.
 * server-fallback.ts decides which server is tried for whom, server-extensions.ts what it may be sent, and
 * smtp-session.ts opens the connection.
 */

import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { Logger } from '../../base/logger.ts';
import { piecesOf } from '../../base/pieces.ts';
import { messageOf } from '../../base/problem.ts';
import type { SendWebRequest } from '../../base/wire/web-request.ts';
import { AccessTokens } from '../../mail/oauth/access-tokens.ts';
import { allowsServer } from '../../mail/transit/outgoing/mail-server-policy.ts';
import type { AttemptResult } from '../../mail/transit/outgoing/outgoing.ts';
import { connectionShare, type HubRank, serverOf } from '../../mail/transit/outgoing/send-connector.ts';
import { smtpSenderLimits } from '../limits.ts';
import { ConnectionPool } from './connection-pool.ts';
import { type AddressLookup, ofIpVersion, smartHostTargets } from './ip-version.ts';
import type { Exchangers, MailExchangers, MailServerPolicies, SendTarget } from './mail-exchangers.ts';
import type { OutgoingJob } from './outgoing-job.ts';
import { cutReply, deferAll, type OutgoingTransport } from './outgoing-sender.ts';
import { fitTo, hasEightBit, onTheWire, type ServerExtensions, sizeOnTheWire } from './server-extensions.ts';
import { isOverRecipientLimit, type ServerResult, tryServers } from './server-fallback.ts';
import { openSession, type SessionOptions, type SmtpError, type SmtpSession } from './smtp-session.ts';
import { UnreachableServers } from './unreachable-servers.ts';

export interface SmtpSenderOptions extends SessionOptions {
  readonly exchangers: MailExchangers;
  /** Without it, the domains' MTA-STS policies are not looked up. */
  readonly policies?: MailServerPolicies;
  /** For connectors with OAuth. */
  readonly requestToken?: SendWebRequest;
  /** For connectors with smarthosts and one IP version. */
  readonly lookUpAddresses?: AddressLookup;
  /** The hubs share the connections that a smarthost allows. Absent: this sender has them all. */
  readonly rank?: () => HubRank;
  /** Called once for each job that was delivered to at least one recipient. */
  readonly onSent?: () => void;
  readonly logger: Logger;
}

/** `session` is set if the connection is still open, and can carry another message. */
interface Exchange {
  readonly turn: ServerResult;
  readonly session?: SmtpSession | undefined;
}

/** nodemailer's code for an address that it refuses itself, because no server would accept it. */
const REFUSED_HERE = 'EENVELOPE';
const REFUSED_HERE_CODE = 550;
const NOT_MINE: ServerResult = { kind: 'not-mine' };

export class SmtpSender implements OutgoingTransport {
  readonly #options: SmtpSenderOptions;
  readonly #pool: ConnectionPool<SmtpSession>;
  readonly #tokens: AccessTokens | undefined;
  readonly #unreached: UnreachableServers;

  constructor(options: SmtpSenderOptions) {
    this.#options = options;
    this.#pool = new ConnectionPool(options.clock);
    this.#tokens = options.requestToken && new AccessTokens(options.requestToken, options.clock);
    this.#unreached = new UnreachableServers(options.clock);
  }

  async send(job: OutgoingJob): Promise<readonly AttemptResult[]> {
    const exchangers = await this.#exchangersOf(job);
    if (exchangers.kind !== 'found') {
      const { kind: outcome, reply } = exchangers;
      return job.recipients.map((address) => ({ address, outcome, reply: cutReply(reply) }));
    }
    const ask = async (target: SendTarget, recipients: readonly string[]): Promise<ServerResult> => {
      const turn = await this.#sendTo(target, { ...job, recipients });
      if (turn.kind === 'unreached') {
        const reason = `${target.host} (${target.address}:${target.port}): ${turn.reason}`;
        this.#options.logger.info({ domain: job.domain, reason }, 'outgoing: a server cannot be used');
      }
      return turn;
    };
    const results = await tryServers(exchangers.targets, { recipients: job.recipients, ask, onSettled: job.onSettled });
    if (results.some(({ outcome }) => outcome === 'delivered')) this.#options.onSent?.();
    return results;
  }

  tryAgain(): void {
    this.#unreached.forget();
  }

  close(): void {
    this.#pool.close();
  }

  async #exchangersOf({ connector: { smartHosts, ipVersion }, domain }: OutgoingJob): Promise<Exchangers> {
    if (smartHosts.length === 0) return ofIpVersion(await this.#serversOf(domain), ipVersion);
    return await smartHostTargets(smartHosts, ipVersion, this.#options.lookUpAddresses);
  }

  async #serversOf(domain: string): Promise<Exchangers> {
    const { exchangers, policies } = this.#options;
    const [found, policy] = await Promise.all([exchangers.find(domain), policies?.find(domain)]);
    if (found.kind !== 'found' || policy === undefined) return found;
    // DANE outranks MTA-STS (RFC 8461 2). A server with a fault stays, because it gives the reason for the delay.
    const allowed = found.targets.flatMap((target): SendTarget | [] => {
      if (target.dane !== undefined || target.fault !== undefined) return target;
      return allowsServer(policy, target.host) ? { ...target, mustProveName: true } : [];
    });
    if (allowed.length === 0)
      return { kind: 'deferred', reply: '4.7.5 DNS names servers that the domain does not allow (MTA-STS)' };
    return { kind: 'found', targets: allowed };
  }

  async #sendTo(target: SendTarget, job: OutgoingJob): Promise<ServerResult> {
    if (target.fault !== undefined) return { kind: 'unreached', reason: target.fault };
    const { connector, connectors = [connector] } = job;
    // The key includes the connector, so that a connection is not reused after its login or TLS settings have changed.
    const key = JSON.stringify([target, connector]);
    const isDirect = connector.smartHosts.length === 0;
    const limit = isDirect ? Number.POSITIVE_INFINITY : connectionShare(connectors, target, this.#options.rank?.());
    const slot = await this.#pool.acquire({ server: isDirect ? key : serverOf(target), key, limit });
    if (slot === undefined) return { kind: 'unreached', reason: 'all allowed connections to it are busy' };
    let exchange: Exchange | undefined;
    try {
      // The wait for the slot may have been long.
      const isWanted = job.isMine() && job.isStopping?.() !== true;
      exchange = isWanted ? await this.#exchange(slot.idle, target, key, job) : { turn: NOT_MINE, session: slot.idle };
      return exchange.turn;
    } finally {
      slot.release(exchange?.session);
    }
  }

  async #exchange(idle: SmtpSession | undefined, target: SendTarget, key: string, job: OutgoingJob): Promise<Exchange> {
    if (idle !== undefined && idle.usableUntilMs > this.#options.clock.monotonicMs()) {
      const exchange = await this.#offer(idle, job);
      if (!isSpent(exchange.turn)) return exchange;
    }
    await idle?.quit();
    const known = this.#unreached.reasonFor(key);
    if (known !== undefined) return { turn: { kind: 'unreached', reason: known } };
    const session = await openSession(target, job.connector, this.#options, this.#tokens).catch(messageOf);
    if (typeof session === 'string') {
      this.#unreached.failed(key, session);
      return { turn: { kind: 'unreached', reason: session } };
    }
    this.#unreached.reached(key);
    return await this.#offer(session, job);
  }

  async #offer(session: SmtpSession, job: OutgoingJob): Promise<Exchange> {
    const { fitted, unfit } = await fitTo(announcedBy(session.connection), job);
    if (fitted.recipients.length === 0) return { turn: { kind: 'answered', results: [], unfit }, session };
    const turn = await this.#transmit(session.connection, fitted);
    return {
      turn: turn.kind === 'answered' ? { ...turn, unfit } : turn,
      session: session.connection.destroyed ? undefined : session,
    };
  }

  /** After a failure the connection is closed. */
  async #transmit(connection: SMTPConnection, job: OutgoingJob): Promise<ServerResult> {
    const progress = { isFullySent: false };
    const cancel = this.#options.clock.after(smtpSenderLimits.transactionMs, () => connection.close());
    try {
      return { kind: 'answered', results: resultsOf(job.recipients, await transaction(connection, job, progress)) };
    } catch (error) {
      connection.close();
      if (!job.isMine() && !progress.isFullySent) return NOT_MINE;
      const failure = error as SmtpError;
      if ([failure, ...(failure.rejectedErrors ?? [])].some((each) => replyCodeOf(each) !== undefined))
        return { kind: 'answered', results: resultsOfFailure(job.recipients, failure) };
      if (!progress.isFullySent) return { kind: 'unreached', reason: messageOf(error) };
      return { kind: 'unanswered', results: deferAll(job.recipients, `4.4.2 No answer: ${messageOf(error)}`) };
    } finally {
      cancel();
    }
  }
}

/** The server may have closed the connection while it was idle, or take only so many messages or recipients on one. */
function isSpent(turn: ServerResult): boolean {
  if (turn.kind !== 'answered') return turn.kind === 'unreached';
  return (
    turn.results.length > 0 && turn.results.every(({ reply }) => reply.startsWith('421') || isOverRecipientLimit(reply))
  );
}

/** nodemailer has no public API for the announced extensions. It would send neither parameter without these fields. */
function announcedBy(connection: SMTPConnection): ServerExtensions {
  const notes = connection as unknown as { _supportedExtensions: readonly string[]; _maxAllowedSize: number };
  return {
    takesEightBit: notes._supportedExtensions.includes('8BITMIME'),
    takesUtf8Addresses: notes._supportedExtensions.includes('SMTPUTF8'),
    maxBytes: notes._maxAllowedSize || Number.POSITIVE_INFINITY,
  };
}

interface Accepted {
  readonly response?: string | undefined;
  readonly rejectedErrors?: SmtpError['rejectedErrors'];
}

function transaction(
  connection: SMTPConnection,
  job: OutgoingJob,
  progress: { isFullySent: boolean },
): Promise<Accepted> {
  const { sender, recipients } = job;
  const envelope = {
    from: onTheWire(sender),
    to: recipients.map(onTheWire),
    size: sizeOnTheWire(job),
    use8BitMime: hasEightBit(job),
  };
  return new Promise((resolve, reject) => {
    // Deferred by a microtask, because the reply that ended the connection comes in the same turn, and says more.
    const onEnd = (): void => queueMicrotask(() => reject(new Error('the connection was closed')));
    connection.once('end', onEnd);
    connection.send(envelope, Readable.from(pieces(job, progress)), (error, info) => {
      connection.off('end', onEnd);
      if (error) reject(withRejected(error as SmtpError, envelope));
      else resolve(info as Accepted);
    });
  });
}

/** If the message fails, the earlier replies for single recipients are only in nodemailer's fields on the envelope. */
function withRejected(error: SmtpError, envelope: object): SmtpError {
  if (error.command !== 'DATA' || !('rejectedErrors' in envelope)) return error;
  return Object.assign(error, { rejectedErrors: envelope.rejectedErrors });
}

/**
 * The last piece is sent only while this hub holds the lease. It yields between pieces, or a fast server would block
 * others.
 */
async function* pieces(
  { signatures, bytes, rest, isMine }: OutgoingJob,
  progress: { isFullySent: boolean },
): AsyncGenerator<Buffer> {
  const { pieceBytes } = smtpSenderLimits;
  if (signatures !== undefined && signatures.length > 0) yield signatures;
  const { sizeBytes, read } = piecesOf(bytes, rest);
  for (let start = 0; start < sizeBytes; start += pieceBytes) {
    if (start > 0) await nextTurn();
    const piece = await read(start, pieceBytes);
    const isLast = start + pieceBytes >= sizeBytes;
    if (isLast && !isMine()) throw new Error('another hub may be sending it by now');
    progress.isFullySent = isLast;
    yield piece;
  }
}

function resultsOf(
  recipients: readonly string[],
  { response = '250', rejectedErrors = [] }: Accepted,
): readonly AttemptResult[] {
  const rejected = new Map(rejectedErrors.map((error) => [error.recipient, error]));
  return recipients.map((address) => {
    const error = rejected.get(onTheWire(address));
    return error === undefined
      ? { address, outcome: 'delivered', reply: cutReply(response) }
      : resultOfError(address, error);
  });
}

/** For a message that no recipient got. A recipient's own reply takes precedence over the overall one. */
function resultsOfFailure(recipients: readonly string[], failure: SmtpError): readonly AttemptResult[] {
  const own = new Map((failure.rejectedErrors ?? []).map((error) => [error.recipient, error]));
  return recipients.map((address) => resultOfError(address, own.get(onTheWire(address)) ?? failure));
}

/** Undefined if there is no valid SMTP reply code, so that garbage from a broken server never bounces mail. */
function replyCodeOf({ response, code }: SmtpError): number | undefined {
  if (response === undefined) return code === REFUSED_HERE ? REFUSED_HERE_CODE : undefined;
  const said = /^[45]\d\d(?=[ -]|$)/.exec(response)?.[0];
  return said === undefined ? undefined : Number(said);
}

function resultOfError(address: string, error: SmtpError): AttemptResult {
  const code = replyCodeOf(error) ?? 0;
  // RFC 821 had 552 for too many recipients, which is temporary (RFC 5321 4.5.3.1.10).
  const isOverflow = code === 552 && error.command === 'RCPT TO' && isOverRecipientLimit(error.response ?? '');
  const isPermanentFailure = code >= 500 && !isOverflow;
  return {
    address,
    outcome: isPermanentFailure ? 'refused' : 'deferred',
    reply: cutReply(error.response ?? error.message),
  };
}
