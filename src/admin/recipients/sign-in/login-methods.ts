/** The RPC methods that report and copy when accounts last logged in. */
import * as v from 'valibot';
import { neededLevel } from '../../../base/format-levels.ts';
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

export const recordedLoginSchema = v.object({
  ...loginSchema.entries,
  address: v.string(),
  /** Not a login: the mailbox was erased, and its logins up to this time are deleted. */
  isErasure: v.optional(v.literal(true)),
});
export type RecordedLogin = Checked<typeof recordedLoginSchema>;

/** The timeout with which a host queries each of its front ends. */
export const LAST_LOGINS_MS = 1_000;

/** Appended to a GUID, it asks for the last login of a delegate to that mailbox. */
export const DELEGATE_SUFFIX = ' delegate';

/**
 * Takes GUIDs and addresses, and responds in their order with the owners' own last logins. The last release responds
 * with a delegate's if that is later.
 */
export const lastLoginsMethod = defineMethod('last-logins', {
  callers: commandHosts,
  timeoutMs: 2 * LAST_LOGINS_MS,
  request: v.array(v.string()),
  response: v.array(v.nullable(loginSchema)),
});

const copying = { callers: commandHosts, timeoutMs: 5_000, level: neededLevel.trackingCopies };

/** Responds with an id that changes when the host restarts. */
export const keepLoginsMethod = defineMethod('keep-logins', {
  ...copying,
  request: v.array(recordedLoginSchema),
  response: v.string(),
});

export const forgetLoginsMethod = defineMethod('forget-logins', { ...copying, request: v.object({ guid: text(64) }) });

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

export function isSameKind(one: LastLogin, other: LastLogin): boolean {
  return (['from', 'protocol', 'delegate', 'appPassword', 'passkey'] as const).every((key) => one[key] === other[key]);
}

/**
 * Newest first. Of logins that differ only in their time, the last is kept, because a phone logs in every minute.
 * Delegates never displace the owner's last login.
 */
export function recentLogins<T extends LastLogin>(logins: readonly T[]): readonly T[] {
  const sorted = logins.toSorted((one, other) => other.atMs - one.atMs);
  const latest = sorted.filter((login) => sorted.find((each) => isSameKind(each, login)) === login);
  const own = latest.findIndex(({ delegate }) => delegate === undefined);
  return latest.filter((_, index) => index === own || index < RECENT_LOGINS - Number(own >= RECENT_LOGINS));
}

export function latestLogin(logins: readonly (LastLogin | null | undefined)[]): LastLogin | null {
  return logins.reduce<LastLogin | null>((last, each) => (each && each.atMs > (last?.atMs ?? -1) ? each : last), null);
}
