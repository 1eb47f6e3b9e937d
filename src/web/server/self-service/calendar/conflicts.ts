/** Finds when a meeting's attendees and rooms are busy, without the time that the meeting itself takes. */
import { isProblem } from '../../../../base/problem.ts';
import { parseCalendarObject } from '../../../../calendar/calendar-object.ts';
import { blankEvent, editEvent } from '../../../../calendar/editing/edit-event.ts';
import { knownZone } from '../../../../calendar/editing/event-times.ts';
import { followingPart } from '../../../../calendar/editing/split-series.ts';
import { ALL_TIME, type TimeRange } from '../../../../calendar/filter-schema.ts';
import { jcalOf } from '../../../../calendar/jcal.ts';
import { occurrences } from '../../../../calendar/occurrences.ts';
import { meetingLimits } from '../../../../calendar/scheduling/limits.ts';
import { Meeting } from '../../../../calendar/scheduling/meeting.ts';
import { isCancelled } from '../../../../calendar/scheduling/parts.ts';
import { bookingRange, isBookable, overlapsAny } from '../../../../calendar/scheduling/room.ts';
import type { IgnoredEvent } from '../../../../dav/protocol.ts';
import type { Visit } from '../action.ts';
import { davUser, targetOf } from './dav-user.ts';
import type { EventRequest } from './event-requests.ts';
import { calendarActionLimits as limits } from './limits.ts';
import { findEvent, ownerOf, roomTest } from './read-events.ts';

type Edited = NonNullable<EventRequest<'availability'>['except']>;

async function openEdited(visit: Visit, { collection, name, scope, recurrenceIdMs: idMs }: Edited) {
  const target = targetOf(visit, collection);
  const [stored, owner] = [await findEvent(visit.dav, target, name), await ownerOf(visit.dav, target)];
  if (stored === undefined) return { owner };
  const { organiser } = new Meeting(stored.object);
  const isSome = idMs !== undefined && scope !== 'series';
  const except: IgnoredEvent = {
    uid: stored.object.uid,
    owner: target.owner,
    organiser: [...owner.addresses, stored.self].includes(organiser) ? organiser : undefined,
    ids: isSome ? { startMs: idMs, endMs: scope === 'occurrence' ? idMs + 1 : ALL_TIME.endMs } : undefined,
  };
  return { owner, object: stored.object, except };
}

/** Null if the busy time cannot be known. */
export async function availability(visit: Visit, request: EventRequest<'availability'>) {
  const except = request.except && (await openEdited(visit, request.except)).except;
  const found = await visit.dav.freeBusy(davUser(visit), request.addresses, request.range, except);
  return found.map((each) =>
    typeof each === 'string' ? null : { isRoom: each.principal.type === 'room', periods: each.periods },
  );
}

/** The future occurrences that a room would compare with its bookings, and whether it takes such a meeting at all. */
async function plan(visit: Visit, request: EventRequest<'conflicts'>) {
  const { scope, recurrenceIdMs: idMs, changes, zone } = request;
  const nowMs = visit.clock.wallMs();
  const { owner, object = blankEvent('new', nowMs), except } = await openEdited(visit, request);
  const part = scope === 'following' && idMs !== undefined ? followingPart(object, idMs, object.uid, []) : object;
  const isOne = scope === 'occurrence' && idMs !== undefined;
  const selection = { scope: isOne ? 'occurrence' : 'series', recurrenceIdMs: idMs } as const;
  const text = editEvent(part, selection, changes, { owner, viewerZone: zone, nowMs });
  const meeting = new Meeting(parseCalendarObject(text));
  const range = bookingRange(meeting, nowMs);
  const all = range.startMs < range.endMs ? occurrences(meeting.object, range, knownZone(zone)) : [];
  const spans = all
    .filter(({ component, recurrenceIdMs }) => !isCancelled(jcalOf(component)) && (!isOne || recurrenceIdMs === idMs))
    .map(({ startMs, endMs, isAllDay }) => ({ startMs, endMs, isAllDay }));
  const horizonMs = nowMs + meetingLimits.bookingHorizonMs;
  const decisive = (isOne ? meeting.at(idMs) : undefined) ?? meeting.main;
  return { spans, except, horizonMs: isBookable(meeting, decisive, horizonMs) ? undefined : horizonMs };
}

/** Undefined if any part of it cannot be known. */
async function busyTimeOf(visit: Visit, address: string, spans: readonly TimeRange[], except?: IgnoredEvent) {
  const periods: TimeRange[] = [];
  const lastMs = Math.max(...spans.map(({ endMs }) => endMs));
  for (let startMs = spans[0]?.startMs ?? 0; startMs < lastMs; startMs += limits.busyRangeMs) {
    const range = { startMs, endMs: Math.min(lastMs, startMs + limits.busyRangeMs) };
    const [found] = await visit.dav.freeBusy(davUser(visit), [address], range, except).catch((error: unknown) => {
      if (isProblem(error, 'number-of-matches-within-limits')) return [];
      throw error;
    });
    if (typeof found !== 'object') return undefined;
    for (const period of found.periods) periods.push(period);
  }
  return periods;
}

/**
 * For each address, the `count` of occurrences that conflict and the `first` of them, or null if that cannot be known.
 * `comparedUntilMs`: the series goes on beyond what was compared. `horizonMs`: this room declines the meeting because
 * it goes on beyond that time.
 */
export async function findConflicts(visit: Visit, request: EventRequest<'conflicts'>) {
  const { spans, except, horizonMs } = await plan(visit, request);
  const isRoom = await roomTest(visit);
  const untilMs = (spans[0]?.startMs ?? 0) + limits.comparedMs;
  const compare = async (address: string) => {
    const room = isRoom({ address: address.toLowerCase(), isRoom: false });
    const compared = room ? spans : spans.filter(({ startMs }) => startMs < untilMs);
    const busy = await busyTimeOf(visit, address, compared, except);
    if (busy === undefined) return null;
    const conflicts = compared.filter((span) => overlapsAny(span, busy));
    const comparedUntilMs = compared.length < spans.length ? untilMs : undefined;
    return { count: conflicts.length, first: conflicts[0], comparedUntilMs, horizonMs: room ? horizonMs : undefined };
  };
  const results: Awaited<ReturnType<typeof compare>>[] = [];
  // One at a time, because each expands a year of a calendar.
  for (const address of request.addresses) results.push(await compare(address));
  return results;
}
