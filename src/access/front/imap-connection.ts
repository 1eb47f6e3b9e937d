/**
 * One IMAP client of the access role, from its first byte to its last:
 *
 *     greeting (here: TLS, password) ──login──► joined (bytes both ways to the session in the active copy's process)
 *
 * Joined, this is a pipe with back-pressure: whoever reads slowly makes the other side wait. When the session's channel
 * closes, or another copy becomes active, a client that was at rest is joined to the copy that serves next, and notices
 * nothing (imap/session-at-rest.ts). What it has said since and nobody has answered is said again there, and answered
 * late. One that has half an answer is cut off at once: the sooner it comes again the sooner it is served.
 */
import type net from 'node:net';
import tls from 'node:tls';
import { type Cancel, type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { type Channel, frameLength } from '../../base/wire/network.ts';
import type { SharedReading } from '../../base/wire/shared-reading.ts';
import { type ActiveCopy, type CopyFinder, mayLackSince } from '../../copy-api/copy-finder.ts';
import type { CopyLanes } from '../../copy-api/copy-lanes.ts';
import { copyEndpoint, encodeHello, IMAP_SERVICE } from '../../copy-api/copy-protocol.ts';
import type { LoginResult, Logins } from '../../directory/login/authentication.ts';
import type { LoginExchange } from '../../directory/login/scram-logins.ts';
import { type GreetingEffect, GreetingSession } from '../imap/greeting-session.ts';
import type { SessionAtRest, ToldAtRest } from '../imap/session-at-rest.ts';
import { untagged } from '../imap/wire/print.ts';
import { UnansweredBytes, type UnansweredRoom } from './unanswered-bytes.ts';

export const imapConnectionLimits = {
  /** From the first byte to the login; a slow speller does not hold a place for ever. */
  loginTimeoutMs: 60_000,
  /** With an answer under way of which the client takes nothing: what waits for it is memory here and in the copy. */
  unreadTimeoutMs: 10 * 60_000,
  /** Without a byte in either direction; the session itself ends idle clients sooner, with a word (RFC 3501 5.4). */
  idleTimeoutMs: 35 * 60_000,
  connectTimeoutMs: 2_000,
  /**
   * A client that is gone without a word (a phone out of reach) is noticed by TCP's own probes. They
   * have ended before the session's next sign of life: while data is on its way the kernel does not
   * probe, and tries for a quarter of an hour.
   */
  keepAlive: { enable: true, initialDelay: 90_000, interval: 5_000, count: 5 },
  /** How long a client at rest is kept while no copy serves, and the pause between two attempts. */
  resumeTimeoutMs: 30_000,
  resumePauseMs: 200,
  /** After our end of the connection, for the client's. */
  closeTimeoutMs: 5_000,
  /** Unread bytes for the client, above which the session is made to wait. */
  highWaterBytes: 1024 * 1024,
  /** Bytes of the client that wait for its session, above which it is not read. Each connection may have as many. */
  unsentBytes: 64 * 1024,
  /** Who sends more at once sends in bulk, and shares the turn with others who do. */
  shortChunkBytes: 16 * 1024,
  /** A login is as much work here as to pass on so many bytes, and shares the same turn. */
  loginBytes: 16 * 1024,
};

export interface ImapConnectionOptions {
  readonly socket: net.Socket;
  readonly implicitTls: boolean;
  readonly secureContext: tls.SecureContext;
  readonly allowPlaintextLogin: boolean;
  readonly verify: Logins;
  readonly finders: readonly CopyFinder[];
  readonly lanes: CopyLanes;
  readonly unanswered: UnansweredRoom;
  readonly reading: SharedReading;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ImapConnection {
  readonly #options: ImapConnectionOptions;
  readonly #session: GreetingSession;
  readonly #remoteAddress: string;
  readonly #cancelLoginTimeout: Cancel;
  /** The one that the client's bytes come from: the TLS one once there is one. */
  #socket: net.Socket;
  /** Of a login in several steps. */
  #exchange: LoginExchange | undefined;
  /** While the session is made to wait. */
  #cancelUnreadTimeout: Cancel | undefined;
  #channel: Channel | undefined;
  #stopWatching: (() => void) | undefined;
  #releaseAccount: Cancel | undefined;
  /** Of the frames that are for this side. Nobody can guess it. */
  readonly #restMark = crypto.randomUUID().replaceAll('-', '');
  /** Since it was told nothing was answered. */
  #atRest: SessionAtRest | undefined;
  /** To the present session. */
  #unanswered: UnansweredBytes;
  /** Since the session was at rest, the client was told so often to go on with a literal. */
  #invited = 0;
  /** Until the next session has said something. */
  #resumeUntilMs: number | undefined;
  #isGathering = false;
  #closed = false;

  constructor(options: ImapConnectionOptions) {
    this.#options = options;
    const { socket, implicitTls, allowPlaintextLogin, verify, clock } = options;
    this.#socket = socket;
    this.#unanswered = new UnansweredBytes(options.unanswered);
    this.#remoteAddress = socket.remoteAddress ?? '';
    this.#session = new GreetingSession({
      secure: implicitTls,
      startTls: !implicitTls,
      allowPlaintext: allowPlaintextLogin,
      offersScram: () => verify.scram?.isOffered() === true,
    });
    this.#cancelLoginTimeout = clock.after(imapConnectionLimits.loginTimeoutMs, () => {
      // Whatever half of a command has come: an untagged line may stand between any two others.
      this.#socket.write(untagged('BYE', 'Nobody has logged in for too long'));
      this.close('no login in time');
    });
    socket.setNoDelay(true);
    socket.setKeepAlive(imapConnectionLimits.keepAlive);
    socket.setTimeout(imapConnectionLimits.idleTimeoutMs, () => this.close('idle'));
    socket.on('error', (error) => this.close(messageOf(error)));
    socket.on('close', () => this.close('the client left'));
    if (implicitTls) this.#beginTls(() => this.#greet());
    else this.#greet();
  }

  /** Ends both sides; what was written for the client still goes out. */
  close(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelLoginTimeout();
    this.#cancelUnreadTimeout?.();
    this.#stopWatching?.();
    this.#releaseAccount?.();
    this.#channel?.close(reason);
    this.#unanswered.forget();
    const { socket, clock } = this.#options;
    this.#socket.end();
    this.#socket.resume(); // whatever still comes is dropped, so that the client's end is seen
    const cancel = clock.after(imapConnectionLimits.closeTimeoutMs, () => socket.destroy());
    if (socket.destroyed) cancel();
    else socket.once('close', cancel);
  }

  #greet(): void {
    this.#socket.on('data', this.#onGreetingData);
    this.#carryOut(this.#session.greet());
  }

  readonly #onGreetingData = (bytes: Buffer): void => {
    this.#carryOut(this.#session.feed(bytes));
  };

  #carryOut(effects: readonly GreetingEffect[]): void {
    for (const effect of effects) {
      if (this.#closed) return;
      if (effect.type === 'send') this.#write(effect.bytes);
      else if (effect.type === 'startTls') this.#startTls();
      else if (effect.type === 'close') this.close('the greeting ended');
      else this.#login(effect);
    }
  }

  /** A client that talks and does not listen is not listened to. */
  #write(bytes: Buffer): void {
    const socket = this.#socket;
    if (socket.write(bytes) || socket.isPaused()) return;
    socket.pause();
    socket.once('drain', () => {
      if (socket === this.#socket) socket.resume();
    });
  }

  /**
   * Reading stops before the handshake has the socket: what came before it in the clear must not look like a command.
   */
  #startTls(): void {
    const socket = this.#socket;
    socket.pause();
    socket.off('data', this.#onGreetingData);
    socket.removeAllListeners('drain');
    if (socket.readableLength > 0) return this.close('plaintext behind STARTTLS');
    this.#beginTls(() => {
      this.#session.tlsStarted();
      this.#socket.on('data', this.#onGreetingData);
    });
  }

  #beginTls(onSecure: () => void): void {
    const { socket, secureContext } = this.#options;
    // Strict ALPN: a browser that was led here is refused in the handshake (ALPACA).
    const secured = new tls.TLSSocket(socket, { isServer: true, secureContext, ALPNProtocols: ['imap'] });
    secured.on('error', (error) => this.close(messageOf(error)));
    secured.on('close', () => this.close('the client left'));
    secured.once('secure', () => {
      if (!this.#closed) onSecure();
    });
    this.#socket = secured;
  }

  #login(effect: Extract<GreetingEffect, { type: 'authenticate' | 'exchange' }>): void {
    this.#socket.pause();
    new Promise<void>((go) => this.#options.reading.spend(imapConnectionLimits.loginBytes, go))
      .then(() =>
        effect.type === 'authenticate' ? this.#tryLogin(effect.user, effect.password) : this.#goOnTalking(effect),
      )
      .catch((error: unknown) => {
        this.#options.logger.error({ error: messageOf(error) }, 'imap: internal error');
        this.close('internal error');
      })
      .finally(() => {
        if (this.#channel === undefined) this.#socket.resume();
      });
  }

  async #tryLogin(user: string, password: string): Promise<void> {
    await this.#enter(await this.#options.verify({ user, password, remoteAddress: this.#remoteAddress }));
  }

  async #goOnTalking({ message, isFirst }: Extract<GreetingEffect, { type: 'exchange' }>): Promise<void> {
    if (isFirst) this.#exchange = this.#options.verify.scram?.begin(this.#remoteAddress);
    const step = (await this.#exchange?.next(message)) ?? { outcome: 'unavailable' };
    if (step.outcome !== 'challenge') return this.#enter(step);
    if (!this.#closed) this.#carryOut(this.#session.challenge(step.message));
  }

  async #enter(result: LoginResult): Promise<void> {
    if (this.#closed) return;
    if (result.outcome !== 'ok') {
      return this.#carryOut(this.#session.refused(result.outcome === 'wrong' ? 'wrong' : 'temporary'));
    }
    const finder = this.#options.finders.find((candidate) => candidate.storageGroup === result.storageGroup);
    const copy = finder?.active();
    const channel = copy === undefined ? undefined : await this.#open(copy, result.storageGroup);
    if (this.#closed) return channel?.close('the client left');
    if (finder === undefined || copy === undefined || channel === undefined) {
      return this.#carryOut(this.#session.refused('temporary'));
    }
    this.#cancelLoginTimeout();
    this.#releaseAccount = this.#options.verify.watch?.(result, () => this.#accountChanged());
    this.#socket.off('data', this.#onGreetingData);
    this.#socket.removeAllListeners('drain');
    this.#socket.on('drain', () => this.#onDrain());
    this.#socket.on('data', (bytes: Buffer) => this.#forward(bytes));
    const { tag, rest } = this.#session.handOver();
    const place = { finder, mailboxId: result.mailboxId };
    this.#join(channel, { ...place, epoch: copy.epoch }, { tag });
    if (rest.length > 0) this.#say(channel, rest);
  }

  #accountChanged(): void {
    // In the middle of an answer it would be read as part of a message.
    if (this.#atRest !== undefined) this.#socket.write(untagged('BYE', 'The account has changed, log in again'));
    this.close('the account has changed');
  }

  async #open(copy: ActiveCopy, storageGroup: string): Promise<Channel | undefined> {
    try {
      return await this.#options.lanes.open(
        copyEndpoint(copy.host, storageGroup),
        imapConnectionLimits.connectTimeoutMs,
      );
    } catch (error) {
      this.#options.logger.warn(
        { host: copy.host, error: messageOf(error) },
        'imap: the active copy cannot be reached',
      );
      return undefined;
    }
  }

  /** `said`: the copy before may have carried it out. */
  #join(
    channel: Channel,
    place: Joined,
    how: { readonly tag: string; readonly resume?: SessionAtRest },
    said: readonly Buffer[] = [],
  ): void {
    const { finder, mailboxId, epoch } = place;
    this.#channel = channel;
    this.#atRest = how.resume;
    const leave = (reason: string): void => {
      if (this.#channel !== channel) return;
      this.#channel = undefined;
      this.#stopWatching?.();
      channel.close(reason);
      const said = this.#unanswered.pieces;
      if (this.#atRest === undefined || said === undefined || this.#closed) return this.close(reason);
      this.#goOn(place, this.#atRest, said).catch((error: unknown) => this.close(messageOf(error)));
    };
    channel.onClose(leave);
    channel.onFrame((bytes) => this.#onFrame(channel, bytes));
    this.#stopWatching = finder.onChange((active) => {
      if (active !== undefined && active.epoch > epoch) leave('another copy became active');
    });
    const repeatedBytes = frameLength(said);
    const again = { ...(repeatedBytes > 0 && { repeatedBytes }), invited: this.#invited };
    channel.send(encodeHello({ service: IMAP_SERVICE, mailboxId, restMark: this.#restMark, ...how, ...again }));
    this.#unanswered.forget();
    this.#unanswered = new UnansweredBytes(this.#options.unanswered);
    for (const bytes of said) this.#say(channel, bytes);
    // A copy that ends just now would take what the client says along: who goes on is heard first.
    if (how.resume === undefined) this.#socket.resume();
  }

  #onFrame(channel: Channel, bytes: Buffer): void {
    if (this.#resumeUntilMs !== undefined) this.#socket.resume();
    this.#resumeUntilMs = undefined;
    if (bytes.subarray(0, this.#restMark.length).toString('latin1') === this.#restMark) {
      this.#tell(channel, bytes, this.#rest(bytes));
    } else {
      this.#atRest = undefined;
      this.#tell(channel, bytes, bytes);
    }
  }

  /** `said`: the client's part of the frame. */
  #tell(channel: Channel, frame: Buffer, said: Buffer): void {
    if (said.length === 0) return channel.giveBack?.(frame);
    this.#gather();
    this.#socket.write(said, () => channel.giveBack?.(frame));
    if (this.#socket.writableLength <= imapConnectionLimits.highWaterBytes) return;
    channel.pause?.();
    this.#watchReader();
  }

  /**
   * By the first line another copy can go on as soon as the client has the rest, which comes back. Both come in one
   * frame: a copy may die between any two.
   */
  #rest(frame: Buffer): Buffer {
    const end = frame.indexOf('\n');
    const line = frame.toString('utf8', this.#restMark.length, end === -1 ? frame.length : end);
    // It comes from this cluster's own copy, as the session wrote it.
    const { heardBytes, invited = 0, ...atRest } = JSON.parse(line) as ToldAtRest;
    this.#atRest = atRest;
    this.#invited = invited;
    this.#unanswered.restedAt(heardBytes);
    return end === -1 ? frame.subarray(frame.length) : frame.subarray(end + 1);
  }

  /** Who reads slowly takes some of it in this time. */
  #watchReader(): void {
    const unread = this.#takenBytes();
    this.#cancelUnreadTimeout ??= this.#options.clock.after(imapConnectionLimits.unreadTimeoutMs, () => {
      this.#cancelUnreadTimeout = undefined;
      if (this.#takenBytes() > unread) return this.#watchReader();
      this.#options.logger.info({ remoteAddress: this.#remoteAddress }, 'imap: a client that reads nothing is cut off');
      this.#options.socket.destroy();
      this.close('the client reads nothing');
    });
  }

  /** By the system, for the client. */
  #takenBytes(): number {
    return this.#socket.bytesWritten - this.#socket.writableLength;
  }

  #onDrain(): void {
    this.#cancelUnreadTimeout?.();
    this.#cancelUnreadTimeout = undefined;
    this.#channel?.resume?.();
  }

  /**
   * Answers to commands that came together arrive together, thousands in one turn: they leave in one write. A write for
   * each would hold everybody else up for longer than the copy needs to answer them.
   */
  #gather(): void {
    if (this.#isGathering) return;
    this.#isGathering = true;
    const socket = this.#socket;
    socket.cork();
    setImmediate(() => {
      this.#isGathering = false;
      socket.uncork();
    });
  }

  /** With the copy that serves next. One that lost something may lack what the client was told. */
  async #goOn({ finder, mailboxId, epoch }: Joined, atRest: SessionAtRest, said: readonly Buffer[]): Promise<void> {
    const { clock } = this.#options;
    this.#socket.pause();
    const deadlineMs = this.#resumeUntilMs ?? clock.monotonicMs() + imapConnectionLimits.resumeTimeoutMs;
    this.#resumeUntilMs = deadlineMs;
    while (!this.#closed && clock.monotonicMs() < deadlineMs) {
      const copy = await finder.whenActive(deadlineMs - clock.monotonicMs());
      if (copy === undefined || mayLackSince(copy, epoch)) break;
      // It may be the one that has just ended, and nobody has heard of it yet.
      if (copy.epoch <= epoch) await sleep(clock, imapConnectionLimits.resumePauseMs);
      const channel = this.#closed ? undefined : await this.#open(copy, finder.storageGroup);
      if (this.#closed) return channel?.close('the client left');
      if (channel !== undefined)
        return this.#join(channel, { finder, mailboxId, epoch: copy.epoch }, { tag: '*', resume: atRest }, said);
      await sleep(clock, imapConnectionLimits.resumePauseMs);
    }
    this.close('no copy could go on with the session');
  }

  #say(channel: Channel, bytes: Buffer): void {
    this.#unanswered.say(bytes);
    channel.send(bytes);
  }

  #forward(bytes: Buffer): void {
    const channel = this.#channel;
    if (channel === undefined || this.#closed) return;
    this.#say(channel, bytes);
    const { unsentBytes, shortChunkBytes } = imapConnectionLimits;
    if (bytes.length <= shortChunkBytes && channel.unsentBytes <= unsentBytes) return;
    this.#socket.pause();
    const readOn = (): void => {
      // A channel that ends is drained too. What was read before there is another one would go nowhere.
      if (this.#channel === channel) this.#socket.resume();
    };
    void channel.drained(unsentBytes).then(() => this.#options.reading.spend(bytes.length, readOn));
  }
}

/** Whose session it is, and under which epoch of the copy. */
interface Joined {
  readonly finder: CopyFinder;
  readonly mailboxId: number;
  readonly epoch: number;
}
