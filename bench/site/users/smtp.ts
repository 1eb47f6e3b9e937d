/** Sends one message on a connection of its own, as another server or a mail program does. */
import { PASSWORD, PORTS } from '../protocol.ts';
import { Route } from './context.ts';
import { Conversation } from './conversation.ts';

export const OUTSIDER = 'somebody@mail.example';

export interface Submission {
  /** Selects the client's IP address. */
  readonly user: number;
  /** On `submissions` the sender logs in, with TLS. */
  readonly port: 'smtp' | 'lmtp' | 'submissions';
  readonly sender: string;
  readonly recipients: readonly string[];
  /** No line of it begins with a dot. */
  readonly message: Buffer;
}

export async function sendMail({ user, port, sender, recipients, message }: Submission): Promise<void> {
  const conversation = new Conversation(new Route(user).open(PORTS[port], port === 'submissions'));
  const send = async (success: string, ...parts: (string | Buffer)[]): Promise<void> => {
    const replies = await conversation.exchange(parts, new RegExp(`^(${success} |[45])`, 'm'));
    const refusal = /^[45].*/m.exec(replies);
    if (refusal !== null) throw new Error(refusal[0]);
  };
  try {
    await send('220');
    await send('250', `${port === 'lmtp' ? 'LHLO' : 'EHLO'} client.example.net\r\n`);
    if (port === 'submissions') await send('235', `AUTH PLAIN ${btoa(`\0${sender}\0${PASSWORD}`)}\r\n`);
    // RFC 2920. The reply to QUIT marks the end of LMTP's replies, of which each recipient has one.
    await send('354', `MAIL FROM:<${sender}>\r\n${recipients.map((to) => `RCPT TO:<${to}>\r\n`).join('')}DATA\r\n`);
    await send('221', message, '.\r\nQUIT\r\n');
  } finally {
    conversation.close();
  }
}
