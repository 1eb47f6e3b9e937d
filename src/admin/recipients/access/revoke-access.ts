/**
 * Ends what can be set up with a user's password. Front ends close the user's sessions up to two seconds after the
 * revocation, and until then a session can share a folder or activate a script again. So if there were sessions, the
 * revocation is repeated after they have closed.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type AccessEntry, reviewMethods } from '../../../copy-api/review-methods.ts';
import type { AdminContext } from '../../context.ts';
import { orUndefinedOnProblem } from '../../each-storage-group.ts';
import { adminLimits } from '../../limits.ts';
import type { FoundMailbox } from '../mailboxes.ts';
import { openSessions, scopeOf, sessionEntry } from './find-access.ts';
import { type OpenSession, openSessionsMethod } from './session-methods.ts';

/** Returns what was ended. The sessions of delegates stay open. */
export async function endUserAccess(context: AdminContext, found: FoundMailbox): Promise<readonly AccessEntry[]> {
  const { guid } = found.mailbox;
  const revoke = () => context.askActiveCopy(found.group.name, reviewMethods.revoke, { guid, ...scopeOf(context) });
  const sessions = (await openSessions(context, found)).filter(({ userGuid }) => userGuid === guid);
  const ended = await revoke();
  if (sessions.length === 0) return ended;
  const byHost = Map.groupBy(sessions, ({ host }) => host);
  await Promise.all([...byHost].map(([host, open]) => untilClosed(context, host, guid, open)));
  const entries = new Map([...ended, ...(await revoke())].map((entry) => [JSON.stringify(entry), entry]));
  return [...entries.values(), ...sessions.map((session) => sessionEntry(found, session))];
}

/** A client that still has the password logs in again, so only the sessions of `open` are waited for. */
async function untilClosed(context: AdminContext, host: string, guid: string, open: readonly OpenSession[]) {
  const starts = new Set(open.map(({ sinceMs }) => sinceMs));
  for (let check = 0; check < adminLimits.sessionEnd.checks; check++) {
    await pause(adminLimits.sessionEnd.pauseMs);
    const now = (await orUndefinedOnProblem(context.askHost(host, openSessionsMethod, { guid }))) ?? [];
    if (!now.some(({ userGuid, sinceMs }) => userGuid === guid && starts.has(sinceMs))) return;
  }
}
