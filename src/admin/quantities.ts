/**
 * Sizes, durations and times as people write them, so that each command understands the same: what
 * another program, an old habit from Exchange or our own tables print can be typed back. A number without
 * a unit is what the parameter says it is.
 */
import { DAY_MS, GIB, HOUR_MS, KIB, MIB, MINUTE_MS, SECOND_MS } from '../base/units.ts';
import { UNLIMITED } from '../settings/setting.ts';

const UNITS: Readonly<Record<string, number>> = { '': 1, K: KIB, M: MIB, G: GIB, T: KIB * GIB };
const SIZE = /^(\d{1,12}(?:\.\d{1,6})?) ?([KMGT]?)(?:i?B)?$/i;

const TIME_UNITS: Readonly<Record<string, number>> = { s: SECOND_MS, m: MINUTE_MS, h: HOUR_MS, d: DAY_MS };
const AMOUNT = /^(\d{1,6}(?:\.\d{1,6})?) ?(s|sec|seconds?|m|min|minutes?|h|hours?|d|days?|w|weeks?)$/i;
/** As .NET prints a time span: days, then hours, minutes and seconds. */
const SPAN = /^(?:(\d{1,5})\.)?(\d{1,2}):([0-5]\d)(?::([0-5]\d))?$/;

/** `900MB`, `1.5 GB`, `15M`, `2GiB` or a number of bytes; K is 1,024. undefined: it is none of these. */
export function parseSize(text: string): number | undefined {
  const [, count, unit = ''] = SIZE.exec(text.trim()) ?? [];
  if (count === undefined) return undefined;
  const sizeBytes = Math.round(Number(count) * (UNITS[unit.toUpperCase()] ?? 1));
  return Number.isSafeInteger(sizeBytes) ? sizeBytes : undefined;
}

/** `7d`, `12h`, `2 weeks`, `7.00:00:00`, or a number of `unitMs`. undefined: it is none of these. */
export function parseDuration(text: string, unitMs: number): number | undefined {
  const trimmed = text.trim();
  if (/^\d{1,6}$/.test(trimmed)) return Number(trimmed) * unitMs;
  const [, count, unit = ''] = AMOUNT.exec(trimmed) ?? [];
  if (count !== undefined) {
    const first = unit.charAt(0).toLowerCase();
    return Math.round(Number(count) * (first === 'w' ? 7 * DAY_MS : (TIME_UNITS[first] ?? 0)));
  }
  const [whole, days = '0', hours, minutes, seconds = '0'] = SPAN.exec(trimmed) ?? [];
  if (whole === undefined || Number(hours) > 23) return undefined;
  return Number(days) * DAY_MS + Number(hours) * HOUR_MS + Number(minutes) * MINUTE_MS + Number(seconds) * SECOND_MS;
}

/** As Exchange does, `1.02:30:00`; `parseDuration` reads it. Whole seconds. */
export function printDuration(durationMs: number): string {
  const days = Math.floor(durationMs / DAY_MS);
  const time = new Date(durationMs % DAY_MS).toISOString().slice(11, 19);
  return days === 0 ? time : `${days}.${time}`;
}

/** `1.9 s`; `parseDuration` reads it. */
export function printSeconds(durationMs: number): string {
  return `${durationMs / SECOND_MS} s`;
}

const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?) ?(Z|UTC|[+-]\d\d:?\d\d)$/i;

/**
 * ISO 8601, also with a space as our tables print it. Refused are a time without a zone, which may be the caller's, the
 * host's or UTC, and a day alone, which may mean its beginning or its end. Milliseconds since 1970, or undefined.
 */
export function parseTime(text: string): number | undefined {
  const [, day, time, zone = 'Z'] = TIME.exec(text.trim()) ?? [];
  const offset = /^(z|utc)$/i.test(zone) ? 'Z' : zone;
  const timeMs = Date.parse(`${day}T${time}${offset}`);
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

/** Null where nothing is set. */
export function printSize(sizeBytes: number | null): string | null {
  if (sizeBytes === null) return null;
  if (sizeBytes === UNLIMITED) return 'unlimited';
  const fits = ([, bytes]: [string, number]) => sizeBytes >= bytes && sizeBytes % bytes === 0;
  const [unit, unitBytes] = Object.entries(UNITS).findLast(fits) ?? ['', 1];
  return `${sizeBytes / unitBytes}${unit}B`;
}

/** The start of a day such as `2026-12-24`, in UTC. */
export function parseDay(text: string): number | undefined {
  return /^\d{4}-\d\d-\d\d$/.test(text) ? parseTime(`${text}T00:00:00Z`) : undefined;
}
