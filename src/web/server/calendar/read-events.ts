/** Expands a calendar's events for a view, and reads one event for its form. */
import { setImmediate } from 'node:timers/promises';
import { isProblem, Problem } from '../../../base/problem.ts';
import { type CalendarObject, parseCalendarObject } from '../../../calendar/calendar-object.ts';
import type { Editor } from '../../../calendar/editing/edit-event.ts';
import { knownZone } from '../../../calendar/editing/event-times.ts';
import { alarmReader, isPrivate, readEvent, standingOf } from '../../../calendar/editing/read-event.ts';
import type { TimeRange } from '../../../calendar/filter-schema.ts';
import { type Jcal, jcalOf, textOf } from '../../../calendar/jcal.ts';
import { occurrences } from '../../../calendar/occurrences.ts';
import type { Zone } from '../../../calendar/zones.ts';
import type { DavClient } from '../../../dav/front/dav-client.ts';
import type { ListedObject, Target } from '../../../dav/protocol.ts';
import type { Visit } from '../self-service/action.ts';
import { targetOf } from './dav-user.ts';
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

export async function findEvent(dav: DavClient, target: Target, name: string): Promise<StoredEvent | undefined> {
  const [found] = await dav.call('get', { ...target, names: [name], data: {} });
  return found?.component === 'VEVENT' ? { ...found, object: parseCalendarObject(found.text ?? '') } : undefined;
}

export function eventGone(): never {
  throw new Problem('EventNotFound', 'Cannot find the event: it has been deleted or moved.');
}

export async function eventDetails(visit: Visit, { collection, name, recurrenceIdMs, zone }: EventRequest<'read'>) {
  const stored = (await findEvent(visit.dav, targetOf(visit, collection), name)) ?? eventGone();
  return { version: versionOf(stored), ...readEvent(stored.object, recurrenceIdMs, knownZone(zone)) };
}

/** `isComplete` is false if a limit was reached, or a series could not be expanded. */
export async function listEvents(visit: Visit, { collection, range, zone }: EventRequest<'list'>) {
  const target = targetOf(visit, collection);
  const view = { range, zone: knownZone(zone), addresses: (await ownerOf(visit.dav, target)).addresses };
  const calendarFilter = { name: 'VCALENDAR', comps: [{ name: 'VEVENT', timeRange: range }] };
  // By name, because an object that changes during the query comes twice.
  const found = new Map<string, ReturnType<typeof expand>>();
  let [count, failed] = [0, 0];
  const result = (isComplete: boolean) => ({ events: [...found.values()].flat(), isComplete });
  for await (const page of visit.dav.query({ ...target, calendarFilter, zoneName: zone, data: {} })) {
    for (const listed of page) {
      if (found.size >= limits.objects || count >= limits.occurrences || failed >= limits.failedSeries)
        return result(false);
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
  return result(failed === 0);
}

function expand(listed: ListedObject, view: { range: TimeRange; zone: Zone; addresses: readonly string[] }) {
  const object = parseCalendarObject(listed.text ?? '');
  const stored = { name: listed.name, version: versionOf(listed), isMasked: listed.isMasked === true };
  const addresses = listed.self === undefined ? view.addresses : [listed.self];
  const describe = (event: Jcal) => {
    const shown = (name: string): string => textOf(event, name)?.slice(0, limits.shownCharacters) ?? '';
    const texts = { title: shown('summary'), location: shown('location'), isPrivate: isPrivate(event) };
    return {
      common: { ...stored, ...texts, ...standingOf(event, addresses) },
      alarms: alarmReader(event, view.zone),
    };
  };
  const described = new Map(object.components.map((component) => [component, describe(jcalOf(component))]));
  const hasSeries = object.components.length > object.overrides.length;
  const found = occurrences(object, view.range, view.zone).slice(0, limits.occurrencesOfSeries + 1);
  return found.map(({ component, ...span }) => {
    const { common, alarms } = described.get(component)!;
    return { ...common, ...span, hasSeries, alarmsMs: alarms(span) };
  });
}
