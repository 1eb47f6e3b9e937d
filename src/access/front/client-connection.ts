/**
 * One client connection at a front end, from accept to close:
 *
 *     greeting (here: TLS, password) ──login──► joined (session-relay.ts: bytes both ways to the active copy's process)
 */
import type net from 'node:net';
import tls from 'node:tls';
import type { Cancel } from '../../base/clock.ts';
import { messageOf } from '../../base/problem.ts';
import { afterFirstBytes, onlyProtocol, writeInPieces } from '../../base/wire/tls-memory.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import type { Logins } from '../../directory/login/authentication.ts';
import type { LoginResult } from '../../directory/login/login-result.ts';
import type { LoginExchange } from '../../directory/login/scram-logins.ts';
import { connectionLimits } from '../limits.ts';
import { CompressedStream } from './compressed-stream.ts';
import type { FrontProtocol, Greeting, GreetingEffect, LoginHandover } from './protocol.ts';
import type { PlainCredentials } from './sasl-plain.ts';
import { type RelayedClient, type RelayParts, SessionRelay } from './session-relay.ts';

export interface ClientConnectionOptions extends RelayParts {
  readonly protocol: FrontProtocol;
  readonly socket: net.Socket;
  readonly implicitTls: boolean;
  readonly secureContext: tls.SecureContext;
  readonly allowPlaintextLogin: boolean;
  readonly verify: Logins;
  readonly finders: readonly CopyFinder[];
}

export class ClientConnection {
  readonly #options: ClientConnectionOptions;
  readonly #greeting: Greeting;
  readonly #remoteAddress: string;
  readonly #cancelLoginTimeout: Cancel;
  /** The TLS socket once TLS has started, and the plain one before. */
  #socket: net.Socket;
  /** Replaces the socket once the client has enabled compression. */
  #compressed: CompressedStream | undefined;
  #exchange: LoginExchange | undefined;
  /** Set while the session is paused because the client reads too slowly. */
  #cancelUnreadTimeout: Cancel | undefined;
  /** The writes that the kernel has accepted for the client. */
  #takenWrites = 0;
  #relay: SessionRelay | undefined;
  #isJoined = false;
  #releaseAccount: Cancel | undefined;
  #isGathering = false;
  #closed = false;

  constructor(options: ClientConnectionOptions) {
    this.#options = options;
    const { socket, implicitTls, allowPlaintextLogin, verify, clock, protocol } = options;
    this.#socket = socket;
    this.#remoteAddress = socket.remoteAddress ?? '';
    this.#greeting = protocol.greeting({
      secure: implicitTls,
      startTls: !implicitTls,
      allowPlaintext: allowPlaintextLogin,
      offersScram: () => verify.scram?.isOffered() === true,
    });
    this.#cancelLoginTimeout = clock.after(connectionLimits.loginTimeoutMs, () => {
      // The client may have sent half a command, but no response is in progress.
      this.#socket.write(protocol.farewell('Login timed out'));
      this.close('the login timed out');
    });
    socket.setNoDelay(true);
    socket.setKeepAlive(connectionLimits.keepAlive);
    socket.setTimeout(connectionLimits.idleTimeoutMs, () => this.close('idle'));
    socket.on('error', (error) => this.close(messageOf(error)));
    socket.on('close', () => this.close('the client left'));
    if (implicitTls) this.#beginTls(() => this.#greet());
    else this.#greet();
  }

  /** Closes both sides. Bytes already written for the client are still sent. */
  close(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelLoginTimeout();
    this.#cancelUnreadTimeout?.();
    this.#releaseAccount?.();
    this.#relay?.close(reason);
    const { socket, clock } = this.#options;
    this.#stream.end();
    this.#stream.resume(); // discards further input, so that the client's close is noticed
    const cancel = clock.after(connectionLimits.closeTimeoutMs, () => socket.destroy());
    if (socket.destroyed) cancel();
    else socket.once('close', cancel);
  }

  get #stream(): net.Socket | CompressedStream {
    return this.#compressed ?? this.#socket;
  }

  #greet(): void {
    this.#socket.on('data', this.#onGreetingData);
    this.#apply(this.#greeting.greet());
  }

  readonly #onGreetingData = (bytes: Buffer): void => {
    this.#apply(this.#greeting.feed(bytes));
  };

  #apply(effects: readonly GreetingEffect[]): void {
    for (const effect of effects) {
      if (this.#closed) return;
      if (effect.type === 'send') this.#write(effect.bytes);
      else if (effect.type === 'startTls') this.#startTls();
      else if (effect.type === 'close') this.close('the greeting ended');
      else this.#login(effect);
    }
  }

  /** Stops reading from a client that does not read its responses. */
  #write(bytes: Buffer): void {
    const socket = this.#socket;
    if (socket.write(bytes) || socket.isPaused()) return;
    socket.pause();
    socket.once('drain', () => {
      if (socket === this.#socket) socket.resume();
    });
  }

  /** Stops reading first: plaintext that arrived before the handshake must not be taken for a command. */
  #startTls(): void {
    const socket = this.#socket;
    socket.pause();
    socket.off('data', this.#onGreetingData);
    socket.removeAllListeners('drain');
    if (socket.readableLength > 0) return this.close('the client sent plaintext after STARTTLS');
    this.#beginTls(() => {
      this.#apply(this.#greeting.tlsStarted());
      this.#socket.on('data', this.#onGreetingData);
    });
  }

  #beginTls(onSecure: () => void): void {
    afterFirstBytes(this.#socket, () => {
      if (this.#closed) this.#socket.resume();
      else this.#secure(onSecure);
    });
  }

  #secure(onSecure: () => void): void {
    const { socket, secureContext, protocol } = this.#options;
    // Strict ALPN makes the handshake fail for a browser that was redirected here (ALPACA).
    const options = { isServer: true, secureContext, ALPNCallback: onlyProtocol(protocol.name) };
    const secured = new tls.TLSSocket(socket, options);
    writeInPieces(secured);
    secured.on('error', (error) => this.close(messageOf(error)));
    secured.on('close', () => this.close('the client left'));
    secured.once('secure', () => {
      if (!this.#closed) onSecure();
    });
    this.#socket = secured;
  }

  #login(effect: Extract<GreetingEffect, { type: 'authenticate' | 'exchange' }>): void {
    this.#socket.pause();
    new Promise<void>((go) => this.#options.reading.spend(connectionLimits.loginBytes, go))
      .then(() => (effect.type === 'authenticate' ? this.#tryLogin(effect) : this.#continueExchange(effect)))
      .catch((error: unknown) => {
        this.#options.logger.error({ error: messageOf(error) }, `${this.#options.protocol.name}: internal error`);
        this.close('internal error');
      })
      .finally(() => {
        if (!this.#isJoined) this.#socket.resume();
      });
  }

  async #tryLogin({ user, authorizationId, password }: PlainCredentials): Promise<void> {
    const request = { user, authorizationId, password, remoteAddress: this.#remoteAddress };
    await this.#enter(await this.#options.verify(request));
  }

  async #continueExchange({ message, isFirst }: Extract<GreetingEffect, { type: 'exchange' }>): Promise<void> {
    if (isFirst) this.#exchange = this.#options.verify.scram?.begin(this.#remoteAddress);
    const step = (await this.#exchange?.next(message)) ?? { outcome: 'unavailable' };
    if (step.outcome !== 'challenge') return this.#enter(step);
    if (!this.#closed) this.#apply(this.#greeting.challenge(step.message));
  }

  async #enter(result: LoginResult): Promise<void> {
    if (this.#closed) return;
    if (result.outcome !== 'ok') {
      return this.#apply(this.#greeting.refused(result.outcome === 'unavailable' ? 'temporary' : result.outcome));
    }
    const finder = this.#options.finders.find((candidate) => candidate.storageGroup === result.storageGroup);
    const restMark = crypto.randomUUID().replaceAll('-', '');
    const opened = {
      mailboxId: result.mailboxId,
      guid: result.guid,
      address: result.address,
      delegateGuid: result.delegate?.guid,
      isReadOnly: result.isReadOnly,
    };
    this.#relay =
      finder && new SessionRelay({ ...this.#options, client: this.#asRelayed(), finder, ...opened, restMark });
    const relay = this.#relay;
    const isJoined = await relay?.begin(() => this.#handOver(relay, result));
    if (isJoined !== true && !this.#closed) this.#apply(this.#greeting.refused('temporary'));
  }

  #handOver(relay: SessionRelay, login: Extract<LoginResult, { outcome: 'ok' }>): LoginHandover {
    this.#isJoined = true;
    this.#cancelLoginTimeout();
    this.#releaseAccount = this.#options.verify.watch?.(login, () => this.#accountChanged(relay));
    this.#socket.off('data', this.#onGreetingData);
    this.#socket.removeAllListeners('drain');
    this.#passOn();
    return this.#greeting.handOver();
  }

  #passOn(): void {
    this.#stream.on('drain', () => this.#onDrain());
    this.#stream.on('data', this.#onSessionData);
  }

  readonly #onSessionData = (bytes: Buffer): void => this.#relay?.forward(bytes);

  #compress(): void {
    this.#socket.off('data', this.#onSessionData);
    // The socket's own 'drain' fires after every piece, even while more data waits to be compressed.
    this.#socket.removeAllListeners('drain');
    this.#compressed = new CompressedStream(this.#socket, this.#options.reading);
    this.#compressed.on('error', (error) => this.close(messageOf(error)));
    this.#passOn();
    this.#onDrain();
  }

  #accountChanged({ isResumable }: SessionRelay): void {
    // In the middle of a response, the client would read this line as part of a message.
    if (isResumable) this.#stream.write(this.#options.protocol.farewell('The account has changed, log in again'));
    this.close('the account has changed');
  }

  #asRelayed(): RelayedClient {
    return {
      send: (bytes, taken) => {
        this.#gather();
        this.#stream.write(bytes, () => {
          this.#takenWrites += 1;
          taken();
        });
        if (this.#stream.writableLength <= connectionLimits.highWaterBytes) return true;
        this.#watchReader();
        return false;
      },
      pause: () => this.#stream.pause(),
      resume: () => this.#stream.resume(),
      compress: () => this.#compress(),
      close: (reason) => this.close(reason),
    };
  }

  /** Disconnects a client that reads nothing at all within the timeout. A slow reader stays. */
  #watchReader(): void {
    const takenWrites = this.#takenWrites;
    this.#cancelUnreadTimeout ??= this.#options.clock.after(connectionLimits.unreadTimeoutMs, () => {
      this.#cancelUnreadTimeout = undefined;
      if (this.#takenWrites > takenWrites) return this.#watchReader();
      const { logger, protocol, socket } = this.#options;
      logger.info({ remoteAddress: this.#remoteAddress }, `${protocol.name}: disconnected a client that does not read`);
      socket.destroy();
      this.close('the client reads nothing');
    });
  }

  #onDrain(): void {
    this.#cancelUnreadTimeout?.();
    this.#cancelUnreadTimeout = undefined;
    this.#relay?.onDrained();
  }

  /**
   * Combines the responses of one event-loop turn into one write. Pipelined commands produce thousands per turn, and a
   * write for each would delay other clients for longer than the copy takes to execute the commands.
   */
  #gather(): void {
    if (this.#isGathering) return;
    this.#isGathering = true;
    const stream = this.#stream;
    stream.cork();
    setImmediate(() => {
      this.#isGathering = false;
      stream.uncork();
    });
  }
}
