/** What the library's session object knows of a client and of its transaction. */
import type { SMTPServerSession } from 'smtp-server';

export function senderOf({ envelope: { mailFrom } }: SMTPServerSession): string {
  return mailFrom === false ? '' : mailFrom.address;
}

/** RFC 1870; the library has checked that it is a number within the limit. */
export function declaredBytes({ envelope: { mailFrom } }: SMTPServerSession): number {
  const parameters = mailFrom !== false && mailFrom.args;
  return parameters ? Number(parameters['SIZE'] ?? 0) : 0;
}

export interface Login {
  readonly address: string;
  readonly storageGroup: string;
  /** Absent below format level 7. */
  readonly guid?: string | undefined;
  /** Further addresses of the same mailbox. */
  readonly others: readonly string[];
}

/** As onAuth has left it there; undefined before a login. */
export function loginOf(session: SMTPServerSession): Login | undefined {
  const user: unknown = session.user;
  return typeof user === 'object' && user !== null && 'address' in user ? (user as Login) : undefined;
}
