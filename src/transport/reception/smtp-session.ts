/**
 * One client connection of the reception, on smtp-server's. The library splits lines and keeps the envelope. What it
 * leaves open is closed here: content with bare CR, LF or NUL ends the connection after its 550, a BDAT (whose chunk it
 * would read as commands) ends it at once, so does everything that looks like a browser, and every reply carries the
 * enhanced status code that we mean.
 *
 * Members with an underscore are the library's inner ones; its version is pinned, and the tests beside this file hold
 * each of them to what is used here.
 */

import type { SMTPServer, SMTPServerSession } from 'smtp-server';
import { SMTPConnection } from 'smtp-server/lib/smtp-connection.js';
import type { Clock } from '../../base/clock.ts';
import { discard } from '../../base/discard.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { OpenTempFile } from '../../base/temp-file.ts';
import { KIB } from '../../base/units.ts';
import { READ_BYTES_A_TURN } from '../../base/wire/read-scheduler.ts';
import type { ReceptionLimits } from '../limits.ts';
import { type Reply, replies } from '../replies.ts';
import type { Verdict } from './acceptance.ts';
import { DotDecoder } from './dot-decoder.ts';
import { MessageReader, type ReadMessage, SHORT_MESSAGE_BYTES, type WholeMessage } from './message-reader.ts';
import type { ReceivingMemory } from './receiving-memory.ts';
import type { Login, LoginExchange, LoginOutcome } from './reception-ports.ts';

/** `5.7.1 text`: then the library adds no code of its own. */
const ENHANCED = /^[245]\.\d{1,3}\.\d{1,3} /;

/**
 * A browser that was sent here by a foreign page (ALPACA), or a client that
 * would go on with bytes that are no commands.
 */
const ENDING_COMMAND = /^(?:BDAT|GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|CONNECT|TRACE|PRI|HOST:)(?: |$)/i;

/** Scanners use such senders. The library would refuse them. */
const SENDER_WITHOUT_DOMAIN = /^MAIL FROM:<([^<>@]+)>/i;

const refusalsOfUnread = {
  endless: replies.tooLarge,
  'too-slow': replies.tooSlow,
  unclean: replies.unclean,
  'too-large': replies.tooLarge,
  'no-memory': replies.memory,
};

export interface RefusedCommand {
  readonly sender?: string;
  readonly recipient?: string;
}

/** What a session needs from its listener. */
export interface SessionHost {
  readonly limits: ReceptionLimits;
  readonly memory: ReceivingMemory;
  readonly openFile: OpenTempFile;
  readonly clock: Clock;
  readonly eventLog: Logger;
  readonly isLmtp: boolean;
  /** 5xx replies on one connection. */
  maxErrorsOf(session: SMTPServerSession): number;
  /** Counts repeated RCPTs too, whereas the library's envelope has each address once. */
  acceptedRecipients(session: SMTPServerSession): number;
  /** Reports a refused MAIL or RCPT, or a message that was not read completely. */
  onRefused(session: SMTPServerSession, reply: Reply, command?: RefusedCommand): void;
  /** The message is gone when this has resolved. */
  accept(message: WholeMessage, session: SMTPServerSession): Promise<Verdict>;
  /** undefined: the library knows this method, or nobody does. */
  beginExchange(method: string, session: SMTPServerSession): LoginExchange | undefined;
  /** Returns the account, or the reply that refuses the login. */
  afterLogin(outcome: LoginOutcome, session: SMTPServerSession): Login | Reply;
}

type ParsedAddress = ReturnType<SMTPConnection['_parseAddressCommand']>;
type Parser = Exclude<SMTPConnection['_parser'], false>;

/** The session yields after a chunk with more dot-stuffed lines than this. */
const DOTS_A_TURN = 500;
/**
 * This many commands per message run at once. Further ones share a budget per event-loop turn with all other
 * connections: the library would run a hundred for each of them.
 */
const FREE_COMMANDS = 8;
/** A command and the system call for its reply are about as much work as so many bytes of a message. */
const COMMAND_WORK_BYTES = 16 * KIB;

type SocketAndOptions = ConstructorParameters<typeof SMTPConnection> extends [unknown, ...infer Rest] ? Rest : never;

export class SmtpSession extends SMTPConnection {
  readonly #host: SessionHost;
  #errors = 0;
  /** Since its last message. */
  #commands = 0;
  /** The socket whose replies are held until the end of this event-loop turn. */
  #corked: SMTPConnection['_socket'] | undefined;

  /** From MAIL or RCPT to its reply, which may be the library's own. */
  #unanswered: RefusedCommand | undefined;
  /** From DATA to its answer. */
  #reader: MessageReader | undefined;
  /** Once the message is whole: goes on with what the client has sent behind it. */
  #readOn: (() => void) | undefined;

  constructor(host: SessionHost & SMTPServer, ...rest: SocketAndOptions) {
    super(host, ...rest);
    this.#host = host;
  }

  /** A message comes, or waits for its answer. */
  get isInMessage(): boolean {
    return this.#reader !== undefined;
  }

  override _onClose(): void {
    this.#reader?.abandon();
    super._onClose();
  }

  /** A client that waits for us is not idle. */
  override _onTimeout(): void {
    if (this.#readOn === undefined || this._closing) super._onTimeout();
    else this._armTimeout();
  }

  override send(code: number, data?: string | string[] | null, context?: string | false): void {
    const isOurs = typeof data === 'string' && ENHANCED.test(data);
    const command = this.#unanswered;
    this.#unanswered = undefined;
    if (code >= 400 && command !== undefined) this.#host.onRefused(this.session, { code, text: String(data) }, command);
    if (code === 250) this.#cork();
    super.send(code, data, isOurs ? false : context);
    if (code !== 250) this.#uncork();
    if (code >= 500 && ++this.#errors >= this.#host.maxErrorsOf(this.session)) this.#reply(replies.tooManyErrors);
  }

  /**
   * MAIL, RCPT and DATA come together (RFC 2920), and so do their replies: one write instead of three. Only a success
   * waits, and never longer than this turn of the event loop.
   */
  #cork(): void {
    if (this.#corked !== undefined) return;
    this.#corked = this._socket;
    this._socket.cork();
    setImmediate(() => this.#uncork());
  }

  #uncork(): void {
    const socket = this.#corked;
    this.#corked = undefined;
    socket?.uncork();
  }

  override _onCommand(command: Buffer, callback?: () => void): void {
    if (command.includes(0x0d) || command.includes(0)) return this.#end(replies.badLine);
    const isCommand = !this._upgrading && this._nextHandler === false;
    if (isCommand && ENDING_COMMAND.test(command.toString('latin1', 0, 8))) return this.#end(replies.notHere);
    if (isCommand && command.toString('latin1', 0, 6) === 'PROXY ') return this.#end(replies.noProxy);
    this.#commands += 1;
    // What was sent behind STARTTLS is thrown away while the handshake lasts: it must not wait until that is over.
    if (this._upgrading || this.#commands <= FREE_COMMANDS) return super._onCommand(command, callback);
    this.#host.memory.commands.spend(COMMAND_WORK_BYTES, () =>
      this._closing || this._closed ? callback?.() : super._onCommand(command, callback),
    );
  }

  override _parseAddressCommand(name: string, command: Buffer | string): ParsedAddress {
    const parsed = this.#parseAddress(name, standardPath(command.toString()));
    if (parsed !== false)
      this.#unanswered = name === 'rcpt to' ? { recipient: parsed.address } : { sender: parsed.address, recipient: '' };
    return parsed;
  }

  /** The library decodes xn-- domains. Recipients stay as sent: two mailboxes may differ only in that. */
  #parseAddress(name: string, line: string): ParsedAddress {
    const [, bare] = SENDER_WITHOUT_DOMAIN.exec(line) ?? [];
    if (bare !== undefined) {
      const parsed = super._parseAddressCommand(name, line.replace('>', '@invalid>'));
      return parsed && { ...parsed, address: bare };
    }
    const parsed = super._parseAddressCommand(name, line);
    const [, written] = /<(?:@[^:>]*:)?([^<>]*)>/.exec(line) ?? [];
    return parsed === false || written === undefined || name !== 'rcpt to' ? parsed : { ...parsed, address: written };
  }

  override handler_EHLO(command: Buffer, callback: () => void): void {
    super.handler_EHLO(Buffer.from(standardGreeting(command.toString())), callback);
  }

  override handler_HELO(command: Buffer, callback: () => void): void {
    super.handler_HELO(Buffer.from(standardGreeting(command.toString())), callback);
  }

  override handler_AUTH(command: Buffer, callback: () => void): void {
    const [, method = '', initial] = command.toString().trim().split(/\s+/);
    const exchange = this.session.user ? undefined : this.#host.beginExchange(method.toUpperCase(), this.session);
    if (exchange === undefined) return super.handler_AUTH(command, callback);
    if (initial !== undefined) return this.#exchange(exchange, initial, callback);
    this._nextHandler = (line, done) => this.#exchange(exchange, line.toString().trim(), done);
    this.send(334);
    callback();
  }

  /** RFC 4954 4: one line of the client in a login of several steps. */
  #exchange(exchange: LoginExchange, line: string, callback: () => void): void {
    if (line === '*') {
      this.send(501, 'Authentication aborted');
      return callback();
    }
    exchange
      .next(Buffer.from(line, 'base64').toString())
      .then((step) => {
        if (step.outcome !== 'challenge') return this.#enter(this.#host.afterLogin(step, this.session));
        this._nextHandler = (next, done) => this.#exchange(exchange, next.toString().trim(), done);
        this.send(334, Buffer.from(step.message).toString('base64'));
      })
      .catch((error: unknown) => {
        this.#host.eventLog.error({ error: messageOf(error) }, 'reception: internal error');
        this.#reply(replies.internal);
      })
      .finally(callback);
  }

  #enter(login: Login | Reply): void {
    if ('code' in login) return this.#reply(login);
    this.session.user = login;
    this.session.transmissionType = this._transmissionType();
    this.send(235, 'Authentication successful');
  }

  override handler_DATA(_command: Buffer, callback: () => void): void {
    if (this.session.envelope.rcptTo.length === 0) {
      this.#reply(replies.noRecipients);
      return callback();
    }
    if (this._parser === false) return callback();
    const reader = new MessageReader(this.#host);
    this.#reader = reader;
    this.#decodeInto(reader, this._parser);
    this.#receive(reader).catch((error: unknown) => {
      this.#host.eventLog.error({ error: messageOf(error) }, 'reception: internal error');
      this._socket.destroy();
    });
    this.send(354, 'End data with <CR><LF>.<CR><LF>');
    callback();
  }

  /** For one message, in place of the library's own way (dot-decoder.ts says why) and its stream. */
  #decodeInto(reader: MessageReader, parser: Parser): void {
    const { reading } = this.#host.memory;
    const decoder = new DotDecoder();
    let sizeBytes = 0;
    parser._dataMode = true;
    parser._feedDataStream = (chunk, done) => {
      const { length } = chunk;
      sizeBytes += length;
      const { content, rest, dots } = decoder.decode(chunk);
      const storing = reader.add(content);
      if (rest !== undefined) {
        parser._dataMode = false;
        this.#readOn = () => parser._write(rest, 'binary', done);
        return reader.finish();
      }
      const goOn = (): void => {
        if (dots > DOTS_A_TURN) reading.spend(READ_BYTES_A_TURN, done);
        else if (sizeBytes > SHORT_MESSAGE_BYTES) reading.spend(length, done);
        else done();
      };
      if (storing === undefined) goOn();
      else void storing.then(goOn);
    };
  }

  async #receive(reader: MessageReader): Promise<void> {
    try {
      await this.#onMessage(await reader.read());
    } finally {
      reader.release();
    }
  }

  async #onMessage(message: ReadMessage): Promise<void> {
    if (message.kind === 'gone') return;
    if (message.kind === 'message') {
      this.#answer(await this.#host.accept(message, this.session));
      return discard(message.bytes);
    }
    const reply = refusalsOfUnread[message.kind];
    this.#host.onRefused(this.session, reply);
    if (message.kind === 'endless' || message.kind === 'too-slow') this.#end(reply);
    else if (message.kind === 'unclean') this.#endForAll(reply);
    else this.#answer({ kind: 'answer', replies: this.#forAll(reply) });
  }

  #forAll(reply: Reply): readonly Reply[] {
    return Array.from({ length: this.#host.acceptedRecipients(this.session) }, () => reply);
  }

  /** Sends the reply to DATA and resets the session for the next transaction. */
  #answer(verdict: Verdict): void {
    if (this._parser === false) return; // the client is gone
    if (verdict.kind === 'no-answer') {
      this._socket.destroy();
      return;
    }
    const readOn = this.#readOn;
    this.#reader = undefined;
    this.#readOn = undefined;
    for (const reply of this.#host.isLmtp ? verdict.replies : [combine(verdict.replies)]) this.#reply(reply);
    this.#commands = 0;
    this._transactionCounter++;
    this._unrecognizedCommands = 0;
    this._resetSession();
    readOn?.();
  }

  #reply(reply: Reply): void {
    this.send(reply.code, reply.text);
  }

  /** Replies and closes the connection. Pipelined input is ignored. */
  #end(reply: Reply): void {
    if (this._closing || this._closed) return;
    this.#reply(reply);
    this.close();
  }

  /** One for each recipient where the client waits for as many (RFC 2033 4.2). */
  #endForAll(reply: Reply): void {
    if (this.#host.isLmtp) for (const each of this.#forAll(reply).slice(1)) this.#reply(each);
    this.#end(reply);
  }
}

/** One reply for several recipients. Acceptance has already turned a partial success into a full one. */
export function combine(all: readonly Reply[]): Reply {
  const [first = replies.internal] = all;
  const isSame = all.every(({ code }) => code === first.code || (code >= 500 && first.code >= 500));
  return isSame ? first : replies.mixed;
}

/**
 * Scanners, cameras and old programs do not follow RFC 5321, and cannot be fixed. Commands that are unambiguous are
 * rewritten in the standard form, so that one strict parser still reads every address.
 */
const PATH_COMMAND = /^(MAIL\s+FROM|RCPT\s+TO)\s*:(.*)$/is;
/** Also behind a display name, in two pairs of brackets, and with blanks inside. */
const IN_BRACKETS = /^[^<>]*<{1,2} ?([^<>\s]*) ?>{1,2}([^<>]*)$/;
const BARE = /^([^<>\s]+)(\s[^<>]*)?$/;

/** `MAIL FROM:<address> parameters`, or the same of RCPT. A line that is neither stays as it is. */
function standardPath(line: string): string {
  const [, command, rest = ''] = PATH_COMMAND.exec(line) ?? [];
  const [, address, parameters = ''] = IN_BRACKETS.exec(rest.trim()) ?? BARE.exec(rest.trim()) ?? [];
  if (command === undefined || address === undefined) return line;
  return `${command.replace(/\s+/, ' ')}:<${address}> ${parameters.trim()}`.trimEnd();
}

/** A greeting with one word for a name, where a device has none or several. */
function standardGreeting(line: string): string {
  const [command, ...words] = line.trim().split(/\s+/);
  return `${command} ${words.join('_') || 'unknown'}`;
}
