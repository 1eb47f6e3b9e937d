/** The mail access protocols that run in a copy's process. */
import { ImapSessions, type ImapSessionsOptions } from './imap/imap-sessions.ts';
import { manageSieveSessions } from './managesieve/managesieve-session.ts';
import { pop3Sessions } from './pop3/pop3-session.ts';
import { CopySessions, type CopySessionsOptions } from './sessions/copy-sessions.ts';

export function allSessions(options: CopySessionsOptions & ImapSessionsOptions): CopySessions {
  return new CopySessions(options, [new ImapSessions(options), pop3Sessions(options), manageSieveSessions(options)]);
}
