/**
 * Changes an occurrence and the following ones, in three writes that a repeated request continues. The later part is
 * first stored as cancelled, so that nothing is lost if the request stops. The series then ends, and only when its
 * rooms have learnt that does the later part invite them: it would otherwise collide with the old booking. A meeting
 * whose times stay is not split.
 */
import { sleep } from '../../../../base/clock.ts';
import { isProblem } from '../../../../base/problem.ts';
import { type CalendarObject, parseCalendarObject, printCalendar } from '../../../../calendar/calendar-object.ts';
import {
  changesTimes,
  deleteOccurrences,
  editEvent,
  editFollowing,
  plainIdsBefore,
} from '../../../../calendar/editing/edit-event.ts';
import { attendeeOf } from '../../../../calendar/editing/read-event.ts';
import {
  followingPart,
  isFirstOccurrence,
  isSuspended,
  resume,
  suspend,
} from '../../../../calendar/editing/split-series.ts';
import { jcalOf, propertiesOf } from '../../../../calendar/jcal.ts';
import { occurrenceAt } from '../../../../calendar/occurrences.ts';
import type { Visit } from '../action.ts';
import { davUser, targetOf } from './dav-user.ts';
import type { EventRequest } from './event-requests.ts';
import { calendarActionLimits as limits } from './limits.ts';
import { eventGone, findEvent, roomTest, versionOf } from './read-events.ts';
import { noteChange, rewrite, saveEvent } from './write-events.ts';

type Request = EventRequest<'save'>;

/** Returns the version of the later part. */
export async function saveFollowing(visit: Visit, request: Request): Promise<{ readonly version: string }> {
  const { collection, key, zone, recurrenceIdMs: idMs, moveTo = collection.name } = request;
  if (idMs === undefined) return await saveEvent(visit, request);
  const later = { collection: { ...collection, name: moveTo }, name: `${key}.ics`, zone, version: null };
  const stored = await findEvent(visit.dav, targetOf(visit, later.collection), later.name);
  if (stored && !isSuspended(stored.object)) return { version: versionOf(stored) };
  const series = await findEvent(visit.dav, targetOf(visit, collection), request.name);
  const original = series && versionOf(series) === request.version ? series.object : undefined;
  if (stored === undefined) {
    // `saveEvent` also reports a changed event, and recognises a repeated request.
    if (original === undefined || isFirstOccurrence(original, idMs)) return await saveEvent(visit, request);
    if (occurrenceAt(original, idMs) === undefined) eventGone();
    if (staysOneMeeting(original, idMs, request)) {
      const version = await rewrite(visit, request, (object, editor) =>
        editFollowing(object, idMs, request.changes, editor),
      );
      return { version: version ?? eventGone() };
    }
    const continues = { collection, name: request.name };
    await rewrite(visit, { ...later, key: `${key}-store`, continues }, (_blank, editor) => {
      const part = followingPart(original, idMs, key, editor.owner.addresses);
      noteChange(part, `${key}-store`);
      const selection = { scope: 'series', recurrenceIdMs: idMs } as const;
      return suspend(parseCalendarObject(editEvent(part, selection, request.changes, editor)));
    });
  }
  const untilRoomsAreFree = original && (await watchRooms(visit, original, idMs));
  // An earlier attempt may have ended it, and somebody may have changed it since.
  let isEnded = series === undefined || occurrenceAt(series.object, idMs) === undefined;
  try {
    if (!isEnded) await rewrite(visit, request, (object, editor) => deleteOccurrences(object, request, editor));
    isEnded = true;
    await untilRoomsAreFree?.();
    const version = await rewrite(visit, { ...later, key }, (part) => (isSuspended(part) ? resume(part) : eventGone()));
    return { version: version ?? eventGone() };
  } catch (error) {
    // Without the original, the cancelled part is all that is left of those occurrences.
    if (!isProblem(error) || error.temporary || (isEnded && original === undefined)) throw error;
    const undo = { version: null, key: `${key}-undo` };
    if (isEnded && original) await rewrite(visit, { ...request, ...undo }, () => printCalendar(original.root));
    await rewrite(visit, { ...later, ...undo }, () => undefined);
    throw error;
  }
}

/** A new series would lose the answers. Its calendar and its privacy, however, apply to a series as a whole. */
function staysOneMeeting(series: CalendarObject, idMs: number, { changes, moveTo }: Request): boolean {
  const isMeeting = series.components.some((each) => each.hasProperty('attendee'));
  const needsOwnSeries = changesTimes(changes) || changes.isPrivate !== undefined || moveTo !== undefined;
  return isMeeting && !needsOwnSeries && plainIdsBefore(series, idMs) !== undefined;
}

/** Returns the function that waits, for a limited time, until the busy time of each booked room has changed. */
async function watchRooms(visit: Visit, { components }: CalendarObject, idMs: number): Promise<() => Promise<void>> {
  const attendees = components.flatMap((each) => propertiesOf(jcalOf(each), 'attendee').map(attendeeOf));
  const accepted = attendees.filter(({ answer }) => answer === 'ACCEPTED');
  const booked = accepted.length === 0 ? [] : accepted.filter(await roomTest(visit));
  const rooms = [...new Set(booked.map(({ address }) => address))].slice(0, limits.availabilityAddresses);
  const startMs = Math.max(idMs, visit.clock.wallMs());
  const read = async (): Promise<(string | undefined)[]> => {
    const found = await visit.dav.freeBusy(davUser(visit), rooms, { startMs, endMs: startMs + limits.rangeMs });
    return found.map((each) =>
      typeof each === 'string' || !each.periods[0] ? undefined : JSON.stringify(each.periods),
    );
  };
  const before = await read();
  const isUnchanged = async () => (await read()).some((periods, at) => periods && periods === before[at]);
  return async () => {
    for (let polls = 0; polls < limits.roomPolls && (await isUnchanged()); polls++)
      await sleep(visit.clock, limits.roomPollMs);
  };
}
