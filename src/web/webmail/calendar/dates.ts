/** Days, as `YYYY-MM-DD`, and times in the browser's zone. A day has 23 to 25 hours, so none is added as 24. */

export const MINUTE_MS = 60_000;
export const DAY_MINUTES = 24 * 60;
export const DAY_MS = DAY_MINUTES * MINUTE_MS;

/** The end is exclusive. An all-day span begins and ends at midnight. */
export interface Span {
  readonly startMs: number;
  readonly endMs: number;
  readonly isAllDay: boolean;
  /** The user chose a time that the clock skips. A series keeps that time on its other days. */
  readonly isStartSkipped?: boolean | undefined;
}

const utcMs = (day: string): number => Date.parse(`${day}T00:00Z`);
const utcDay = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** Within the years that the server accepts. */
export function isDay(text: string): boolean {
  return /^(1[1-9]|[2-8]\d)\d\d-\d\d-\d\d$/.test(text) && !Number.isNaN(utcMs(text)) && utcDay(utcMs(text)) === text;
}

export function dayOf(ms: number): string {
  const date = new Date(ms);
  return utcDay(Date.UTC(date.getFullYear(), date.getMonth(), date.getDate()));
}

/** The minutes since midnight on the wall clock. */
export function minutesOf(ms: number): number {
  return new Date(ms).getHours() * 60 + new Date(ms).getMinutes();
}

/** When the clock shows `minutes` on that day. They may be negative, or more than a day. */
export function timeOn(day: string, minutes = 0): number {
  const date = new Date(utcMs(day));
  return new Date(date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate(), 0, minutes).getTime();
}

export function addDays(day: string, days: number): string {
  return utcDay(utcMs(day) + days * DAY_MS);
}

export function daysBetween(from: string, to: string): number {
  return (utcMs(to) - utcMs(from)) / DAY_MS;
}

/** The first day of the month, `months` later. */
export function monthStart(day: string, months = 0): string {
  return utcDay(Date.UTC(Number(day.slice(0, 4)), Number(day.slice(5, 7)) - 1 + months));
}

/** Sunday is 0. */
export function weekdayOf(day: string): number {
  return new Date(utcMs(day)).getUTCDay();
}

export function isInLastWeek(day: string): boolean {
  return addDays(day, 7).slice(5, 7) !== day.slice(5, 7);
}

export function weekStart(day: string, firstWeekday: number): string {
  return addDays(day, -((weekdayOf(day) - firstWeekday + 7) % 7));
}

/** The ISO 8601 number of the week that has most of the seven days from `first` on. */
export function weekNumber(first: string): number {
  const thursday = addDays(weekStart(addDays(first, 3), 1), 3);
  return Math.floor(daysBetween(`${thursday.slice(0, 4)}-01-01`, thursday) / 7) + 1;
}

export function daysFrom(first: string, length: number): string[] {
  return Array.from({ length }, (_, at) => addDays(first, at));
}

export function lastDayOf({ startMs, endMs }: Span): string {
  return dayOf(Math.max(startMs, endMs - 1));
}

export function spanOfDays(first: string, last: string): Span {
  return { startMs: timeOn(first), endMs: timeOn(addDays(last, 1)), isAllDay: true };
}

/** The length is exact, because the clock may skip the hour after the start. */
export function spanAt(day: string, minutes: number, lengthMinutes: number): Span {
  const startMs = timeOn(day, minutes);
  return { startMs, endMs: startMs + lengthMinutes * MINUTE_MS, isAllDay: false };
}

function shifted(ms: number, days: number, minutes: number): number {
  return timeOn(addDays(dayOf(ms), days), minutesOf(ms) + minutes);
}

/** Moves a span by days and wall clock minutes. A timed span keeps its exact length. */
export function moveSpan(span: Span, days: number, minutes: number): Span {
  if (span.isAllDay) return spanOfDays(addDays(dayOf(span.startMs), days), addDays(lastDayOf(span), days));
  const startMs = shifted(span.startMs, days, minutes);
  const isStartSkipped = (minutesOf(span.startMs) + minutes - minutesOf(startMs)) % DAY_MINUTES !== 0;
  const endMs = startMs + span.endMs - span.startMs;
  return { startMs, endMs, isAllDay: false, ...(isStartSkipped && { isStartSkipped }) };
}

/** Moves the end, but not below one day or `leastMinutes`. */
export function resizeSpan(span: Span, days: number, minutes: number, leastMinutes: number): Span {
  const { startMs, isAllDay } = span;
  const leastMs = isAllDay ? timeOn(addDays(dayOf(startMs), 1)) : startMs + leastMinutes * MINUTE_MS;
  const endMs = isAllDay ? timeOn(addDays(lastDayOf(span), days + 1)) : shifted(span.endMs, days, minutes);
  return { startMs, endMs: Math.max(leastMs, endMs), isAllDay };
}

export const browserZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone;

const offsetFormats = new Map<string, Intl.DateTimeFormat>();

function offsetMs(timeZone: string, ms: number): number {
  const format =
    offsetFormats.get(timeZone) ?? new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  offsetFormats.set(timeZone, format);
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format(ms)) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
}

/** `YYYY-MM-DDTHH:MM` */
export function wallTimeIn(zone: string, ms: number): string {
  return new Date(ms + offsetMs(zone, ms)).toISOString().slice(0, 16);
}

/** A time that occurs twice means the first, and a missing time uses the offset before the gap (RFC 5545 3.3.5). */
export function instantIn(zone: string, wallTime: string): number {
  const wallMs = Date.parse(`${wallTime}Z`);
  const offsets = [offsetMs(zone, wallMs - DAY_MS), offsetMs(zone, wallMs + DAY_MS)] as const;
  return wallMs - (offsets.find((offset) => offsetMs(zone, wallMs - offset) === offset) ?? offsets[0]);
}
