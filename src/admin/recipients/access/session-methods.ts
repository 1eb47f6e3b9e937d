/** The request for the open sessions of a mailbox at one host's front ends. */
import * as v from 'valibot';
import { commandHosts } from '../../../base/wire/callers.ts';
import { type Checked, defineMethod } from '../../../base/wire/method.ts';
import { count, text } from '../../../base/wire/schemas.ts';
import { LAST_LOGINS_MS } from '../sign-in/login-methods.ts';

/** Connections that differ only in their start time are reported together. */
const sessionSchema = v.object({
  protocol: v.string(),
  /** The client's IP address. */
  from: v.string(),
  /** The addresses, as of the login, of the user and of the opened mailbox. They differ for a delegate. */
  user: v.string(),
  mailbox: v.string(),
  userGuid: v.string(),
  appPassword: v.optional(v.string()),
  passkey: v.optional(v.string()),
  connections: count,
  /** The start of the oldest connection. */
  sinceMs: count,
});
export type OpenSession = Checked<typeof sessionSchema>;

export function mergeSessions(sessions: readonly OpenSession[]): readonly OpenSession[] {
  const alike = Map.groupBy(sessions, (session) => JSON.stringify({ ...session, connections: 0, sinceMs: 0 }));
  const merge = (one: OpenSession, other: OpenSession): OpenSession => ({
    ...one,
    connections: one.connections + other.connections,
    sinceMs: Math.min(one.sinceMs, other.sinceMs),
  });
  return [...alike.values()].map((all) => all.reduce(merge));
}

/** Lists the sessions of the mailbox's owner, and those of delegates in the mailbox. */
export const openSessionsMethod = defineMethod('open-sessions', {
  callers: commandHosts,
  timeoutMs: 2 * LAST_LOGINS_MS,
  request: v.strictObject({ guid: text(64) }),
  response: v.array(sessionSchema),
});
