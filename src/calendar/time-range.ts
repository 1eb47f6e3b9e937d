/** Whether a component overlaps a time range, by the tables of RFC 4791 9.9. */
import type ICAL from 'ical.js';
import { DAY_MS } from '../base/units.ts';
import type { TimeRange } from './filter-schema.ts';
import { type Jcal, jcalOf, parameterOf, propertyOf, textOf } from './jcal.ts';
import { overlaps } from './occurrences.ts';
import type { Occurrence, Series } from './series.ts';
import { timingOf } from './timing.ts';
import { parseDuration } from './wall-time.ts';
import { instantOf, toInstant, toWall } from './zones.ts';

/** The test for the occurrences of a component. */
export function overlapTest(component: Jcal, range: TimeRange): (span: TimeRange) => boolean {
  if (component[0] !== 'vtodo') return (span) => overlaps(span, range);
  const [start, due, duration] = ['dtstart', 'due', 'duration'].map((name) => propertyOf(component, name));
  const reaches = (span: TimeRange) => range.endMs > span.startMs || range.endMs >= span.endMs;
  if (start && due) return (span) => (range.startMs < span.endMs || range.startMs <= span.startMs) && reaches(span);
  if (start && duration) return (span) => range.startMs <= span.endMs && reaches(span);
  if (due) return (span) => range.startMs < span.endMs && range.endMs >= span.endMs;
  return (span) => overlaps(span, range);
}

function undatedTaskOverlaps(task: ICAL.Component, range: TimeRange): boolean {
  const [created, completed] = ['created', 'completed'].map((name) => instantOf(task.getFirstProperty(name)));
  if (completed === undefined) return created === undefined || range.endMs > created;
  const both = [completed, created ?? completed];
  return range.startMs <= Math.max(...both) && range.endMs >= Math.min(...both);
}

export function componentOverlaps(series: Series, component: ICAL.Component, range: TimeRange): boolean {
  const jcal = jcalOf(component);
  if (jcal[0] === 'vtodo' && !timingOf(jcal, series.root)) return undatedTaskOverlaps(component, range);
  return series.touching(component, range).some(overlapTest(jcal, range));
}

export function alarmOverlaps(series: Series, alarm: ICAL.Component, range: TimeRange): boolean {
  const jcal = jcalOf(alarm);
  const pause = parseDuration(textOf(jcal, 'duration'));
  const pauseMs = Math.max(0, pause ? pause.wallMs + pause.exactMs : 0);
  const repeats = pauseMs > 0 ? Math.max(0, Number(textOf(jcal, 'repeat')) || 0) : 0;
  const rings = (firstMs: number): boolean => {
    const missed = firstMs >= range.startMs ? 0 : Math.ceil((range.startMs - firstMs) / pauseMs);
    return missed <= repeats && firstMs + missed * pauseMs < range.endMs;
  };
  const offset = parseDuration(textOf(jcal, 'trigger'));
  if (offset === undefined) {
    const atMs = instantOf(alarm.getFirstProperty('trigger'), series.floating);
    return atMs !== undefined && rings(atMs);
  }
  const isFromEnd = parameterOf(propertyOf(jcal, 'trigger'), 'related')?.toUpperCase() === 'END';
  series.budget.spend(jcalOf(alarm.parent)[1].length >> 3);
  const zone = timingOf(jcalOf(alarm.parent), series.root)?.start.zone ?? series.floating;
  const triggerOf = ({ startMs, endMs }: Occurrence): number => {
    const baseMs = isFromEnd ? endMs : startMs;
    return (offset.wallMs === 0 ? baseMs : toInstant(zone, toWall(zone, baseMs) + offset.wallMs)) + offset.exactMs;
  };
  const offsetMs = offset.wallMs + offset.exactMs;
  const near = {
    startMs: range.startMs - offsetMs - repeats * pauseMs - DAY_MS,
    endMs: range.endMs - offsetMs + DAY_MS,
  };
  return series.touching(alarm.parent, near).some((occurrence) => rings(triggerOf(occurrence)));
}
