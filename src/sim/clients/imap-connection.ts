/** The client's end of one IMAP connection. It sends commands, and matches the responses to them. */
import type { Clock } from '../../base/clock.ts';
import type { Channel } from '../../base/wire/network.ts';
import { encodeHello, IMAP_SERVICE } from '../../copy-api/copy-protocol.ts';

/** The tag of the first response of a session. */
export const LOGIN_TAG = 'login';

export interface Untagged {
  /** The response line, without its literal. */
  readonly line: string;
  readonly literal: string | undefined;
}

export interface Reply {
  /** `silent`: the connection has ended or the client has timed out, without a response to the command. */
  readonly status: 'OK' | 'NO' | 'silent';
  readonly line: string;
  readonly untagged: readonly Untagged[];
}

const SILENT: Reply = { status: 'silent', line: '', untagged: [] };

interface DirectSession {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly mailboxId: number;
  /** Identifies the session, whose changes the copy records under it. */
  readonly restMark: string;
}

/** Opens a session on a channel to a copy, as a front end does. */
export function directLine(channel: Channel, { clock, timeoutMs, mailboxId, restMark }: DirectSession): ImapLine {
  channel.send(encodeHello({ service: IMAP_SERVICE, mailboxId, tag: LOGIN_TAG, restMark, invited: 0 }));
  return new ImapLine(channel, clock, timeoutMs, restMark);
}

export class ImapLine {
  isClosed = false;
  /** The answer to the login. */
  readonly ready: Promise<Reply>;
  readonly #channel: Channel;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #waiting: { readonly tag: string; readonly resolve: (reply: Reply) => void }[] = [];
  #heard = '';
  #untagged: Untagged[] = [];
  #commands = 0;

  /** `restMark` begins the resume states that a copy sends to a front end. They are skipped. */
  constructor(channel: Channel, clock: Clock, timeoutMs: number, restMark?: string) {
    this.#channel = channel;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.ready = this.#replyTo(LOGIN_TAG);
    channel.onFrame((frame) => {
      const text = frame.toString('latin1');
      this.#hear(restMark !== undefined && text.startsWith(restMark) ? text.slice(text.indexOf('\n') + 1) : text);
    });
    channel.onClose((reason) => this.close(reason));
  }

  /** Commands may be pipelined: it may be called again before the reply has arrived. */
  ask(command: string): Promise<Reply> {
    if (this.isClosed) return Promise.resolve(SILENT);
    const tag = `c${++this.#commands}`;
    this.#channel.send(Buffer.from(`${tag} ${command}\r\n`, 'latin1'));
    return this.#replyTo(tag);
  }

  close(reason: string): void {
    this.isClosed = true;
    this.#channel.close(reason);
    for (const { resolve } of this.#waiting.splice(0)) resolve(SILENT);
  }

  #replyTo(tag: string): Promise<Reply> {
    const { promise, resolve } = Promise.withResolvers<Reply>();
    this.#waiting.push({ tag, resolve });
    return promise.finally(this.#clock.after(this.#timeoutMs, () => this.close('no answer')));
  }

  /** No command here gets a response with more than one literal in a line. */
  #hear(text: string): void {
    const heard = this.#heard + text;
    let start = 0;
    for (let end = heard.indexOf('\r\n'); end !== -1; end = heard.indexOf('\r\n', start)) {
      const line = heard.slice(start, end);
      const size = line.endsWith('}') ? Number(line.slice(line.lastIndexOf('{') + 1, -1)) : undefined;
      const literalEnd = size === undefined ? end : end + 2 + size;
      const lineEnd = heard.indexOf('\r\n', literalEnd);
      if (lineEnd === -1) break;
      this.#onLine(
        line + heard.slice(literalEnd, lineEnd),
        size === undefined ? size : heard.slice(end + 2, literalEnd),
      );
      start = lineEnd + 2;
    }
    this.#heard = heard.slice(start);
  }

  /** A reply that is lost, duplicated or out of order, a BAD reply, or a server bug ends the run. */
  #onLine(line: string, literal: string | undefined): void {
    if (line.startsWith('* ')) return void this.#untagged.push({ line, literal });
    const [tag, status] = line.split(' ', 2);
    const next = this.#waiting.shift();
    if (next?.tag !== tag || (status !== 'OK' && status !== 'NO') || line.includes('[SERVERBUG]'))
      throw new Error(`A client waited for the reply to ${next?.tag}, and heard: ${line}`);
    next?.resolve({ status, line, untagged: this.#untagged });
    this.#untagged = [];
  }
}
