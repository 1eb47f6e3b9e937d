/** Searches a calendar's events by their titles, places, notes and people. */
import { setImmediate } from 'node:timers/promises';
import { isProblem } from '../../../../base/problem.ts';
import { type CalendarObject, parseCalendarObject } from '../../../../calendar/calendar-object.ts';
import { knownZone } from '../../../../calendar/editing/event-times.ts';
import { attendeeOf } from '../../../../calendar/editing/read-event.ts';
import { type Jcal, jcalOf, propertiesOf } from '../../../../calendar/jcal.ts';
import { type Occurrence, occurrences } from '../../../../calendar/occurrences.ts';
import { summarise } from '../../../../calendar/summary.ts';
import { COLLATIONS, containsText } from '../../../../calendar/text-match.ts';
import type { Zone } from '../../../../calendar/zones.ts';
import type { ListedObject } from '../../../../dav/protocol.ts';
import type { Visit } from '../action.ts';
import { targetOf } from './dav-user.ts';
import type { EventRequest } from './event-requests.ts';
import { calendarActionLimits as limits } from './limits.ts';
import { describeOccurrences, ownerOf, withNotableAbsentees } from './read-events.ts';

/** Without case and accents. Backslashes go too, so that iCalendar's escapes do not matter. */
const fold = (text: string): string => COLLATIONS['i;unicode-casemap'](text).replace(/[\p{M}\\]/gu, '');

function searchedText(event: Jcal): string {
  const people = ['organizer', 'attendee'].flatMap((name) => propertiesOf(event, name).map(attendeeOf));
  const texts = ['summary', 'location', 'description', 'categories'].flatMap((name) =>
    propertiesOf(event, name).flatMap((property) => property.slice(3).map(String)),
  );
  return [...texts, ...people.flatMap(({ name, address }) => [name, address])].join('\n');
}

/** The next occurrence that matches, or else the last. */
function nearest(object: CalendarObject, matches: (text: string) => boolean, nowMs: number, zone: Zone) {
  const matching = new Set(object.components.filter((component) => matches(searchedText(jcalOf(component)))));
  if (matching.size === 0) return undefined;
  const within = (startMs: number, endMs: number): Occurrence[] =>
    occurrences(object, { startMs, endMs }, zone).filter(({ component }) => matching.has(component));
  const { startMs, endMs } = summarise(object);
  const [fromMs, toMs] = [Math.max(nowMs, startMs), Math.min(nowMs, endMs)];
  const ranges = limits.searchRangesMs;
  const next = ranges.values().flatMap((ms) => (endMs > nowMs ? within(fromMs, fromMs + ms) : []));
  const last = ranges.values().flatMap((ms) => within(toMs - ms, toMs).toReversed());
  return next.next().value ?? last.next().value;
}

/** One occurrence of each event that has all the words. `isComplete` is false if some may be missing. */
export async function searchEvents(visit: Visit, { collection, zone, text }: EventRequest<'search'>) {
  const [target, nowMs] = [targetOf(visit, collection), visit.clock.wallMs()];
  const view = { zone: knownZone(zone), addresses: (await ownerOf(visit.dav, target)).addresses };
  const words = fold(text).match(/[^\s"]+/g) ?? [];
  const matches = (searched: string): boolean => {
    const folded = fold(searched);
    return words.length > 0 && words.every((word) => containsText(folded, word));
  };
  const search = (listed: ListedObject) => {
    // Most events are ruled out without parsing them.
    if (listed.isMasked || !matches((listed.text ?? '').replace(/\r?\n[ \t]/g, ''))) return [];
    const object = parseCalendarObject(listed.text ?? '');
    const found = nearest(object, matches, nowMs, view.zone);
    return found ? describeOccurrences(listed, object, [found], view) : [];
  };
  const calendarFilter = { name: 'VCALENDAR', comps: [{ name: 'VEVENT' }] };
  // Keyed by name, because an object that changes during the query is returned twice.
  const found = new Map<string, ReturnType<typeof search>[number]>();
  let failed = 0;
  for await (const page of visit.dav.query({ ...target, calendarFilter, data: {} })) {
    for (const listed of page) {
      await setImmediate();
      try {
        for (const event of search(listed)) found.set(listed.name, event);
      } catch (error) {
        if (!isProblem(error)) throw error;
        failed++;
      }
    }
    if (found.size > limits.objects || failed >= limits.failedSeries) break;
  }
  const distanceOf = ({ startMs }: { startMs: number }): number => Math.abs(startMs - nowMs);
  const events = [...found.values()].sort((one, other) => distanceOf(one) - distanceOf(other));
  return {
    events: await withNotableAbsentees(visit, events.slice(0, limits.foundEvents)),
    isComplete: failed === 0 && events.length <= limits.foundEvents,
  };
}
