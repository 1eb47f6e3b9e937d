/**
 * Handles a PUT that creates a new object for a meeting that the mailbox already has. The stored copy gets the client's
 * changes and moves to the new location, so the mailbox still has the meeting only once.
 *
 * Evolution moves a meeting to another calendar by such a PUT and a DELETE. python-caldav stores an answer this way
 * when it answers from the scheduling inbox, and Thunderbird when the user accepts a mail before the calendar is
 * synchronised.
 */
import type { CalendarObject } from '../../calendar/calendar-object.ts';
import { Meeting } from '../../calendar/scheduling/meeting.ts';
import { keepServerScheduling } from '../../calendar/scheduling/organiser-copy.ts';
import { parsePacked } from '../../calendar/scheduling/packed-attendees.ts';
import { answerIn, isServerScheduled, sequenceOf, UNANSWERED } from '../../calendar/scheduling/parts.ts';
import { type CollectionName, folderNameOf, isScheduled } from '../../mail/collection-names.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { MailboxContext } from '../service/context.ts';
import { checkedCalendarObject } from '../service/new-objects.ts';
import { isMasked, textToStore, visibleText } from '../service/object-view.ts';
import { planPut, storedMeeting, type Write } from './client-changes.ts';
import { checkRoom } from './room-bookings.ts';
import { type Place, placesOf } from './stored-meetings.ts';

/** Undefined if the object is a new one, or a second copy that is to be refused. */
export async function copyTakenBy(
  { context, collection }: Write,
  object: CalendarObject,
  mayMove: boolean,
): Promise<Place | undefined> {
  const given = new Meeting(object);
  const places = given.organiser === undefined ? [] : await placesOf(context, object.uid);
  const [place] = places;
  const stored = place && mayChange(context, place) ? storedMeeting(context, place) : undefined;
  if (place === undefined || stored === undefined || stored.meeting.organiser !== given.organiser) return undefined;
  const { meeting, role } = stored;
  const isHere = place.collection.name === collection.name;
  if (!isHere && places.some((each) => each.collection.name === collection.name)) return undefined;
  // The upload of an old version must not take the meeting back to that version.
  if (role.isOrganiser)
    return mayMove && !isHere && sequenceOf(given.main) >= sequenceOf(meeting.main) ? place : undefined;
  if (mayMove && !isHere) return place;
  if (!isServerScheduled(meeting.organiserLine)) return undefined;
  const isAnswer = ![UNANSWERED, answerIn(meeting.main, role.self)].includes(answerIn(given.main, role.self));
  return !isServerScheduled(given.organiserLine) || (isAnswer && isHere) ? place : undefined;
}

function mayChange(context: MailboxContext, { collection, entry }: Place): boolean {
  const view = context.find(collection);
  return (view?.access === 'write' || view?.access === 'manage') && !isMasked(view, entry);
}

/** Writes the meeting as `name`, and removes it from its old place. */
export async function takeOver(
  write: Write,
  { index, name }: { readonly index: CollectionIndex; readonly name: string },
  taken: Place,
  object: CalendarObject,
): Promise<void> {
  const { context, collection, key } = write;
  const { collections } = context.store;
  const seen = Meeting.parse(visibleText(collection, taken.index, taken.entry));
  const whole = completed(seen, new Meeting(object));
  const text = textToStore(collection, whole, taken.index.text(taken.entry));
  checkedCalendarObject(collection, object, text);
  const change = { ...write, collection: context.open(taken.collection, 'write'), source: 'elsewhere' } as const;
  const planned = await planPut(change, taken, parsePacked(text), text);
  const removal = { name: taken.entry.name, previous: taken.entry, next: undefined };
  const isHere = taken.index.folderId === index.folderId;
  const movedFrom = !isHere && { movedFrom: placeKey(taken.collection, removal.name) };
  const next = { ...planned.next, scheduling: { ...planned.next.scheduling, ...movedFrom }, requestKey: key };
  const written = { name, previous: undefined, next };
  if (!isHere) await checkRoom(context, collection, next);
  await collections.change(index, { writes: isHere ? [removal, written] : [written], mails: planned.mails });
  // After a crash or failover at this point, the old object stays as a spare copy. Deleting that sends no mail.
  if (!isHere) await collections.change(taken.index, { writes: [removal], news: 'nothing' });
}

/** A client may write the series first and its overrides afterwards. Their absence must change nothing meanwhile. */
function completed(stored: Meeting, given: Meeting): string {
  keepServerScheduling(stored, given);
  const isSameSeries = given.master && stored.master && !given.reschedules(given.master, stored, stored.master);
  const missing = [...stored.parts].filter(([id]) => isSameSeries && !given.parts.has(id) && given.at(id));
  return given.print([...given.parts.values(), ...missing.map(([, part]) => part)], [stored]);
}

/** Whether a DELETE of this missing object is the second half of a move. */
export async function wasMovedFrom(context: MailboxContext, from: CollectionName, name: string): Promise<boolean> {
  const key = placeKey(from, name);
  for (const calendar of isScheduled(from) ? context.collections().filter(isScheduled) : []) {
    const index = await context.index(calendar);
    const marked = index?.entries(0, { startMs: -Infinity, endMs: Infinity, isMarked: true });
    if (marked?.some(({ scheduling }) => scheduling?.['movedFrom'] === key)) return true;
  }
  return false;
}

function placeKey(collection: CollectionName, name: string): string {
  return etagOf(`${folderNameOf(collection)}/${name}`);
}
