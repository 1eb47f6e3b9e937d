/**
 * Finds and writes a mailbox's meetings. A meeting that has left the calendars leaves an outline in a collection that
 * no client sees, so that a late message cannot bring it back, and a new meeting with its UID continues its SEQUENCE.
 */

import type { Jcal, JcalProperty } from '../../calendar/jcal.ts';
import { Meeting, printMessage } from '../../calendar/scheduling/meeting.ts';
import { parsePacked } from '../../calendar/scheduling/packed-attendees.ts';
import {
  answerOf,
  attendeesOf,
  outlineOf,
  SERIES_PROPERTIES,
  sequenceOf,
  snapshotOf,
  stampOf,
} from '../../calendar/scheduling/parts.ts';
import { utcProperty } from '../../calendar/zones.ts';
import { type CollectionName, ENDED_MEETINGS } from '../../mail/collection-names.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import { etagOf, type NewObject } from '../../store/collections/object-message.ts';
import type { CollectionChange, SchedulingMail } from '../../store/collections/plan-objects.ts';
import { davLimits } from '../limits.ts';
import type { MailboxContext, OpenCollection } from '../service/context.ts';
import { calendarObjectOf } from '../service/new-objects.ts';
import { calendarsOf } from './busy-time.ts';
import { schedulingLimits } from './limits.ts';
import { MeetingMemory, type Role, roleIn } from './meeting-memory.ts';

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
  // Work on a meeting starts here, and hundreds of attendees may start at once.
  await context.slice.step();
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

export interface FoundMeeting extends StoredMeeting {
  readonly place: Place;
  readonly role: Role;
}

/** Undefined unless a calendar has it, and the owner is its organiser or an attendee. */
export async function findMeeting(context: MailboxContext, uid: string): Promise<FoundMeeting | undefined> {
  const [place] = await placesOf(context, uid);
  if (place === undefined || !/^ORGANIZER/im.test(place.index.text(place.entry))) return undefined;
  const stored = readMeeting(place);
  const role = roleIn(context, stored.meeting, stored.memory);
  return role && { ...stored, place, role };
}

/** Stores what `edit` changes of answers and their status. The Schedule-Tag stays (RFC 6638 3.2.10). */
export async function editMeeting(
  context: MailboxContext,
  { place: { index, entry: previous }, meeting, memory, role }: FoundMeeting,
  news: CollectionChange['news'],
  edit: () => void,
): Promise<void> {
  await context.slice.step();
  const before = snapshotOf(meeting.parts.values());
  edit();
  const { parties } = memory.print([meeting.organiser ?? '', ...meeting.attendees]);
  const isEdited = snapshotOf(meeting.parts.values()) !== before;
  if (!isEdited && parties === previous.scheduling?.['parties']) return;
  await context.slice.step();
  memory.self = role.self;
  const text = isEdited ? meeting.print() : index.text(previous);
  const next = { ...meetingObject(text, memory), requestKey: previous.requestKey };
  const writes = [{ name: previous.name, previous, next }];
  await context.store.collections.change(index, { writes, isAutomatic: true, news: isEdited ? news : 'nothing' });
}

/** Parses the text again, so that the server's own changes are also checked against the limits of an object. */
export function meetingObject(text: string, memory: MeetingMemory): NewObject {
  const object = parsePacked(text);
  const { organiser = '', attendees } = new Meeting(object);
  return { ...calendarObjectOf(object, text), scheduling: memory.print([organiser, ...attendees]) };
}

/** The name of an outline includes the organiser, so that nobody can block another organiser's UID. */
function endedName({ object, organiser }: Meeting): string {
  return etagOf(JSON.stringify([object.uid, organiser]));
}

/** The outline of the meeting with this UID and organiser. A meeting in a calendar takes precedence over it. */
export async function findEnded(context: MailboxContext, meeting: Meeting): Promise<StoredMeeting | undefined> {
  const index = await endedIndex(context);
  const entry = index?.get(endedName(meeting));
  return index && entry && readMeeting({ index, entry });
}

/** The outlines of all organisers, the oldest first. */
export async function endedWithUid(context: MailboxContext, uid: string): Promise<StoredMeeting[]> {
  const index = await endedIndex(context);
  return index?.allWithUid(uid).map((entry) => readMeeting({ index, entry })) ?? [];
}

export function endedIndex(context: MailboxContext): Promise<CollectionIndex | undefined> {
  return context.index({ folder: context.store.collections.find(context.mailbox.id, ENDED_MEETINGS)?.folder });
}

interface EndedOptions {
  readonly mails?: readonly SchedulingMail[];
  readonly others?: readonly Meeting[];
  /** Stores `MeetingMemory.hasOnlyRemovals` with this outline. Later versions do not inherit it. */
  readonly hasOnlyRemovals?: boolean;
}

export async function keepEnded(
  context: MailboxContext,
  { meeting, memory }: StoredMeeting,
  parts: Iterable<Jcal>,
  { mails = [], others = [], hasOnlyRemovals }: EndedOptions = {},
): Promise<void> {
  const outlines = [...parts].map((part) => outlineOf(part, memory.self ?? '', ['status', ...SERIES_PROPERTIES]));
  // A cancellation need not have a DTSTART.
  const whole = printMessage('CANCEL', outlines, [meeting, ...others]);
  const text =
    whole.length <= schedulingLimits.outlineCharacters
      ? whole
      : printMessage('CANCEL', [versionOf(meeting, outlines)], []);
  const object = calendarObjectOf(Meeting.parse(text).object, text);
  const scheduling = { ...memory.print([meeting.organiser ?? '']), ...(hasOnlyRemovals && { onlyRemovals: 'true' }) };
  const next = { ...object, scheduling };
  const change = { mails, isAutomatic: true };
  await addBounded(context, ENDED_MEETINGS, schedulingLimits.endedMeetings, { name: endedName(meeting), next }, change);
}

/**
 * The short form of a large outline: only its newest version, and whether the user has declined. The size is limited
 * because the user cannot delete an outline.
 */
function versionOf({ object, organiser = '' }: Meeting, parts: readonly Jcal[]): Jcal {
  const properties: JcalProperty[] = [
    ['uid', {}, 'text', object.uid],
    ['organizer', {}, 'cal-address', `mailto:${organiser.slice(0, davLimits.addressCharacters)}`],
    ['status', {}, 'text', 'CANCELLED'],
    ['sequence', {}, 'integer', sequenceOf(parts[0])],
    utcProperty('dtstamp', Math.max(...parts.map(stampOf))),
  ];
  const answers = parts.flatMap(attendeesOf);
  if (answers[0] && answers.every((line) => answerOf(line) === 'DECLINED'))
    properties.push(['attendee', { partstat: 'DECLINED' }, 'cal-address', answers[0][3]]);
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
