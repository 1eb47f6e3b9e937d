/** When a single event, task or journal entry begins, and how long it lasts. */
import type ICAL from 'ical.js';
import { DAY_MS } from '../base/units.ts';
import { type Jcal, propertyOf } from './jcal.ts';
import { type Duration, parseDuration } from './wall-time.ts';
import { type CalendarTime, instantOfTime, readTime, toInstant, UTC, type Zone } from './zones.ts';

export interface Timing {
  readonly start: CalendarTime;
  readonly length: Duration;
}

export function endNameOf(component: Jcal): string {
  return component[0] === 'vtodo' ? 'due' : 'dtend';
}

/** Between zoned times the length is exact, for every occurrence (RFC 5545 3.8.5.3). */
export function lengthBetween(start: CalendarTime, end: CalendarTime): Duration {
  if (start.zone === undefined) return { wallMs: end.wallMs - start.wallMs, exactMs: 0 };
  return { wallMs: 0, exactMs: instantOfTime(end, start.zone) - instantOfTime(start, UTC) };
}

/** A task without DTSTART is placed at its DUE. An end that is not after the start counts as absent. */
export function timingOf(component: Jcal, root: ICAL.Component): Timing | undefined {
  const isTask = component[0] === 'vtodo';
  const end = propertyOf(component, endNameOf(component));
  const anchor =
    propertyOf(component, 'dtstart') ?? (isTask ? end : undefined) ?? propertyOf(component, 'recurrence-id');
  if (anchor === undefined) return undefined;
  const start = readTime(anchor, root);
  const length = end
    ? lengthBetween(start, readTime(end, root))
    : parseDuration(propertyOf(component, 'duration')?.[3]);
  if (length !== undefined && length.wallMs + length.exactMs > 0) return { start, length };
  return { start, length: { wallMs: start.isDate && !isTask ? DAY_MS : 0, exactMs: 0 } };
}

export function spanOf({ start, length }: Timing, floating: Zone): { startMs: number; endMs: number } {
  const startMs = instantOfTime(start, floating);
  const baseMs = length.wallMs === 0 ? startMs : toInstant(start.zone ?? floating, start.wallMs + length.wallMs);
  return { startMs, endMs: Math.max(startMs, baseMs + length.exactMs) };
}
