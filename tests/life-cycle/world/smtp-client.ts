/** An SMTP session that calls the real listener's handlers, as the library does for a socket. */
import type { SMTPServerAddress, SMTPServerAuthentication, SMTPServerSession } from 'smtp-server';
import type { Verdict } from '../../../src/transport/reception/acceptance.ts';
import type { HeldMessage } from '../../../src/transport/reception/received-bytes.ts';
import type { SmtpListener } from '../../../src/transport/reception/smtp-listener.ts';
import { combine } from '../../../src/transport/reception/smtp-session.ts';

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

  /** One transaction whose sender and recipients must all be accepted. */
  async transmit(sender: string, addresses: readonly string[], content: HeldMessage): Promise<Verdict> {
    if (!(await this.from(sender))) throw new Error(`${sender} is refused`);
    for (const address of addresses) {
      const recipient: SMTPServerAddress = { address, args: {} };
      const refusal = await new Promise((resolve) => this.#listener.onRcptTo(recipient, this.#session, resolve));
      if (refusal) throw refusal;
      this.#session.envelope.rcptTo.push(recipient);
    }
    return await this.#listener.accept(
      { kind: 'message', ...content, receivedCount: 0, isHeaderWithinLimits: true },
      this.#session,
    );
  }

  /** The codes of the replies to each RCPT and, if one was accepted, to the message. */
  async replyCodes(sender: string, addresses: readonly string[], text: string): Promise<readonly number[]> {
    if (!(await this.from(sender))) return [];
    const codes: number[] = [];
    for (const address of addresses) {
      const error = await new Promise((resolve) =>
        this.#listener.onRcptTo({ address, args: {} }, this.#session, resolve),
      );
      codes.push(Object(error).responseCode ?? 250);
    }
    if (!codes.includes(250)) return codes;
    const message = {
      kind: 'message',
      bytes: Buffer.from(text),
      receivedCount: 0,
      isHeaderWithinLimits: true,
    } as const;
    const verdict = await this.#listener.accept(message, this.#session);
    return verdict.kind === 'answer' ? [...codes, combine(verdict.replies).code] : codes;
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
