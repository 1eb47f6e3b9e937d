/** One message as a person's mail program sends it: a login at the submission port, from its own address. */
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { Demo } from './demo.ts';

/**
 * What the server says to the message as a whole. Rejects when it refuses, and when there is no answer: then the error
 * has no `responseCode`.
 */
export function submitMail(
  demo: Demo,
  to: readonly string[],
  subject: string,
  user: number | { readonly address: string; readonly password: string } = 0,
  body = 'hello',
): Promise<string> {
  const { address, ports, users } = demo.description;
  const { address: from = '', password: pass = '' } = (typeof user === 'number' ? users[user] : user) ?? {};
  const connection = new SMTPConnection({ host: address, port: ports.submission, ignoreTLS: true });
  const message = `From: ${from}\r\nTo: ${to.join(', ')}\r\nSubject: ${subject}\r\n\r\n${body}\r\n`;
  return new Promise<string>((resolve, reject) => {
    // Behind whatever the answer itself leads to.
    connection.once('end', () => setImmediate(() => reject(new Error('the connection was closed'))));
    connection.on('error', reject);
    connection.connect((failure) => {
      if (failure) return reject(failure);
      connection.login({ user: from, pass }, (refusal) => {
        if (refusal) return reject(refusal);
        connection.send({ from, to: [...to] }, message, (error, info) => {
          if (error) reject(error);
          else resolve(String(info.response));
        });
      });
    });
  }).finally(() => connection.close());
}
