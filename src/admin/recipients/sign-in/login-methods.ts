/** The RPC methods that report when accounts last logged in at a host's front ends. */
import * as v from 'valibot';
import { commandHosts } from '../../../base/wire/callers.ts';
import { type Checked, defineMethod } from '../../../base/wire/method.ts';
import { count, list, text } from '../../../base/wire/schemas.ts';
import { adminLimits } from '../../limits.ts';

const loginSchema = v.object({
  atMs: count,
  from: v.string(),
  /** The address of the user who logged in, if that was not the owner. */
  delegate: v.optional(v.string()),
  /** The name of the app password, if one was used. */
  appPassword: v.optional(v.string()),
  passkey: v.optional(v.string()),
  /** The name that users know, such as IMAP. */
  protocol: v.optional(v.string()),
  /** Identifies the mailbox, because its address may be reassigned later. */
  guid: v.optional(v.string()),
  /** The mailbox's primary address at the time. */
  address: v.optional(v.string()),
});
export type LastLogin = Checked<typeof loginSchema>;

/** The timeout with which a host queries each of its front ends. */
export const LAST_LOGINS_MS = 1_000;

/** Takes GUIDs and addresses, and responds in their order. */
export const lastLoginsMethod = defineMethod('last-logins', {
  callers: commandHosts,
  timeoutMs: 2 * LAST_LOGINS_MS,
  request: v.array(v.string()),
  response: v.array(v.nullable(loginSchema)),
});

const accountSchema = v.object({ guid: text(64), addresses: list(v.string(), adminLimits.addressesOfMailbox) });
export type LoginAccount = Checked<typeof accountSchema>;

/** How many logins of an account each front end keeps, and how many are shown over all front ends. */
export const RECENT_LOGINS = 20;

export const recentLoginsMethod = defineMethod('recent-logins', {
  callers: ['access'],
  timeoutMs: 2 * LAST_LOGINS_MS,
  request: accountSchema,
  response: v.array(loginSchema),
});

/** Newest first. Of logins that differ only in their time, the last is kept, because a phone logs in every minute. */
export function recentLogins<T extends LastLogin>(logins: readonly T[]): readonly T[] {
  const kindOf = ({ from, protocol, delegate, appPassword, passkey }: LastLogin): string =>
    JSON.stringify([from, protocol, delegate, appPassword, passkey]);
  const kinds = Map.groupBy(
    logins.toSorted((one, other) => other.atMs - one.atMs),
    kindOf,
  );
  return [...kinds.values()].flatMap(([last]) => last ?? []).slice(0, RECENT_LOGINS);
}

export function latestLogin(logins: readonly (LastLogin | null | undefined)[]): LastLogin | null {
  return logins.reduce<LastLogin | null>((last, each) => (each && each.atMs > (last?.atMs ?? -1) ? each : last), null);
}
