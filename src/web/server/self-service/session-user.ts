/**
 * Finds the user behind a session token. Sessions are stored with their mailbox (directory/sign-in/web-sessions.ts),
 * and are never accepted as an administrator's session.
 */
import { OwnMailbox } from '../../../directory/own-mailbox.ts';
import type { StoredSession, WebSessions } from '../../../directory/sign-in/web-sessions.ts';

export interface SessionUser {
  /** Only for the log. The mailbox is not looked up by it. */
  readonly address: string;
  readonly mailbox: OwnMailbox;
  readonly stored: StoredSession;
}

/** Undefined if the token belongs to no session. Throws a temporary Problem while that cannot be checked. */
export async function sessionUserOf(
  sessions: WebSessions,
  token: string,
  remoteAddress: string,
): Promise<SessionUser | undefined> {
  const stored = await sessions.use(token, remoteAddress);
  if (stored === undefined) return undefined;
  const { guid, address, phc, finder } = stored.account;
  return { address, mailbox: new OwnMailbox({ guid, phc, session: stored.hash }, () => finder), stored };
}
