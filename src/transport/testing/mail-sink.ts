/**
 * An external mail server for tests, on loopback. It accepts all mail unless it is told to refuse a recipient, keeps
 * the messages for which it has replied 250, and can delay that reply.
 */
import type { AddressInfo } from 'node:net';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';

export interface SunkMessage {
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly text: string;
  /** When its last byte arrived, and when it got its reply, on the monotonic clock. */
  readonly arrivedMs: number;
  readonly atMs: number;
}

export class MailSink {
  /** The number of complete messages received, whatever their reply. */
  arrived = 0;
  readonly accepted: SunkMessage[] = [];
  /** By recipient: `550 5.1.1 nobody`. */
  readonly refusals = new Map<string, string>();
  /** The names of the users who have logged in. */
  readonly users: string[] = [];
  #gate: Promise<void> | undefined;
  #answerMs: () => number = () => 0;
  readonly #server: SMTPServer;

  constructor(options: SMTPServerOptions = {}) {
    this.#server = new SMTPServer({
      authOptional: true,
      disabledCommands: ['STARTTLS'],
      logger: false,
      disableReverseLookup: true,
      closeTimeout: 100,
      ...options,
      onAuth: ({ username = '' }, _session, callback) => {
        this.users.push(username);
        callback(null, { user: username });
      },
      onRcptTo: ({ address }, _session, callback) => callback(errorOf(this.refusals.get(address))),
      onData: (stream, session, callback) => {
        const chunks: Buffer[] = [];
        stream.on('data', (chunk: Buffer) => chunks.push(chunk));
        stream.on('end', () => {
          this.arrived += 1;
          const arrivedMs = performance.now();
          const { mailFrom, rcptTo } = session.envelope;
          const sender = mailFrom === false ? '' : mailFrom.address;
          const recipients = rcptTo.map(({ address }) => address);
          void this.#mayAnswer().then(() => {
            this.accepted.push({
              sender,
              recipients,
              text: Buffer.concat(chunks).toString('latin1'),
              arrivedMs,
              atMs: performance.now(),
            });
            callback();
          });
        });
      },
    });
    // A client that breaks off ends nothing but its connection.
    this.#server.on('error', () => undefined);
  }

  /** Resolves with the port. */
  async start(address = '127.0.0.1', port = 0): Promise<number> {
    await new Promise<void>((resolve) => this.#server.listen(port, address, resolve));
    return (this.#server.server.address() as AddressInfo).port;
  }

  /** Holds back the replies to all messages, until the returned function is called. */
  hold(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#gate = promise;
    return () => {
      this.#gate = undefined;
      resolve();
    };
  }

  /** Sets the delay of each reply. */
  slowAnswers(answerMs: () => number): void {
    this.#answerMs = answerMs;
  }

  async #mayAnswer(): Promise<void> {
    const answerMs = this.#answerMs();
    if (answerMs > 0) await new Promise((resolve) => setTimeout(resolve, answerMs));
    await this.#gate;
  }

  stop(): Promise<void> {
    return new Promise((resolve) => this.#server.close(resolve));
  }
}

function errorOf(reply: string | undefined): Error | null {
  return reply === undefined
    ? null
    : Object.assign(new Error(reply.slice(4)), { responseCode: Number(reply.slice(0, 3)) });
}
