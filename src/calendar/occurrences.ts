/** The occurrences of an object within a time range, and single occurrences by their RECURRENCE-ID. */
import ICAL from 'ical.js';
import { Problem } from '../base/problem.ts';
import { tooManyInstances } from './budget.ts';
import type { CalendarObject } from './calendar-object.ts';
import type { TimeRange } from './filter-schema.ts';
import { deepCopy, type JcalProperty, jcalOf, propertyOf } from './jcal.ts';
import { calendarLimits } from './limits.ts';
import { type Occurrence, Series } from './series.ts';
import { endNameOf, spanOf, timingOf } from './timing.ts';
import { type FloatingZone, propertyLike, readTime, toWall, UTC } from './zones.ts';

export type { Occurrence };

/** The properties that an occurrence does not inherit from its series. */
export const SERIES_PROPERTIES = new Set(['rrule', 'rdate', 'exrule', 'exdate', 'recurrence-id']);
export const SPAN_PROPERTIES = new Set(['dtstart', 'dtend', 'due', 'duration']);

/** A span without length overlaps a range that contains its start (RFC 4791 9.9). */
export function overlaps(span: TimeRange, range: TimeRange): boolean {
  return span.startMs < range.endMs && (span.endMs > range.startMs || span.startMs >= range.startMs);
}

/**
 * Returns the occurrences by start time, including cancelled ones. Throws Problem('max-instances') if there are too
 * many.
 */
export function occurrences(
  object: CalendarObject,
  range: TimeRange,
  floatingZone: FloatingZone = 'UTC',
): Occurrence[] {
  const series = new Series(object, floatingZone);
  const found: Occurrence[] = [];
  for (const component of object.components) {
    for (const occurrence of series.touching(component, range)) {
      if (overlaps(occurrence, range) && found.push(occurrence) > calendarLimits.instances)
        throw tooManyInstances(`it has more than ${calendarLimits.instances} occurrences in the range`);
    }
  }
  return found.sort((a, b) => a.startMs - b.startMs);
}

/** Undefined if the series has no such occurrence, or excludes it. */
export function occurrenceAt(
  object: CalendarObject,
  recurrenceIdMs: number,
  floatingZone: FloatingZone = 'UTC',
): Occurrence | undefined {
  return new Series(object, floatingZone).at(recurrenceIdMs);
}

/** DTSTART and the end of an occurrence whose floating zone is UTC, in the form of its component. */
export function spanProperties({ component, startMs, endMs }: Occurrence, root: ICAL.Component): JcalProperty[] {
  const source = jcalOf(component);
  const endName = endNameOf(source);
  const [start, end, duration] = ['dtstart', endName, 'duration'].map((name) => propertyOf(source, name));
  const model = start ?? end ?? propertyOf(source, 'recurrence-id');
  const timing = timingOf(source, root);
  if (model === undefined || timing === undefined) return [];
  if (start === undefined && endName === 'due') return [propertyLike(model, root, 'due', startMs)];
  const moved = { ...timing.start, wallMs: toWall(timing.start.zone ?? UTC, startMs) };
  const hasUsualLength = spanOf({ ...timing, start: moved }, UTC).endMs === endMs;
  const begin = propertyLike(model, root, 'dtstart', startMs);
  if (end === undefined && hasUsualLength) return duration ? [begin, structuredClone(duration)] : [begin];
  const isZoned = end !== undefined && timing.start.zone !== undefined && readTime(end, root).zone !== undefined;
  return [begin, propertyLike(isZoned ? end : model, root, endName, endMs)];
}

/**
 * The existing override, or a new one that is not yet part of the object. Throws Problem('no-such-occurrence') if the
 * series has no such occurrence.
 */
export function overrideFor(
  object: CalendarObject,
  recurrenceIdMs: number,
  series = new Series(object),
): ICAL.Component {
  const occurrence = series.at(recurrenceIdMs);
  if (occurrence && series.overrideIds.get(occurrence.component) === recurrenceIdMs) return occurrence.component;
  const master = object.master && jcalOf(object.master);
  const model = master && (propertyOf(master, 'dtstart') ?? propertyOf(master, 'due'));
  if (occurrence === undefined || model === undefined)
    throw new Problem('no-such-occurrence', 'Cannot find the occurrence: the series has changed. Reload the calendar.');
  const [name, properties, children] = deepCopy(jcalOf(occurrence.component));
  const kept = properties.filter(([key]) => !SERIES_PROPERTIES.has(key) && !SPAN_PROPERTIES.has(key));
  const id = propertyLike(model, object.root, 'recurrence-id', recurrenceIdMs);
  return new ICAL.Component([name, [...kept, id, ...spanProperties(occurrence, object.root)], children]);
}
