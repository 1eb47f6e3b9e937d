/** Wall times: what a clock shows, counted in milliseconds as if it were in UTC. */
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from '../base/units.ts';

/** The Gregorian calendar repeats after 400 years. */
export const CYCLE_MS = 146_097 * DAY_MS;
export const FIRST_WALL_MS = Date.parse('0000-01-01T00:00:00Z');
export const LAST_WALL_MS = Date.parse('9999-12-31T23:59:59Z');

/** `month` counts from 0 and may overflow. Date.UTC alone would move the years below 100. */
export function wallOfDate(year: number, month: number, day = 1): number {
  return Date.UTC(year + 400, month, day) - CYCLE_MS;
}

export function startOfDay(wallMs: number): number {
  return Math.floor(wallMs / DAY_MS) * DAY_MS;
}

const TIME = /^(\d{4})-(0[1-9]|1[0-2])-(\d\d)(?:T([01]\d|2[0-3]):([0-5]\d):([0-5]\d|60)Z?)?$/;

/** Reads jCal's 2027-03-28 or 2027-03-28T09:00:00, with or without Z. Anything else gives NaN. */
export function parseWall(text: unknown): number {
  const match = typeof text === 'string' ? TIME.exec(text) : null;
  if (match === null) return Number.NaN;
  const [year, month, day] = [Number(match[1]), Number(match[2]), Number(match[3])];
  const dateMs = wallOfDate(year, month - 1, day);
  if (day === 0 || (day > 28 && dateMs >= wallOfDate(year, month))) return Number.NaN;
  if (match[4] === undefined) return dateMs;
  return dateMs + Number(match[4]) * HOUR_MS + Number(match[5]) * MINUTE_MS + Number(match[6]) * SECOND_MS;
}

/** In jCal's form, without Z. */
export function printWall(wallMs: number, isDate = false): string {
  const printable = Math.min(Math.max(wallMs, FIRST_WALL_MS), LAST_WALL_MS);
  return new Date(printable).toISOString().slice(0, isDate ? 10 : 19);
}

/** Days and weeks follow the wall clock; hours, minutes and seconds are exact (RFC 5545 3.3.6). */
export interface Duration {
  readonly wallMs: number;
  readonly exactMs: number;
}

const DURATION = /^([+-]?)P(?:(\d{1,6})W)?(?:(\d{1,7})D)?(?:T(?:(\d{1,8})H)?(?:(\d{1,9})M)?(?:(\d{1,11})S)?)?$/;

export function parseDuration(text: unknown): Duration | undefined {
  const match = typeof text === 'string' ? DURATION.exec(text) : null;
  if (match === null || !/\d/.test(match[0])) return undefined;
  const part = (index: number): number => (match[1] === '-' ? -1 : 1) * Number(match[index] ?? 0);
  return {
    wallMs: (part(2) * 7 + part(3)) * DAY_MS,
    exactMs: part(4) * HOUR_MS + part(5) * MINUTE_MS + part(6) * SECOND_MS,
  };
}
