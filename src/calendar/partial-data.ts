/** The calendar-data of a report (RFC 4791 9.6): chosen parts, expanded occurrences, or only the relevant overrides. */
import type ICAL from 'ical.js';
import type { Steps } from '../base/async/turns.ts';
import { tooManyInstances } from './budget.ts';
import type { CalendarObject } from './calendar-object.ts';
import { printJcal, printProperties, wrap } from './content-lines.ts';
import type { CompSelection, DataRequest, TimeRange } from './filter-schema.ts';
import { type Jcal, type JcalProperty, jcalOf, parameterOf, propertyOf } from './jcal.ts';
import { calendarLimits } from './limits.ts';
import { SERIES_PROPERTIES, SPAN_PROPERTIES } from './occurrences.ts';
import { type Occurrence, Series } from './series.ts';
import { componentOverlaps, overlapTest } from './time-range.ts';
import { endNameOf, spanOf, timingOf } from './timing.ts';
import { printWall } from './wall-time.ts';
import { type CalendarTime, type FloatingZone, instantOfTime, readTime, toWall, UTC, utcProperty } from './zones.ts';

/** A selection with its names in lower case. An absent map selects all. */
interface Selection {
  readonly withoutValue?: Map<string, boolean> | undefined;
  readonly children?: Map<string, Selection> | undefined;
}

function readSelection({ props, comps }: CompSelection): Selection {
  return {
    withoutValue: props && new Map(props.map(({ name, noValue }) => [name.toLowerCase(), noValue === true])),
    children: comps && new Map(comps.map((comp) => [comp.name.toLowerCase(), readSelection(comp)])),
  };
}

function childSelection({ children }: Selection, name: string): Selection | undefined {
  return children === undefined ? {} : children.get(name);
}

function selectProperties(properties: JcalProperty[], { withoutValue }: Selection): JcalProperty[] {
  const kept = properties.filter(([name]) => withoutValue?.has(name) ?? true);
  return kept.map((one) => (withoutValue?.get(one[0]) ? [one[0], one[1], one[2]] : one));
}

function select([name, properties, children]: Jcal, selection: Selection): Jcal {
  const kept = children.flatMap((child) => {
    const inner = childSelection(selection, child[0]);
    return inner === undefined ? [] : [select(child, inner)];
  });
  return [name, selectProperties(properties, selection), kept];
}

/** Expanded data has no VTIMEZONE, so nothing in it may name one. */
function withoutZones([name, properties, children]: Jcal, root: ICAL.Component): Jcal {
  const converted = properties.map((property): JcalProperty => {
    if (property[2] !== 'date-time' || parameterOf(property, 'tzid') === undefined) return property;
    return utcProperty(property[0], instantOfTime(readTime(property, root), UTC));
  });
  return [name, converted, children.map((child) => withoutZones(child, root))];
}

/** Dates and floating times stay as they are. */
function timeProperty(name: string, form: CalendarTime, instantMs: number, floating = UTC): JcalProperty {
  if (form.zone !== undefined) return utcProperty(name, instantMs);
  return [name, {}, form.isDate ? 'date' : 'date-time', printWall(toWall(floating, instantMs), form.isDate)];
}

/** Returns a printer for a component's occurrences, which serialises their shared properties only once. */
function occurrencePrinter(series: Series, source: Jcal, form: CalendarTime, selection: Selection) {
  const own = source[1].filter(([name]) => !SERIES_PROPERTIES.has(name) && !SPAN_PROPERTIES.has(name));
  const [, properties, children] = select(withoutZones([source[0], own, source[2]], series.root), selection);
  const [head, tail] = [printProperties(properties), children.map(printJcal).join('')];
  const [endName, id] = [endNameOf(source), propertyOf(source, 'recurrence-id')];
  const idForm = series.timing?.start ?? (id ? readTime(id, series.root) : form);
  const [hasEnd, hasDuration] = [propertyOf(source, endName), propertyOf(source, 'duration')];
  const hasStart = !(endName === 'due' && hasEnd) || propertyOf(source, 'dtstart') !== undefined;
  return ({ recurrenceIdMs, startMs, endMs }: Occurrence): string => {
    const times = hasStart ? [timeProperty('dtstart', form, startMs, series.floating)] : [];
    if (source[0] !== 'vjournal' && (hasEnd || hasDuration || endMs > startMs))
      times.push(timeProperty(endName, form, endMs, series.floating));
    if (recurrenceIdMs !== undefined) times.push(timeProperty('recurrence-id', idForm, recurrenceIdMs));
    return wrap(source[0], head + printProperties(selectProperties(times, selection)) + tail);
  };
}

function* expand(object: CalendarObject, series: Series, range: TimeRange, selection: Selection): Steps<string> {
  const printed: { startMs: number; text: string }[] = [];
  let characters = 0;
  for (const component of object.components) {
    const source = jcalOf(component);
    const form = timingOf(source, object.root)?.start;
    if (form === undefined) {
      const text = printJcal(select(withoutZones(source, object.root), selection));
      if (componentOverlaps(series, component, range)) printed.push({ startMs: 0, text });
      continue;
    }
    let print: ((occurrence: Occurrence) => string) | undefined;
    for (const occurrence of series.touching(component, range).filter(overlapTest(source, range))) {
      print ??= occurrencePrinter(series, source, form, selection);
      const text = print(occurrence);
      characters += text.length;
      const count = printed.push({ startMs: occurrence.startMs, text });
      if (count > calendarLimits.instances || characters > calendarLimits.expandedCharacters)
        throw tooManyInstances('its occurrences in the range are too many or too large');
      if (count % calendarLimits.occurrencesPerStep === 0) yield;
    }
  }
  printed.sort((a, b) => a.startMs - b.startMs);
  return printed.map(({ text }) => text).join('');
}

/** An override matters if its present or its original time is in the range (RFC 4791 9.6.6). */
function irrelevantOverrides(series: Series, range: TimeRange): Set<Jcal> {
  const irrelevant = [...series.overrideIds].filter(([override, id]) => {
    if (series.stretches.has(override) || componentOverlaps(series, override, range)) return false;
    if (series.timing === undefined) return true;
    const { start, length } = series.timing;
    const original = spanOf({ start: { ...start, wallMs: toWall(start.zone ?? UTC, id) }, length }, series.floating);
    return !overlapTest(jcalOf(override), range)(original);
  });
  return new Set(irrelevant.map(([override]) => jcalOf(override)));
}

/** Throws Problem('max-instances') if an expansion is too large. */
export function* selectData(
  object: CalendarObject,
  request: DataRequest,
  floatingZone: FloatingZone = 'UTC',
): Steps<string> {
  const [name, properties, children] = jcalOf(object.root);
  const selection = request.comp ? readSelection(request.comp) : {};
  if (request.expand !== undefined) {
    const inner = childSelection(selection, object.componentType.toLowerCase());
    const body = inner ? yield* expand(object, new Series(object, floatingZone), request.expand, inner) : '';
    return wrap(name, printProperties(selectProperties(properties, selection)) + body);
  }
  const range = request.limitRecurrenceSet;
  const omitted = range && irrelevantOverrides(new Series(object, floatingZone), range);
  return printJcal(select([name, properties, children.filter((child) => !omitted?.has(child))], selection));
}
