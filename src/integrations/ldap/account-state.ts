/**
 * Reads from a directory entry whether its account is enabled, because a login by app password has nothing to bind
 * with. Each kind of directory has its own attributes. A lockout after wrong passwords is ignored: any stranger can
 * cause one.
 */

import type { Entry } from 'ldapts';
import { DAY_MS } from '../../base/units.ts';
import { valuesOf } from './ldap-entries.ts';

/** Active Directory counts tenths of microseconds since 1601. */
const EPOCH_OF_1601_MS = Date.UTC(1601, 0, 1);
const ACCOUNT_DISABLE = 2;
/** The value that means a permanent lock, until an administrator lifts it (draft-behera-ldap-password-policy). */
const LOCKED_FOR_GOOD = /^00000101/;

const endsWhen: Readonly<Record<string, (value: string, nowMs: number) => boolean>> = {
  userAccountControl: (flags) => (Number(flags) & ACCOUNT_DISABLE) !== 0,
  accountExpires: (ticks, nowMs) => Number(ticks) > 0 && EPOCH_OF_1601_MS + Number(ticks) / 10_000 <= nowMs,
  pwdAccountLockedTime: (time) => LOCKED_FOR_GOOD.test(time),
  pwdEndTime: hasPassed,
  krbPrincipalExpiration: hasPassed,
  shadowExpire: (days, nowMs) => Number(days) > 0 && Number(days) * DAY_MS <= nowMs,
  nsAccountLock: isTrue,
  loginDisabled: isTrue,
};

/** Most of these are operational attributes, which a server returns only if they are requested by name. */
export const stateAttributes: readonly string[] = ['sAMAccountName', ...Object.keys(endsWhen)];

export function isEnabled(entry: Entry, nowMs: number): boolean {
  const has = (name: string): boolean => valuesOf(entry, name).length > 0;
  // Every Active Directory account has this attribute. Without read access to it, a disabled account goes unnoticed.
  if (has('sAMAccountName') && !has('userAccountControl')) return false;
  return !hasEnded(entry, nowMs);
}

export function hasEnded(entry: Entry, nowMs: number): boolean {
  return Object.entries(endsWhen).some(([name, ends]) => valuesOf(entry, name).some((value) => ends(value, nowMs)));
}

function isTrue(value: string): boolean {
  return value.toLowerCase() === 'true';
}

/** RFC 4517 3.3.13, to the minute. A time that cannot be read counts as passed. */
function hasPassed(time: string, nowMs: number): boolean {
  const [, year, month, day, hour, minute = '00'] = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)?/.exec(time) ?? [];
  const [, zoneHours, zoneMinutes = '00'] = /([+-]\d\d)(\d\d)?$/.exec(time) ?? [];
  const zone = zoneHours === undefined ? 'Z' : `${zoneHours}:${zoneMinutes}`;
  return !(Date.parse(`${year}-${month}-${day}T${hour}:${minute}${zone}`) > nowMs);
}
