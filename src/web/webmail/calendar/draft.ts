/** The values of an event's form, and the changes that the server gets. */
import { changedFields, merge } from '../../parts/saving.ts';
import type { InputOf, OutputOf } from '../../self-service/server.ts';
import {
  addDays,
  dayOf,
  daysBetween,
  instantIn,
  isDay,
  isInLastWeek,
  lastDayOf,
  type Span,
  spanOfDays,
  wallTimeIn,
  weekdayOf,
} from './dates.ts';

export type EventFields = NonNullable<OutputOf<'event'>['whole']>;
export type Repeat = NonNullable<EventFields['repeat']>;
export type Attendee = EventFields['attendees'][number];
type Changes = InputOf<'save-event'>['changes'];

/** As the fields show them, in `zone`. The last day of an all-day event is included. */
interface Times {
  readonly isAllDay: boolean;
  readonly zone: string;
  readonly startDay: string;
  readonly startTime: string;
  readonly endDay: string;
  readonly endTime: string;
}

export interface Draft extends Omit<EventFields, 'time'>, Times {}

export function blankFields({ startMs, endMs, isAllDay }: Span, reminderMinutes: number): EventFields {
  const texts = { title: '', location: '', notes: '' };
  const options = { isPrivate: false, isFree: isAllDay, reminderMinutes: isAllDay ? null : reminderMinutes };
  const time = { startMs, endMs, isAllDay };
  return { ...texts, ...options, time, repeat: null, customRule: null, organiser: null, attendees: [] };
}

function timesOf(span: Span, zone: string): Times {
  if (span.isAllDay) {
    const days = { startDay: dayOf(span.startMs), endDay: lastDayOf(span) };
    return { isAllDay: true, zone, ...days, startTime: '09:00', endTime: '10:00' };
  }
  const [start, end] = [wallTimeIn(zone, span.startMs), wallTimeIn(zone, span.endMs)];
  const days = { startDay: start.slice(0, 10), endDay: end.slice(0, 10) };
  return { isAllDay: false, zone, ...days, startTime: start.slice(11), endTime: end.slice(11) };
}

export function draftOf({ time, ...fields }: EventFields, browserZone: string): Draft {
  return { ...fields, ...timesOf(time, time.zone ?? browserZone) };
}

/** Undefined while a field is incomplete, or the end is before the start. */
export function spanOf({ isAllDay, zone, startDay, startTime, endDay, endTime }: Times): Span | undefined {
  if (!isDay(startDay) || !isDay(endDay) || endDay < startDay) return undefined;
  if (isAllDay) return spanOfDays(startDay, endDay);
  if (startTime === '' || endTime === '') return undefined;
  const [startMs, endMs] = [instantIn(zone, `${startDay}T${startTime}`), instantIn(zone, `${endDay}T${endTime}`)];
  const isStartSkipped = wallTimeIn(zone, startMs) !== `${startDay}T${startTime}`;
  return endMs < startMs ? undefined : { startMs, endMs, isAllDay, ...(isStartSkipped && { isStartSkipped }) };
}

/** Moves the start. The end and a single weekday follow from `valid`, the last draft whose times were complete. */
export function withStart(draft: Draft, start: Partial<Pick<Times, 'startDay' | 'startTime'>>, valid: Draft): Draft {
  const next = { ...draft, ...start };
  const [before, at] = [spanOf(valid), spanOf({ ...next, endDay: next.startDay, endTime: next.startTime })];
  if (before === undefined || at === undefined) return next;
  const { endDay, endTime } = next.isAllDay
    ? { endDay: addDays(next.startDay, daysBetween(valid.startDay, valid.endDay)), endTime: next.endTime }
    : timesOf({ ...at, endMs: at.startMs + before.endMs - before.startMs }, next.zone);
  const follows = next.repeat?.weekdays.join() === String(weekdayOf(valid.startDay));
  const repeat = next.repeat && follows ? { ...next.repeat, weekdays: [weekdayOf(next.startDay)] } : next.repeat;
  return { ...next, endDay, endTime, repeat };
}

/** `merge` for an event. Its times count as one field, and each attendee is listed once. */
export function mergeDrafts(base: Draft, own: Draft, other: Draft): Draft {
  const times = ({ isAllDay, zone, startDay, startTime, endDay, endTime }: Times): Times => {
    return { isAllDay, zone, startDay, startTime, endDay, endTime };
  };
  const isMoved = Object.keys(changedFields(times(base), times(own))).length > 0;
  const entryOf = ({ attendees }: Draft, address: string) => attendees.find((each) => each.address === address);
  // An attendee whom the user has removed stays removed, although he has answered since.
  const addresses = ({ attendees }: Draft) => ({ all: attendees.map(({ address }) => address) });
  const attendees = merge(addresses(base), addresses(own), addresses(other)).all.map((address) =>
    merge(entryOf(base, address), entryOf(own, address) ?? entryOf(other, address)!, entryOf(other, address)),
  );
  return { ...merge(base, own, other), ...times(isMoved ? own : other), attendees };
}

/** Whether the user has chosen a start date on which the series would not take place. */
export function startsOnOtherDay(before: Draft, { repeat, startDay }: Draft): boolean {
  if (repeat === null || !isDay(startDay) || (before.repeat !== null && startDay === before.startDay)) return false;
  if (repeat.frequency === 'WEEKLY') return !repeat.weekdays.includes(weekdayOf(startDay));
  return repeat.frequency !== 'DAILY' && repeat.by === 'lastWeekday' && !isInLastWeek(startDay);
}

/** Only what differs, so that the server keeps the rest. With `isNew` everything is sent. */
export function changesOf(before: Draft, after: Draft, isNew: boolean): Changes {
  const differs = (...keys: (keyof Draft)[]): boolean =>
    isNew || keys.some((key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]));
  const plain = (['title', 'location', 'notes', 'isPrivate', 'isFree', 'reminderMinutes'] as const).filter((key) =>
    differs(key),
  );
  // A moved occurrence that no longer repeats must not return to its usual time.
  const staysAlone = before.later?.usualTime !== undefined && after.repeat === null && after.customRule === null;
  const isMoved = staysAlone || differs('isAllDay', 'zone', 'startDay', 'startTime', 'endDay', 'endTime');
  const keepsDays = before.later?.usualTime !== undefined && !differs('startDay');
  const span = spanOf(after);
  const roleOf = ({ attendees }: Draft, address: string) =>
    attendees.find((one) => one.address === address)?.isOptional;
  const invite = after.attendees
    .filter(({ address, isOptional }) => roleOf(before, address) !== isOptional)
    .map(({ address, name, isRoom, isOptional }) => ({ address, name, isRoom, isOptional }));
  const uninvite = before.attendees
    .map(({ address }) => address)
    .filter((address) => roleOf(after, address) === undefined);
  const askAgain = after.attendees
    .filter(({ address, answer }) => answer === '' && roleOf(before, address) !== undefined)
    .map(({ address }) => address);
  return {
    ...Object.fromEntries(plain.map((key) => [key, after[key]])),
    ...(isMoved &&
      span && { time: { ...span, ...(differs('zone') && { zone: after.zone }), ...(keepsDays && { keepsDays }) } }),
    // With a new time the form's rule is sent again, so that the series is what the form shows.
    ...((differs('repeat', 'customRule') || (isMoved && after.repeat !== null)) && { repeat: after.repeat }),
    ...(invite.length > 0 && { invite }),
    ...(uninvite.length > 0 && { uninvite }),
    ...(askAgain.length > 0 && { askAgain }),
  };
}

/** `isMeeting`: the event has attendees already. They do not learn of the organiser's own reminder. */
export function sendsMail(changes: Changes, isMeeting: boolean): boolean {
  return changes.invite !== undefined || (isMeeting && Object.keys(changes).some((key) => key !== 'reminderMinutes'));
}
