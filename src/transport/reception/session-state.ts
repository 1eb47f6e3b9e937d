/** What the library's session object knows of a client and of its transaction. */
import type { SMTPServerSession } from 'smtp-server';
import type { AcceptedRecipient } from './acceptance.ts';
import type { Login, LoginOutcome } from './reception-ports.ts';

export function senderOf({ envelope: { mailFrom } }: SMTPServerSession): string {
  return mailFrom === false ? '' : mailFrom.address;
}

/** RFC 1870; the library has checked that it is a number within the limit. */
export function declaredBytes({ envelope: { mailFrom } }: SMTPServerSession): number {
  const parameters = mailFrom !== false && mailFrom.args;
  return parameters ? Number(parameters['SIZE'] ?? 0) : 0;
}

export interface SessionState {
  failedLogins: number;
  outcome?: LoginOutcome;
  /** The connection is closing; a client that goes on sending gets nothing through. */
  hasLostAccount?: true;
  releaseAccount?: (() => void) | undefined;
  /** By each RCPT of the transaction that was accepted; `name`: as it was given. A group gives several to one. */
  recipients: (AcceptedRecipient & { readonly name: string })[];
  /** For each accepted RCPT: its first recipient. */
  rcpts: number[];
}

/** As onAuth has left it there; undefined before a login. */
export function loginOf(session: SMTPServerSession): Login | undefined {
  const user: unknown = session.user;
  return typeof user === 'object' && user !== null && 'address' in user ? (user as Login) : undefined;
}
