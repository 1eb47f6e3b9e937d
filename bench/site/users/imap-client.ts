/**
 * A mail program that idles in the inbox over TLS, fetches new mail, and reconnects when it has lost its connection.
 * It keeps no messages, only their UIDs. In IDLE it sends nothing, not even TCP keep-alives.
 */
import { addressOf, PASSWORD, PORTS, UNATTENDED } from '../protocol.ts';
import { pauseAfterFailures, Route, timed } from './context.ts';
import { Conversation } from './conversation.ts';
import { Presence } from './presence.ts';

const LISTED = '(UID FLAGS RFC822.SIZE BODY.PEEK[HEADER.FIELDS (FROM TO SUBJECT DATE MESSAGE-ID REFERENCES)])';

export type Run = (kind: string, command: string, literal?: Buffer) => Promise<string>;

/** It is called for each new message, once. */
type OnMessage = (message: { uid: number; messageId: string }, run: Run) => Promise<unknown>;

export class ImapClient {
  readonly presence = new Presence(
    'IMAP',
    () => new Promise((resolve) => this.enqueue((run) => run('IMAP probe', 'NOOP').then(resolve))),
  );
  readonly #user: number;
  readonly #route: Route;
  readonly #onMessage: OnMessage | undefined;
  readonly #jobs: ((run: Run) => Promise<unknown>)[] = [];
  readonly #started = Promise.withResolvers<void>();
  #conversation: Conversation | undefined;
  #wake: () => void = () => undefined;
  #lastUid: number | undefined;
  #hasNewMail = false;
  #isStopped = false;
  #commands = 0;

  constructor(user: number, onMessage?: OnMessage) {
    this.#user = user;
    this.#route = new Route(user);
    this.#onMessage = onMessage;
  }

  /** Resolves after the first login. */
  start(): Promise<void> {
    void this.#keepConnected();
    return this.#started.promise;
  }

  /** The job waits while the client is busy or offline. It is not repeated if the connection ends during it. */
  enqueue(job: (run: Run) => Promise<unknown>): void {
    this.#jobs.push(job);
    this.#wake();
  }

  signOutAndIn(): void {
    if (!this.presence.isSettled) return;
    this.presence.onLost();
    this.enqueue((run) => run('IMAP connect', 'LOGOUT').then(() => Promise.reject(new Error('signed out'))));
  }

  stop(): void {
    this.#isStopped = true;
    this.#conversation?.close();
  }

  /** It reconnects at once after a connection that has worked, and otherwise after a growing pause. */
  async #keepConnected(): Promise<void> {
    for (let failures = 1; !this.#isStopped; failures++) {
      const conversation = new Conversation(this.#route.open(PORTS.imaps, true));
      this.#conversation = conversation;
      conversation.onNews = () => this.#wake();
      try {
        await this.#logIn(conversation);
        failures = 0;
        for (;;) await this.#takeTurn(conversation);
      } catch {
        // `timed` has recorded a failed request. The remedy is always a new connection.
        this.presence.onLost();
        conversation.close();
      }
      if (failures === 0) continue;
      this.#route.tryNext();
      await pauseAfterFailures(failures);
    }
  }

  async #logIn(conversation: Conversation): Promise<void> {
    await timed('IMAP connect', () => conversation.exchange([], /^\* /m));
    await this.#run('IMAP connect', `LOGIN ${addressOf(this.#user)} ${PASSWORD}`);
    const selected = await this.#run('IMAP connect', 'SELECT INBOX');
    const lastUid = Number(/\[UIDNEXT (\d+)\]/.exec(selected)?.[1]) - 1;
    this.#lastUid ??= lastUid;
    this.#hasNewMail = lastUid > this.#lastUid;
    await this.#run('IMAP connect', 'UID FETCH 1:* (FLAGS)');
    this.presence.onCaughtUp(this.#route.host);
    this.#started.resolve();
  }

  async #takeTurn(conversation: Conversation): Promise<void> {
    if (this.#hasNewMail) return await this.#fetchNewMail();
    const job = this.#jobs.shift();
    if (job !== undefined) return void (await job(this.#run));
    const tag = `t${++this.#commands}`;
    this.presence.onSent();
    const early = await timed(UNATTENDED.idle, () => conversation.exchange([`${tag} IDLE\r\n`], /^\+ /m));
    this.#noteNewMail(early);
    while (!this.#hasNewMail && this.#jobs.length === 0 && !conversation.hasNews)
      await new Promise<void>((resolve) => (this.#wake = resolve));
    conversation.throwIfEnded();
    await timed(UNATTENDED.idle, () => this.#complete(tag, ['DONE\r\n']));
  }

  async #fetchNewMail(): Promise<void> {
    this.#hasNewMail = false;
    const response = await this.#run('IMAP new headers', `UID FETCH ${(this.#lastUid ?? 0) + 1}:* ${LISTED}`);
    for (const part of response.split(/^\* (?=\d+ FETCH)/m)) {
      const [uid, messageId] = [Number(/\bUID (\d+)/.exec(part)?.[1]), /^Message-ID: <(.*)>/im.exec(part)?.[1]];
      if (messageId === undefined || uid <= (this.#lastUid ?? 0)) continue;
      await this.#onMessage?.({ uid, messageId }, this.#run);
      this.#lastUid = uid;
    }
  }

  readonly #run: Run = (kind, command, literal) => {
    const tag = `t${++this.#commands}`;
    const parts = literal ? [`${tag} ${command} {${literal.length}+}\r\n`, literal, '\r\n'] : [`${tag} ${command}\r\n`];
    return timed(kind, () => this.#complete(tag, parts));
  };

  async #complete(tag: string, parts: readonly (string | Buffer)[]): Promise<string> {
    this.presence.onSent();
    const response = (await this.#conversation?.exchange(parts, /^t\d+ (OK|NO|BAD) /m)) ?? '';
    const last = response.slice(response.lastIndexOf(`${tag} `));
    if (!last.startsWith(`${tag} OK`)) throw new Error(last.trim());
    this.#noteNewMail(response);
    return response;
  }

  #noteNewMail(response: string): void {
    if (/^\* \d+ EXISTS/m.test(response)) this.#hasNewMail = true;
  }
}
