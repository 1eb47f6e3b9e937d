/**
 * Finds and writes a mailbox's meetings. A meeting that has left the calendars leaves an outline in a collection that
 * no client sees, so that a late message cannot bring it back, and a new meeting with its UID continues its SEQUENCE.
 */

import { parseCalendarObject } from '../../calendar/calendar-object.ts';
import type { Jcal, JcalProperty } from '../../calendar/jcal.ts';
import { Meeting, printMessage } from '../../calendar/scheduling/meeting.ts';
import { outlineOf, sequenceOf, stampOf } from '../../calendar/scheduling/parts.ts';
import { utcProperty } from '../../calendar/zones.ts';
import { type CollectionName, ENDED_MEETINGS } from '../../mail/collection-names.ts';
import type { CollectionIndex, ObjectEntry } from '../../store/collections/collection-index.ts';
import { etagOf, type NewObject } from '../../store/collections/object-message.ts';
import type { CollectionChange, SchedulingMail } from '../../store/collections/plan-objects.ts';
import { davLimits } from '../limits.ts';
import type { MailboxContext, OpenCollection } from '../service/context.ts';
import { calendarObjectOf } from '../service/new-objects.ts';
import { calendarsOf } from './busy-time.ts';
import { schedulingLimits } from './limits.ts';
import { MeetingMemory } from './meeting-memory.ts';

export interface Place {
  /** As the owner sees it. */
  readonly collection: OpenCollection;
  readonly index: CollectionIndex;
  readonly entry: ObjectEntry;
}

export interface StoredMeeting {
  readonly meeting: Meeting;
  readonly memory: MeetingMemory;
}

/**
 * The objects with this UID in all calendars. The first is the meeting: the one that scheduling has written last, or
 * else the oldest, so that a user who imports a second copy into a shared calendar does not get its messages.
 */
export async function placesOf(context: MailboxContext, uid: string): Promise<Place[]> {
  const places: Place[] = [];
  for (const collection of calendarsOf(context)) {
    const index = await context.index(collection);
    const entry = index?.withUid(uid);
    if (index && entry) places.push({ collection, index, entry });
  }
  const rankOf = ({ entry }: Place): number => (entry.scheduling ? -entry.revision : entry.revision);
  return places.sort((one, other) => rankOf(one) - rankOf(other));
}

export function readMeeting({ index, entry }: Pick<Place, 'index' | 'entry'>): StoredMeeting {
  return { meeting: Meeting.parse(index.text(entry)), memory: new MeetingMemory(entry) };
}

/** Parsing it again keeps the server's own changes within the limits of an object. */
export function meetingObject(text: string, memory: MeetingMemory): NewObject {
  const object = parseCalendarObject(text);
  const { organiser = '', attendees } = new Meeting(object);
  return { ...calendarObjectOf(object, text), scheduling: memory.print([organiser, ...attendees]) };
}

/** Each organiser has her own, so that nobody can block another's UID. */
function endedName({ object, organiser }: Meeting): string {
  return etagOf(JSON.stringify([object.uid, organiser]));
}

/** The outline of the meeting with this UID and organiser. A meeting in a calendar takes precedence over it. */
export async function findEnded(context: MailboxContext, meeting: Meeting): Promise<StoredMeeting | undefined> {
  const index = await context.index({
    folder: context.store.collections.find(context.mailbox.id, ENDED_MEETINGS)?.folder,
  });
  const entry = index?.get(endedName(meeting));
  return index && entry && readMeeting({ index, entry });
}

export async function keepEnded(
  context: MailboxContext,
  { meeting, memory }: StoredMeeting,
  parts: Iterable<Jcal>,
  { mails = [], others = [] }: { mails?: readonly SchedulingMail[]; others?: readonly Meeting[] } = {},
): Promise<void> {
  const outlines = [...parts].map((part) => outlineOf(part, memory.self ?? '', ['status', 'rrule', 'rdate', 'exdate']));
  // A cancellation need not have a DTSTART.
  const whole = printMessage('CANCEL', outlines, [meeting, ...others]);
  const text =
    whole.length <= schedulingLimits.outlineCharacters
      ? whole
      : printMessage('CANCEL', [versionOf(meeting, outlines)], []);
  const object = calendarObjectOf(Meeting.parse(text).object, text);
  const next = { ...object, scheduling: memory.print([meeting.organiser ?? '']) };
  const change = { mails, isAutomatic: true };
  await addBounded(context, ENDED_MEETINGS, schedulingLimits.endedMeetings, { name: endedName(meeting), next }, change);
}

/** The user cannot delete an outline, so of a large one only the newest version stays. */
function versionOf({ object, organiser = '' }: Meeting, parts: readonly Jcal[]): Jcal {
  const properties: JcalProperty[] = [
    ['uid', {}, 'text', object.uid],
    ['organizer', {}, 'cal-address', `mailto:${organiser.slice(0, davLimits.addressCharacters)}`],
    ['status', {}, 'text', 'CANCELLED'],
    ['sequence', {}, 'integer', sequenceOf(parts[0])],
    utcProperty('dtstamp', Math.max(...parts.map(stampOf))),
  ];
  return [object.componentType.toLowerCase(), properties, []];
}

/** Replaces the object of that name, or else removes the oldest ones to stay within `limit`. */
export async function addBounded(
  context: MailboxContext,
  collection: CollectionName,
  limit: number,
  { name, next }: { readonly name: string; readonly next: NewObject },
  change: Omit<CollectionChange, 'writes'> = {},
): Promise<void> {
  const { collections } = context.store;
  const index = await context.writableIndex({
    ...collection,
    folder: collections.find(context.mailbox.id, collection)?.folder,
  });
  const previous = index.get(name);
  const oldest = index.entries().take(previous ? 0 : Math.max(0, index.size + 1 - limit));
  const removals = oldest.map((entry) => ({ name: entry.name, previous: entry, next: undefined }));
  await collections.change(index, { ...change, writes: [...removals, { name, previous, next }] });
}
