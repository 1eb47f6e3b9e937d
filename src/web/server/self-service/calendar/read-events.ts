/** Expands a calendar's events for a view, and reads one event for its form. */
import { setImmediate } from 'node:timers/promises';
import { isProblem, Problem } from '../../../../base/problem.ts';
import { type CalendarObject, parseCalendarObject } from '../../../../calendar/calendar-object.ts';
import { type Editor, plainIdsBefore } from '../../../../calendar/editing/edit-event.ts';
import { knownZone } from '../../../../calendar/editing/event-times.ts';
import type { Attendee, EventFields } from '../../../../calendar/editing/fields.ts';
import { alarmReader, attendeeOf, isPrivate, readEvent, standingOf } from '../../../../calendar/editing/read-event.ts';
import { followingPart, isFirstOccurrence } from '../../../../calendar/editing/split-series.ts';
import type { TimeRange } from '../../../../calendar/filter-schema.ts';
import { type Jcal, jcalOf, propertiesOf, textOf } from '../../../../calendar/jcal.ts';
import { type Occurrence, occurrences } from '../../../../calendar/occurrences.ts';
import type { Zone } from '../../../../calendar/zones.ts';
import type { DavClient } from '../../../../dav/front/dav-client.ts';
import type { ListedObject, Target } from '../../../../dav/protocol.ts';
import type { Visit } from '../action.ts';
import { davUser, targetOf } from './dav-user.ts';
import type { EventRequest } from './event-requests.ts';
import { calendarActionLimits as limits } from './limits.ts';

export async function ownerOf(dav: DavClient, { user, owner }: Target): Promise<Editor['owner']> {
  const { name, address, aliases } = (await dav.call('home', { user, owner })).principal;
  return { name, addresses: [address, ...aliases].map((each) => each.toLowerCase()) };
}

/** An attendee's reply changes the ETag, but not the Schedule-Tag. */
export function versionOf({ etag, scheduleTag }: Pick<ListedObject, 'etag' | 'scheduleTag'>): string {
  return scheduleTag ?? etag;
}

type StoredEvent = ListedObject & { readonly object: CalendarObject };

export async function findEvent(
  dav: DavClient,
  target: Target,
  name: string,
  component = 'VEVENT',
): Promise<StoredEvent | undefined> {
  const [found] = await dav.call('get', { ...target, names: [name], data: {} });
  return found?.component === component ? { ...found, object: parseCalendarObject(found.text ?? '') } : undefined;
}

export function eventGone(): never {
  throw new Problem('EventNotFound', 'Cannot find the event: it has been deleted or moved.');
}

export async function eventDetails(visit: Visit, { collection, name, recurrenceIdMs, zone }: EventRequest<'read'>) {
  const stored = (await findEvent(visit.dav, targetOf(visit, collection), name)) ?? eventGone();
  const following = recurrenceIdMs === undefined ? null : readFollowing(stored.object, recurrenceIdMs, knownZone(zone));
  return { version: versionOf(stored), ...readEvent(stored.object, recurrenceIdMs, knownZone(zone)), following };
}

/** The series from this occurrence on. Null if it cannot be split there. */
function readFollowing(object: CalendarObject, recurrenceIdMs: number, zone: Zone): EventFields | null {
  try {
    const { whole, occurrence } = readEvent(
      followingPart(object, recurrenceIdMs, object.uid, []),
      recurrenceIdMs,
      zone,
    );
    if (whole === null) return null;
    const { startMs, endMs, isAllDay } = occurrence?.time ?? whole.time;
    const isMoved = startMs !== whole.time.startMs || endMs !== whole.time.endMs;
    const splits = !isFirstOccurrence(object, recurrenceIdMs);
    const keepsAnswers = plainIdsBefore(object, recurrenceIdMs) !== undefined;
    const time = { ...whole.time, startMs, endMs, isAllDay };
    const { attendees } = readEvent(object, undefined, zone).whole ?? whole;
    return { ...whole, time, attendees, later: { splits, keepsAnswers, usualTime: isMoved ? whole.time : undefined } };
  } catch (error) {
    if (isProblem(error)) return null;
    throw error;
  }
}

/** Tells rooms from people. Many clients do not mark a room with CUTYPE. */
export async function roomTest(visit: Visit): Promise<(attendee: Pick<Attendee, 'address' | 'isRoom'>) => boolean> {
  const rooms = await visit.addressList.search(davUser(visit), '', limits.rooms, 'room').catch((error: unknown) => {
    if (isProblem(error)) return [];
    throw error;
  });
  const addresses = new Set(rooms.map(({ address }) => address.toLowerCase()));
  return ({ address, isRoom }) => isRoom || addresses.has(address);
}

/** Keeps the absentees that the organiser must act on: rooms that have declined, and everyone who was not reached. */
export async function withNotableAbsentees(visit: Visit, events: ReturnType<typeof expand>) {
  if (events.every(({ absentees }) => absentees.length === 0)) return events;
  const isRoom = await roomTest(visit);
  const notable = (absentees: readonly Attendee[]) =>
    absentees.filter((each) => each.isUndelivered || isRoom(each)).slice(0, limits.absentees);
  return events.map((event) => ({ ...event, absentees: notable(event.absentees) }));
}

/** `isComplete` is false if a limit was reached, or a series could not be expanded. */
export async function listEvents(visit: Visit, { collection, range, zone }: EventRequest<'list'>) {
  const target = targetOf(visit, collection);
  const view = { range, zone: knownZone(zone), addresses: (await ownerOf(visit.dav, target)).addresses };
  const calendarFilter = { name: 'VCALENDAR', comps: [{ name: 'VEVENT', timeRange: range }] };
  // Keyed by name, because an object that changes during the query is returned twice.
  const found = new Map<string, ReturnType<typeof expand>>();
  let [count, failed] = [0, 0];
  const result = async (isComplete: boolean) => ({
    events: await withNotableAbsentees(visit, [...found.values()].flat()),
    isComplete,
  });
  for await (const page of visit.dav.query({ ...target, calendarFilter, zoneName: zone, data: {} })) {
    for (const listed of page) {
      if (found.size >= limits.objects || count >= limits.occurrences || failed >= limits.failedSeries)
        return await result(false);
      await setImmediate();
      try {
        const events = expand(listed, view);
        if (events.splice(limits.occurrencesOfSeries).length > 0) failed++;
        found.set(listed.name, events);
        count += events.length;
      } catch (error) {
        if (!isProblem(error)) throw error;
        failed++;
      }
    }
  }
  return await result(failed === 0);
}

/** `addresses` are those of the calendar's owner. */
interface View {
  readonly zone: Zone;
  readonly addresses: readonly string[];
}

function expand(listed: ListedObject, view: View & { readonly range: TimeRange }) {
  const object = parseCalendarObject(listed.text ?? '');
  const found = occurrences(object, view.range, view.zone).slice(0, limits.occurrencesOfSeries + 1);
  return describeOccurrences(listed, object, found, view);
}

export function describeOccurrences(
  listed: ListedObject,
  object: CalendarObject,
  found: readonly Occurrence[],
  view: View,
) {
  const stored = { name: listed.name, version: versionOf(listed), isMasked: listed.isMasked === true };
  const addresses = listed.self === undefined ? view.addresses : [listed.self];
  const describe = (event: Jcal) => {
    const shown = (name: string): string => textOf(event, name)?.slice(0, limits.shownCharacters) ?? '';
    const texts = { title: shown('summary'), location: shown('location'), isPrivate: isPrivate(event) };
    const standing = standingOf(event, addresses);
    const invited = standing.notifies && standing.state !== 'cancelled' ? propertiesOf(event, 'attendee') : [];
    const absentees = invited
      .map(attendeeOf)
      .filter(({ answer, isUndelivered }) => isUndelivered || answer === 'DECLINED')
      .map((each) => ({ ...each, name: each.name.slice(0, limits.shownCharacters) }));
    return {
      common: { ...stored, ...texts, ...standing, absentees },
      alarms: alarmReader(event, view.zone),
    };
  };
  const described = new Map(object.components.map((component) => [component, describe(jcalOf(component))]));
  const hasSeries = object.components.length > object.overrides.length;
  return found.map(({ component, ...span }) => {
    const { common, alarms } = described.get(component)!;
    return { ...common, ...span, hasSeries, alarmsMs: alarms(span) };
  });
}
