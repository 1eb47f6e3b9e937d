/**
 * Takes mail to other servers, by the SMTP client of nodemailer: one attempt at a time, which ends with an answer for
 * each recipient. Which server is asked, and for whom, is in server-turns.ts; what it may be given in
 * announced-form.ts.
 *
 * TLS wherever it is offered, with any certificate: it is better than none, and who could forge one could as well take
 * the offer away. A server that gets a password proves its name first.
 */
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { SecureContext } from 'node:tls';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { piecesOf } from '../../base/pieces.ts';
import { messageOf } from '../../base/problem.ts';
import { allowsServer } from '../../mail/transit/mail-server-policy.ts';
import type { AttemptResult } from '../../mail/transit/outgoing.ts';
import type { SendConnector } from '../../mail/transit/send-connector.ts';
import { smtpSenderLimits } from '../limits.ts';
import { type Announced, fitTo, hasEightBit, onTheWire, sizeOnTheWire } from './announced-form.ts';
import type { Exchangers, MailExchangers, MailServerPolicies, SendTarget } from './mail-exchangers.ts';
import { cutReply, deferAll, type OutgoingJob, type OutgoingTransport } from './outgoing-sender.ts';
import { askInTurn, type Turn } from './server-turns.ts';
import { UnreachedServers } from './unreached-servers.ts';

export interface SmtpSenderOptions {
  /** As we greet, unless the connector says otherwise. */
  readonly hostName: string;
  readonly exchangers: MailExchangers;
  /** The trust store. It is called only for a server that has to prove its name. */
  readonly trust: () => SecureContext;
  /** Absent: what domains say of their servers is not asked for. */
  readonly policies?: MailServerPolicies;
  /** Those that the SMTP client measures by timers of its own. Absent: as in limits.ts. */
  readonly limits?: Partial<Pick<typeof smtpSenderLimits, 'connectMs' | 'silenceMs'>>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Idle {
  readonly connection: SMTPConnection;
  readonly cancel: Cancel;
}

/** What nodemailer adds to its errors. */
interface SmtpError extends Error {
  readonly response?: string;
  readonly code?: string;
  readonly command?: string;
  readonly rejectedErrors?: readonly (SmtpError & { readonly recipient?: string })[];
}

const TLS_FAILED = 'ETLS';
/** The client itself refuses: an address that none would take. */
const REFUSED_HERE = 'EENVELOPE';
const REFUSED_HERE_CODE = 550;
const SMTPS_PORT = 465;
const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|::1)$/i;

export class SmtpSender implements OutgoingTransport {
  readonly #options: SmtpSenderOptions;
  /** By server; each is used again for a moment. */
  readonly #idle = new Map<string, Idle[]>();
  readonly #unreached: UnreachedServers;

  constructor(options: SmtpSenderOptions) {
    this.#options = options;
    this.#unreached = new UnreachedServers(options.clock);
  }

  async send(job: OutgoingJob): Promise<readonly AttemptResult[]> {
    const exchangers = await this.#exchangersOf(job);
    if (exchangers.kind !== 'found') {
      const { kind: outcome, reply } = exchangers;
      return job.recipients.map((address) => ({ address, outcome, reply: cutReply(reply) }));
    }
    const ask = async (target: SendTarget, recipients: readonly string[]): Promise<Turn> => {
      const turn = await this.#sendTo(target, { ...job, recipients });
      if (turn.kind === 'unreached') {
        const reason = `${target.host} (${target.address}:${target.port}): ${turn.reason}`;
        this.#options.logger.info({ domain: job.domain, reason }, 'outgoing: a server cannot be used');
      }
      return turn;
    };
    return askInTurn(exchangers.targets, { recipients: job.recipients, ask, onSettled: job.onSettled });
  }

  tryAgain(): void {
    this.#unreached.forget();
  }

  close(): void {
    for (const { connection, cancel } of [...this.#idle.values()].flat()) {
      cancel();
      connection.close();
    }
    this.#idle.clear();
  }

  async #exchangersOf({ connector, domain }: OutgoingJob): Promise<Exchangers> {
    if (connector.smartHosts.length === 0) return this.#serversOf(domain);
    return { kind: 'found', targets: connector.smartHosts.map(({ host, port }) => ({ host, address: host, port })) };
  }

  async #serversOf(domain: string): Promise<Exchangers> {
    const { exchangers, policies } = this.#options;
    const [found, policy] = await Promise.all([exchangers.find(domain), policies?.find(domain)]);
    if (found.kind !== 'found' || policy === undefined) return found;
    const allowed = found.targets.filter(({ host }) => allowsServer(policy, host));
    if (allowed.length === 0)
      return { kind: 'deferred', reply: '4.7.5 DNS names servers that the domain does not allow (MTA-STS)' };
    return { kind: 'found', targets: allowed.map((target) => ({ ...target, mustProveName: true })) };
  }

  async #sendTo(target: SendTarget, job: OutgoingJob): Promise<Turn> {
    // What an administrator has changed since, a login or TLS, is not true of a connection from before.
    const key = JSON.stringify([target, job.connector]);
    const idle = this.#takeIdle(key);
    if (idle !== undefined) {
      const turn = await this.#offer(idle, key, job);
      // It may have closed the connection while nothing was said, or take only so many messages on one.
      const isSpent = turn.kind === 'answered' && turn.results.length > 0 && turn.results.every(isFarewell);
      if (turn.kind !== 'unreached' && !isSpent) return turn;
    }
    const known = this.#unreached.reasonFor(key);
    if (known !== undefined) return { kind: 'unreached', reason: known };
    const connection = await this.#connect(target, job.connector);
    if (typeof connection === 'string') {
      this.#unreached.failed(key, connection);
      return { kind: 'unreached', reason: connection };
    }
    this.#unreached.reached(key);
    return this.#offer(connection, key, job);
  }

  async #connect(target: SendTarget, connector: SendConnector): Promise<SMTPConnection | string> {
    try {
      return await openConnection(target, connector, this.#options, true);
    } catch (error) {
      const mayBeClear = !connector.requiresTls && !needsProof(target, connector);
      if ((error as SmtpError).code !== TLS_FAILED || !mayBeClear) return messageOf(error);
    }
    try {
      return await openConnection(target, connector, this.#options, false);
    } catch (error) {
      return messageOf(error);
    }
  }

  async #offer(connection: SMTPConnection, key: string, job: OutgoingJob): Promise<Turn> {
    const { fitted, unfit } = await fitTo(announcedBy(connection), job);
    if (fitted.recipients.length === 0) {
      connection.quit();
      return { kind: 'answered', results: [], unfit };
    }
    const turn = await this.#transmit(connection, key, fitted);
    return turn.kind === 'answered' ? { ...turn, unfit } : turn;
  }

  async #transmit(connection: SMTPConnection, key: string, job: OutgoingJob): Promise<Turn> {
    const progress = { isWhole: false };
    const cancel = this.#options.clock.after(smtpSenderLimits.transactionMs, () => connection.close());
    try {
      const info = await transaction(connection, job, progress);
      this.#keepIdle(key, connection);
      return { kind: 'answered', results: resultsOf(job.recipients, info) };
    } catch (error) {
      connection.close();
      if (!job.isMine() && !progress.isWhole) return { kind: 'not-mine' };
      const failure = error as SmtpError;
      if ([failure, ...(failure.rejectedErrors ?? [])].some((each) => replyCodeOf(each) !== undefined))
        return { kind: 'answered', results: resultsOfFailure(job.recipients, failure) };
      if (!progress.isWhole) return { kind: 'unreached', reason: messageOf(error) };
      return { kind: 'unanswered', results: deferAll(job.recipients, `4.4.2 No answer: ${messageOf(error)}`) };
    } finally {
      cancel();
    }
  }

  #takeIdle(key: string): SMTPConnection | undefined {
    const idle = this.#idle.get(key)?.pop();
    idle?.cancel();
    return idle?.connection;
  }

  #keepIdle(key: string, connection: SMTPConnection): void {
    const all = this.#idle.get(key) ?? [];
    const forget = (): void => {
      const index = all.findIndex((each) => each.connection === connection);
      if (index !== -1) all.splice(index, 1);
      if (all.length === 0 && this.#idle.get(key) === all) this.#idle.delete(key);
      connection.quit();
    };
    all.push({ connection, cancel: this.#options.clock.after(smtpSenderLimits.idleMs, forget) });
    this.#idle.set(key, all);
  }
}

function isFarewell({ reply }: AttemptResult): boolean {
  return reply.startsWith('421');
}

/** nodemailer has no public word for it. Without these notes of its own it would send neither parameter. */
function announcedBy(connection: SMTPConnection): Announced {
  const notes = connection as unknown as { _supportedExtensions: readonly string[]; _maxAllowedSize: number };
  return {
    takesEightBit: notes._supportedExtensions.includes('8BITMIME'),
    takesUtf8Addresses: notes._supportedExtensions.includes('SMTPUTF8'),
    maxBytes: notes._maxAllowedSize || Number.POSITIVE_INFINITY,
  };
}

/** A password goes to nobody but the server that it is for. */
function needsProof({ address, mustProveName }: SendTarget, { user }: SendConnector): boolean {
  return mustProveName === true || (user !== null && !LOOPBACK.test(address));
}

/** Ready for a message. Rejects with why not. */
function openConnection(
  target: SendTarget,
  connector: SendConnector,
  { hostName, limits, clock, trust }: SmtpSenderOptions,
  withTls: boolean,
): Promise<SMTPConnection> {
  const { host, address, port } = target;
  const { connectMs, silenceMs } = { ...smtpSenderLimits, ...limits };
  const isProven = needsProof(target, connector);
  const connection = new SMTPConnection({
    host: address,
    port,
    servername: /^[\d.]+$|:/.test(host) ? undefined : host,
    name: connector.fqdn ?? hostName,
    secure: port === SMTPS_PORT,
    ...(isProven || connector.requiresTls ? { requireTLS: true } : { opportunisticTLS: true, ignoreTLS: !withTls }),
    tls: isProven ? { rejectUnauthorized: true, secureContext: trust() } : { rejectUnauthorized: false },
    connectionTimeout: connectMs,
    greetingTimeout: connectMs,
    socketTimeout: silenceMs,
    maxResponseSize: smtpSenderLimits.maxResponseBytes,
  });
  let cancel: Cancel | undefined;
  return new Promise<SMTPConnection>((resolve, reject) => {
    const fail = (error: unknown): void => {
      // A handshake fails with whatever the socket says.
      const code = connection.upgrading === true ? { code: TLS_FAILED } : {};
      connection.close();
      reject(Object.assign(error instanceof Error ? error : new Error(messageOf(error)), code));
    };
    cancel = clock.after(smtpSenderLimits.openingMs, () => fail(new Error('it does not get ready for a message')));
    // It stays: whatever happens to the connection later, its transaction or the next one meets.
    connection.on('error', fail);
    connection.connect((error) => {
      if (error) return fail(error);
      const { user, password } = connector;
      if (user === null) return resolve(connection);
      connection.login({ user, pass: password ?? '' }, (problem) => (problem ? fail(problem) : resolve(connection)));
    });
  }).finally(() => cancel?.());
}

interface Accepted {
  readonly response?: string | undefined;
  readonly rejectedErrors?: SmtpError['rejectedErrors'];
}

function transaction(connection: SMTPConnection, job: OutgoingJob, progress: { isWhole: boolean }): Promise<Accepted> {
  const { sender, recipients } = job;
  const envelope = {
    from: onTheWire(sender),
    to: recipients.map(onTheWire),
    size: sizeOnTheWire(job),
    use8BitMime: hasEightBit(job),
  };
  return new Promise((resolve, reject) => {
    // The answer that ended it comes in the same turn, and says more.
    const onEnd = (): void => queueMicrotask(() => reject(new Error('the connection was closed')));
    connection.once('end', onEnd);
    connection.send(envelope, Readable.from(pieces(job, progress)), (error, info) => {
      connection.off('end', onEnd);
      if (error) reject(withRejected(error as SmtpError, envelope));
      else resolve(info as Accepted);
    });
  });
}

/** When the message fails, what single recipients were told before is only in nodemailer's notes on the envelope. */
function withRejected(error: SmtpError, envelope: object): SmtpError {
  if (error.command !== 'DATA' || !('rejectedErrors' in envelope)) return error;
  return Object.assign(error, { rejectedErrors: envelope.rejectedErrors });
}

/** The last one leaves only while the message is ours. A server that takes all at once would leave others no turn. */
async function* pieces(
  { signatures, bytes, rest, isMine }: OutgoingJob,
  progress: { isWhole: boolean },
): AsyncGenerator<Buffer> {
  const { pieceBytes } = smtpSenderLimits;
  if (signatures !== undefined && signatures.length > 0) yield signatures;
  const { sizeBytes, read } = piecesOf(bytes, rest);
  for (let start = 0; start < sizeBytes; start += pieceBytes) {
    if (start > 0) await nextTurn();
    const piece = await read(start, pieceBytes);
    const isLast = start + pieceBytes >= sizeBytes;
    if (isLast && !isMine()) throw new Error('another hub may be sending it by now');
    progress.isWhole = isLast;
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

/** Of a message that nobody has got: each recipient's own answer counts before the one for all. */
function resultsOfFailure(recipients: readonly string[], failure: SmtpError): readonly AttemptResult[] {
  const own = new Map((failure.rejectedErrors ?? []).map((error) => [error.recipient, error]));
  return recipients.map((address) => resultOfError(address, own.get(onTheWire(address)) ?? failure));
}

/** Undefined: nobody has said anything that SMTP knows. Whatever a broken server sends returns no mail. */
function replyCodeOf({ response, code }: SmtpError): number | undefined {
  if (response === undefined) return code === REFUSED_HERE ? REFUSED_HERE_CODE : undefined;
  const said = /^[45]\d\d(?=[ -]|$)/.exec(response)?.[0];
  return said === undefined ? undefined : Number(said);
}

function resultOfError(address: string, error: SmtpError): AttemptResult {
  const isForGood = (replyCodeOf(error) ?? 0) >= 500;
  return { address, outcome: isForGood ? 'refused' : 'deferred', reply: cutReply(error.response ?? error.message) };
}
