/** An SMTP session that calls the real listener's handlers, as the library does for a socket. */
import type { SMTPServerAddress, SMTPServerAuthentication, SMTPServerSession } from 'smtp-server';
import type { SmtpListener } from '../../../src/transport/reception/smtp-listener.ts';

export class SmtpClient {
  readonly #listener: SmtpListener;
  readonly #session: SMTPServerSession;

  constructor(listener: SmtpListener, id: string, remoteAddress: string) {
    this.#listener = listener;
    const envelope = { mailFrom: false, rcptTo: [] };
    const greeting = { hostNameAppearsAs: 'client', transmissionType: 'ESMTP', tlsOptions: false, transaction: 1 };
    this.#session = { id, remoteAddress, envelope, ...greeting } as unknown as SMTPServerSession;
    listener.onConnect(this.#session, () => undefined);
  }

  logIn(username: string, password: string): Promise<boolean> {
    const auth = { method: 'PLAIN', username, password } as SMTPServerAuthentication;
    return new Promise((resolve) =>
      this.#listener.onAuth(auth, this.#session, (error, response) => {
        Object.assign(this.#session, response);
        resolve(!error);
      }),
    );
  }

  /** Whether MAIL FROM is accepted. */
  from(address: string): Promise<boolean> {
    const mailFrom: SMTPServerAddress = { address, args: {} };
    Object.assign(this.#session.envelope, { mailFrom, rcptTo: [] });
    return new Promise((resolve) => this.#listener.onMailFrom(mailFrom, this.#session, (error) => resolve(!error)));
  }

  /** Whether the hub has accepted the message. */
  async send(sender: string, address: string, subject: string): Promise<boolean> {
    if (!(await this.from(sender))) return false;
    const recipient: SMTPServerAddress = { address, args: {} };
    if (await new Promise((resolve) => this.#listener.onRcptTo(recipient, this.#session, resolve))) return false;
    this.#session.envelope.rcptTo.push(recipient);
    const bytes = Buffer.from(`From: ${sender}\r\nSubject: ${subject}\r\n\r\nHello\r\n`);
    const message = { kind: 'message', bytes, receivedCount: 0, isHeaderWithinLimits: true } as const;
    const verdict = await this.#listener.accept(message, this.#session);
    return verdict.kind === 'answer' && verdict.replies.every(({ code }) => code === 250);
  }
}
