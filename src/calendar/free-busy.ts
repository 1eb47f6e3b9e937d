/** Busy time (RFC 4791 7.10), and the VFREEBUSY requests and responses that carry it (RFC 6638 5). */

import ICAL from 'ical.js';
import { type Steps, stepThrough } from '../base/async/turns.ts';
import { unlessTooMany } from './budget.ts';
import type { CalendarObject } from './calendar-object.ts';
import { CALENDAR_HEADER, parseJcal, printProperties, wrap } from './content-lines.ts';
import type { TimeRange } from './filter-schema.ts';
import { type Jcal, type JcalProperty, jcalOf, keywordOf, parameterOf, propertiesOf, refusal, textOf } from './jcal.ts';
import { calendarLimits } from './limits.ts';
import { type Occurrence, Series } from './series.ts';
import { summarise } from './summary.ts';
import { printWall } from './wall-time.ts';
import { type FloatingZone, instantOf, utcProperty } from './zones.ts';

/** Strongest first. */
const BUSY_TYPES = ['BUSY-UNAVAILABLE', 'BUSY', 'BUSY-TENTATIVE'] as const;

export interface BusyPeriod extends TimeRange {
  readonly type: (typeof BUSY_TYPES)[number];
}

const bareAddress = (address: unknown): string =>
  String(address)
    .trim()
    .toLowerCase()
    .replace(/^mailto:/, '');

export const ownAddressSet = (addresses: readonly string[] = []): Set<string> => new Set(addresses.map(bareAddress));

/** Undefined if the event leaves its time free. */
export function busyTypeOf(event: Jcal, own: ReadonlySet<string>): BusyPeriod['type'] | undefined {
  const status = keywordOf(event, 'status');
  if (status === 'CANCELLED' || keywordOf(event, 'transp') === 'TRANSPARENT') return undefined;
  const attendee = propertiesOf(event, 'attendee').find((property) => own.has(bareAddress(property[3])));
  // Clients often list the organiser as an attendee who has not answered.
  const unanswered = attendee && !own.has(bareAddress(textOf(event, 'organizer'))) ? 'TENTATIVE' : 'ACCEPTED';
  const stated = parameterOf(attendee, 'partstat')?.toUpperCase() ?? 'NEEDS-ACTION';
  const answer = stated === 'NEEDS-ACTION' ? unanswered : stated;
  if (answer === 'DECLINED' || answer === 'DELEGATED') return undefined;
  if (status === 'TENTATIVE' || answer !== 'ACCEPTED') return 'BUSY-TENTATIVE';
  return keywordOf(event, 'x-microsoft-cdo-busystatus') === 'OOF' ? 'BUSY-UNAVAILABLE' : 'BUSY';
}

/**
 * Returns the busy periods, merged and clipped to the range. `ownAddresses` may have "mailto:". A series that is too
 * costly to expand counts as busy throughout, so that it cannot fail the whole request or cause a double booking.
 */
export function busyPeriods(
  object: CalendarObject,
  range: TimeRange,
  options: {
    floatingZone?: FloatingZone | undefined;
    ownAddresses?: readonly string[] | undefined;
    /** The recurrence ids of occurrences that do not count. */
    exceptIds?: TimeRange | undefined;
  } = {},
): BusyPeriod[] {
  if (object.componentType !== 'VEVENT') return [];
  const series = new Series(object, options.floatingZone);
  const own = ownAddressSet(options.ownAddresses);
  const { exceptIds: ids } = options;
  const counts = ({ startMs, recurrenceIdMs: idMs = startMs }: Occurrence): boolean =>
    ids === undefined || idMs < ids.startMs || idMs >= ids.endMs;
  let bounds: TimeRange | undefined;
  const throughout = (): TimeRange[] => {
    bounds ??= summarise(object);
    return [bounds];
  };
  const periods = object.components.flatMap((component) => {
    const type = busyTypeOf(jcalOf(component), own);
    if (type === undefined) return [];
    const spans = unlessTooMany<TimeRange[]>(
      () => series.touching(component, range).filter(counts).toArray(),
      throughout,
    );
    return spans.map(({ startMs, endMs }) => ({
      startMs: Math.max(startMs, range.startMs),
      endMs: Math.min(endMs, range.endMs),
      type,
    }));
  });
  return mergePeriods(periods);
}

/** Returns the periods in order and without overlaps. Where types overlap, the stronger one wins. */
export function mergePeriods(periods: readonly BusyPeriod[]): BusyPeriod[] {
  const edges = periods
    .filter(({ startMs, endMs }) => endMs > startMs)
    .flatMap(({ startMs, endMs, type }) => [
      { atMs: startMs, type, change: 1 },
      { atMs: endMs, type, change: -1 },
    ])
    .sort((a, b) => a.atMs - b.atMs);
  const open = { BUSY: 0, 'BUSY-TENTATIVE': 0, 'BUSY-UNAVAILABLE': 0 };
  const merged: BusyPeriod[] = [];
  for (const [index, edge] of edges.entries()) {
    open[edge.type] += edge.change;
    const endMs = edges[index + 1]?.atMs ?? edge.atMs;
    const type = BUSY_TYPES.find((candidate) => open[candidate] > 0);
    if (type === undefined || endMs === edge.atMs) continue;
    const last = merged.at(-1);
    if (last?.type === type && last.endMs === edge.atMs) last.endMs = endMs;
    else merged.push({ startMs: edge.atMs, endMs, type });
  }
  return merged;
}

interface FreeBusyHeader {
  readonly nowMs: number;
  readonly method?: string | undefined;
  readonly uid?: string | undefined;
  /** A URI, or a bare mail address. */
  readonly organiser?: string | undefined;
  readonly attendee?: string | undefined;
}

export function* printFreeBusy(
  periods: readonly BusyPeriod[],
  range: TimeRange,
  header: FreeBusyHeader,
): Steps<string> {
  const text = (name: string, value?: string): JcalProperty[] => (value ? [[name, {}, 'text', value]] : []);
  const address = (name: string, value?: string): JcalProperty[] =>
    value ? [[name, {}, 'cal-address', /^(\w+:|\/)/.test(value) ? value : `mailto:${value}`]] : [];
  const busy = ({ startMs, endMs, type }: BusyPeriod): JcalProperty => {
    return ['freebusy', { fbtype: type }, 'period', [`${printWall(startMs)}Z`, `${printWall(endMs)}Z`]];
  };
  let lines = printProperties([
    ...text('uid', header.uid),
    utcProperty('dtstamp', header.nowMs),
    utcProperty('dtstart', range.startMs),
    utcProperty('dtend', range.endMs),
    ...address('organizer', header.organiser),
    ...address('attendee', header.attendee),
  ]);
  const print = (from: number, to: number): void => {
    lines += printProperties(periods.slice(from, to).map(busy));
  };
  yield* stepThrough(periods.length, print, calendarLimits.periodsPerStep);
  const head = printProperties([...CALENDAR_HEADER, ...text('method', header.method)]);
  return wrap('vcalendar', head + wrap('vfreebusy', lines));
}

export interface FreeBusyRequest {
  readonly uid: string | undefined;
  /** The addresses are URIs, as the client wrote them. */
  readonly organiser: string;
  readonly attendees: readonly string[];
  readonly range: TimeRange;
}

/** Throws a Problem whose code is the precondition, 'valid-scheduling-message' for anything but such a request. */
export function parseFreeBusyRequest(text: string): FreeBusyRequest {
  const invalid = (state: string) => refusal(state, 'valid-scheduling-message');
  const root = new ICAL.Component(parseJcal(text));
  const [request, other] = root.getAllSubcomponents().filter(({ name }) => name !== 'vtimezone');
  if (keywordOf(jcalOf(root), 'method') !== 'REQUEST' || request?.name !== 'vfreebusy' || other !== undefined)
    throw invalid('it is not a REQUEST with one VFREEBUSY');
  const [startMs, endMs] = ['dtstart', 'dtend'].map((name) => instantOf(request.getFirstProperty(name)));
  if (startMs === undefined || endMs === undefined || endMs <= startMs)
    throw invalid('it needs a DTSTART before a DTEND');
  const organiser = textOf(jcalOf(request), 'organizer');
  const attendees = [...new Set(propertiesOf(jcalOf(request), 'attendee').map((property) => String(property[3])))];
  if (!organiser || attendees.length === 0) throw invalid('it needs an ORGANIZER and an ATTENDEE');
  if (attendees.length > calendarLimits.attendees)
    throw refusal(`it has more than ${calendarLimits.attendees} attendees`, 'max-attendees-per-instance');
  return { uid: textOf(jcalOf(request), 'uid'), organiser, attendees, range: { startMs, endMs } };
}
