/** An event as a form shows and changes it. It imports no calendar library, so every process can load it. */
import * as v from 'valibot';
import type { Checked } from '../../base/wire/method.ts';
import { list, mailAddress, text } from '../../base/wire/schemas.ts';
import { editingLimits as limits } from './limits.ts';

const between = (least: number, most: number) => v.pipe(v.number(), v.integer(), v.minValue(least), v.maxValue(most));
export const instant = between(Date.UTC(1000, 0), Date.UTC(9999, 0));
const line = text(limits.lineCharacters);

/** The days of an all-day event begin at midnight in the viewer's zone. The end is exclusive. */
const time = v.object({
  startMs: instant,
  endMs: instant,
  isAllDay: v.boolean(),
  /** The user chose a time that the clock skips, such as 02:30, which has the same instant as 03:30. */
  isStartSkipped: v.optional(v.boolean()),
  /** For an occurrence that was moved to another day: its series takes only the time of day and the length. */
  keepsDays: v.optional(v.boolean()),
  /** An IANA name. Absent: the event keeps its zone, or gets the viewer's if it has none. */
  zone: v.optional(line),
});
export type EventTime = Checked<typeof time>;

const repeat = v.object({
  frequency: v.picklist(['DAILY', 'WEEKLY', 'MONTHLY', 'YEARLY']),
  interval: between(1, limits.interval),
  /** For WEEKLY. Sunday is 0. */
  weekdays: list(between(0, 6), 7),
  /**
   * For MONTHLY and YEARLY: how the start's day repeats, such as on the 9th, the second Tuesday or the last Tuesday.
   */
  by: v.picklist(['date', 'weekday', 'lastWeekday']),
  count: v.optional(between(1, limits.count)),
  /** The last day. */
  until: v.optional(v.pipe(v.string(), v.isoDate())),
});
export type Repeat = Checked<typeof repeat>;

const invitee = v.object({ address: mailAddress, name: line, isRoom: v.boolean(), isOptional: v.boolean() });
export type Invitee = Checked<typeof invitee>;

/** Only what the user has changed. */
export const eventChanges = v.partial(
  v.object({
    title: line,
    location: line,
    notes: text(limits.notesCharacters),
    isPrivate: v.boolean(),
    isFree: v.boolean(),
    /** Minutes before the start. */
    reminderMinutes: v.nullable(between(-limits.reminderMinutes, limits.reminderMinutes)),
    time: v.pipe(
      time,
      v.check(({ startMs, endMs }) => endMs >= startMs),
    ),
    repeat: v.nullable(repeat),
    /** For an attendee who is already invited, an entry changes the role. */
    invite: list(invitee, limits.attendees),
    uninvite: list(line, limits.attendees),
    /** Attendees who have declined or were not reached, and get the invitation again. */
    askAgain: list(line, limits.attendees),
  }),
);
export type EventChanges = Checked<typeof eventChanges>;

export const taskChanges = v.partial(
  v.object({
    title: line,
    notes: text(limits.notesCharacters),
    dueDay: v.nullable(
      v.pipe(
        v.string(),
        v.isoDate(),
        v.check((day) => day >= '1000' && new Date(day).toJSON()?.startsWith(day) === true),
      ),
    ),
    reminderMs: v.nullable(instant),
    isDone: v.boolean(),
  }),
);
export type TaskChanges = Checked<typeof taskChanges>;

export interface Attendee extends Invitee {
  /** The PARTSTAT. */
  readonly answer: string;
  /** The SCHEDULE-STATUS says that the invitation has not arrived. */
  readonly isUndelivered: boolean;
  /** Why the invitation has not arrived, if the SCHEDULE-STATUS gives a reason. */
  readonly failure?: 'unknown' | 'refused';
}

interface LaterPart {
  /** False for the first occurrence, where a change concerns the whole series. */
  readonly splits: boolean;
  /** Whether a change that leaves the times alone can do without a new series. */
  readonly keepsAnswers: boolean;
  /** The occurrence's time in the series, if it has been moved. */
  readonly usualTime: EventTime | undefined;
}

export interface EventFields {
  readonly title: string;
  readonly location: string;
  readonly notes: string;
  readonly isPrivate: boolean;
  readonly isFree: boolean;
  readonly reminderMinutes: number | null;
  readonly time: EventTime;
  readonly repeat: Repeat | null;
  /** The parts of a recurrence that `repeat` cannot express, by their names in lower case. */
  readonly customRule: Readonly<Record<string, readonly string[]>> | null;
  /** The start of a series on the clock of its own zone, as `YYYY-MM-DDTHH:MM`. Its rule names the days there. */
  readonly ruleStart?: { readonly wallTime: string; readonly zone: string } | undefined;
  /** Only for an occurrence with the following ones. */
  readonly later?: LaterPart | undefined;
  readonly organiser: { readonly address: string; readonly name: string } | null;
  /** Without the organiser. */
  readonly attendees: readonly Attendee[];
}
