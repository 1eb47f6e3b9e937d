/** Stores what an organiser's REQUEST or CANCEL changes in an attendee's mailbox. A room also answers it. */
import { isProblem } from '../../base/problem.ts';
import { printCalendar } from '../../calendar/calendar-object.ts';
import { PRODUCT_ID } from '../../calendar/content-lines.ts';
import { type Jcal, parameterOf } from '../../calendar/jcal.ts';
import { replyMessages } from '../../calendar/scheduling/attendee-copy.ts';
import { applyCancel, applyRequest, isRemoval, type Update } from '../../calendar/scheduling/incoming-request.ts';
import { MASTER, Meeting } from '../../calendar/scheduling/meeting.ts';
import {
  answerIn,
  attendeeIn,
  hasAccepted,
  isCancelled,
  readdress,
  sequenceOf,
  setAnswer,
  UNANSWERED,
} from '../../calendar/scheduling/parts.ts';
import { isGuid, type Sender, speaksFor } from '../../calendar/scheduling/trust.ts';
import { addWarnings } from '../../calendar/scheduling/warnings.ts';
import { DEFAULT_CALENDAR, SCHEDULING_INBOX } from '../../mail/collection-names.ts';
import type { Warnings } from '../../mail/transit/delivery-trace.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import { collectionLimits } from '../../store/collections/limits.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { MailboxContext } from '../service/context.ts';
import { calendarObjectOf } from '../service/new-objects.ts';
import { schedulingLimits as limits } from './limits.ts';
import { MeetingMemory, ownAddresses, roleIn, selfAmong, senderNote } from './meeting-memory.ts';
import { noteOffer } from './offers.ts';
import { mailsOf } from './outgoing-mails.ts';
import { decideBooking, heldParts } from './room-bookings.ts';
import {
  addBounded,
  findEnded,
  keepEnded,
  meetingObject,
  type Place,
  placesOf,
  readMeeting,
  type StoredMeeting,
} from './stored-meetings.ts';

export interface Incoming {
  readonly message: Meeting;
  readonly sender: Sender;
  /**
   * The sender belongs to the recipient's customer, and has logged in here or sent through a trusted neighbour server
   * (`Sender.isNeighbour`).
   */
  readonly isColleague: boolean;
  /** What transport rules have added to an outsider's mail. */
  readonly warnings: Warnings | undefined;
}

export async function receiveFromOrganiser(context: MailboxContext, incoming: Incoming): Promise<void> {
  const { message, sender, warnings } = incoming;
  const [place] = await placesOf(context, message.object.uid);
  const stored = place ? readMeeting(place) : await findEnded(context, message);
  await noteOffer(context, incoming, stored);
  if (!isFromOrganiser(context, stored, incoming)) return;
  const memory = stored?.memory ?? new MeetingMemory();
  const storedSelf = stored && roleIn(context, stored.meeting, memory)?.self;
  const isCancel = message.object.method === 'CANCEL';
  const listed = selfAmong(context, message.attendees, storedSelf);
  const self = (isCancel ? (storedSelf ?? listed) : (listed ?? storedSelf)) ?? context.owner.address;
  await context.slice.step();
  // The removal of her group may overtake a message that names her, and must not outdate that message.
  const earlier = memory.hasOnlyRemovals && listed !== undefined ? undefined : stored?.meeting;
  const aligned = new Meeting(message.object, earlier);
  const update = isCancel ? applyCancel(earlier, aligned, self) : applyRequest(earlier, aligned, self, storedSelf);
  if (update.taken.size > 0) {
    const organiser = message.organiser ?? stored?.meeting.organiser ?? '';
    readdress(update.parts.values(), stored?.meeting.organiser ?? organiser, organiser);
    readdress(update.parts.values(), storedSelf ?? self, self);
    memory.self = self;
    if (stored && !isFromOwnAddress(stored, incoming)) memory.follow(organiser, senderNote(sender));
    else memory.remember(organiser, sender.identity);
    memory.setCandidate(organiser, undefined);
    if (isFromLocalCalendar(incoming) && !isCancel) memory.invited = listed === undefined ? 'indirectly' : 'by name';
    if (place === undefined) memory.isUntouched = !incoming.isColleague;
    if (context.owner.type === 'room' && !isCancel) askAgain(update, aligned, self);
    if (stored && !isCancel && (!incoming.isColleague || sender.isNeighbour))
      reopen(update, aligned, stored, place === undefined);
    if (warnings && !isCancel) warn(update, self, warnings);
    const removesOthers = isCancel && listed === undefined && message.parts.values().every(isRemoval);
    const hasOnlyRemovals = removesOthers && (stored === undefined || memory.hasOnlyRemovals);
    await storeUpdate(context, incoming, { place, stored, memory, hasOnlyRemovals }, update);
  }
  if (context.owner.type === 'room' && place !== undefined) await removeIfFree(context, place);
}

/** Also true for another sender whose invitation for that organiser the user has accepted (offers.ts). */
export function isFromOrganiser(
  context: MailboxContext,
  stored: StoredMeeting | undefined,
  incoming: Incoming,
): boolean {
  const { message, sender } = incoming;
  const organiser = (stored?.meeting ?? message).organiser;
  if (organiser === undefined || sender.identity === context.owner.guid) return false;
  if (stored === undefined)
    return !ownAddresses(context).includes(organiser) && speaksFor(sender, organiser, undefined);
  const { meeting, memory } = stored;
  if (meeting.object.componentType !== message.object.componentType) return false;
  if (roleIn(context, meeting, memory)?.isOrganiser) return false;
  // The organiser's calendar is in this cluster and is authoritative, so a neighbour server's mail changes nothing.
  if (sender.isNeighbour && memory.invited !== undefined) return false;
  const isFollowed = !isGuid(sender.identity) && memory.follows(organiser, senderNote(sender));
  return isFromOwnAddress(stored, incoming) || (isFollowed && message.organiser === organiser);
}

/** After a rename, the organiser writes from her new address, and may name either that or the former one. */
function isFromOwnAddress({ meeting: { organiser = '' }, memory }: StoredMeeting, { message, sender }: Incoming) {
  return (
    [organiser, sender.address, undefined].includes(message.organiser) &&
    (message.organiser !== undefined || message.object.method === 'CANCEL') &&
    speaksFor(sender, organiser, memory.identityOf(organiser))
  );
}

/** A colleague's mail program may send invitations from a calendar that the server does not have. */
function isFromLocalCalendar({ message, sender }: Incoming): boolean {
  return isGuid(sender.identity) && message.object.root.getFirstPropertyValue('prodid') === PRODUCT_ID;
}

function warn({ parts, taken }: Update, self: string, warnings: Warnings): void {
  for (const [id, part] of parts) if (taken.has(id) && !hasAccepted(part, self)) addWarnings(part, warnings);
}

/** Resets the room's answer in the updated parts, so that it decides again. Parts listed as declined are left alone. */
function askAgain({ parts, taken }: Update, message: Meeting, self: string): void {
  for (const [id, given] of message.parts) {
    const part = taken.has(id) ? parts.get(id) : undefined;
    if (part !== undefined && answerIn(given, self) !== 'DECLINED') setAnswer(part, self, UNANSWERED);
  }
}

/**
 * Other servers invite an attendee again by a REQUEST that lists her as unanswered. An ordinary update can look the
 * same, so her answer is reset only where she has declined, and only if she has deleted the meeting or the part has a
 * higher SEQUENCE.
 */
function reopen({ parts, taken }: Update, message: Meeting, { meeting, memory }: StoredMeeting, isDeleted: boolean) {
  const self = memory.self ?? '';
  for (const [id, given] of message.parts) {
    const part = taken.has(id) ? parts.get(id) : undefined;
    const isAsked = parameterOf(attendeeIn(given, self), 'partstat')?.toUpperCase() === UNANSWERED;
    const isRevised = isDeleted || sequenceOf(given) > sequenceOf(meeting.at(id));
    if (part && isAsked && isRevised && answerIn(part, self) === 'DECLINED') setAnswer(part, self, UNANSWERED);
  }
}

interface Copy {
  /** Undefined if the meeting is new, or has left the calendars. */
  readonly place: Place | undefined;
  readonly stored: StoredMeeting | undefined;
  readonly memory: MeetingMemory;
  readonly hasOnlyRemovals: boolean;
}

async function storeUpdate(
  context: MailboxContext,
  { message }: Incoming,
  { place, stored, memory, hasOnlyRemovals }: Copy,
  update: Update,
) {
  const [self, isRoom] = [memory.self ?? '', context.owner.type === 'room'];
  const news = new Map([...update.parts].filter(([id]) => update.taken.has(id)));
  const isWanted = place !== undefined || heldParts({ parts: news }, self).length > 0;
  // Parts that come from an outline lack details, so they enter the calendar only to mark a cancelled occurrence.
  const isKept = ([id, part]: [number, Jcal]) =>
    place || !isWanted || news.has(id) || (news.has(MASTER) && isCancelled(part));
  const parts = [...update.parts].filter(isKept).map(([, part]) => part);
  const others = stored ? [stored.meeting] : [];
  if (!isWanted) return await keepEnded(context, { meeting: message, memory }, parts, { others, hasOnlyRemovals });
  await context.slice.step();
  const meeting = Meeting.parse(message.print(parts, others));
  await context.slice.step();
  if (place === undefined && meeting.isOver(context.served.clock.wallMs())) return;
  const collection = place?.collection ?? context.open(DEFAULT_CALENDAR);
  const answered =
    isRoom && message.object.method === 'REQUEST' ? await decideBooking(context, collection, meeting, self) : [];
  const replies = replyMessages(meeting, { parts: meeting.parts, answered }, self, ['comment']);
  const key = etagOf(printCalendar(message.object.root));
  const occasion = { key, memory, zoneName: collection.properties['zoneName'], isAutomatic: true };
  const mails = await mailsOf(context, replies, { ...occasion, versions: [meeting] });
  if (isRoom && place === undefined && heldParts(meeting, self).length === 0)
    return await keepEnded(context, { meeting, memory }, meeting.parts.values(), { mails });
  const index = place?.index ?? (await context.writableIndex(collection));
  const isSupported = collection.properties['components']?.includes(meeting.object.componentType) !== false;
  if (place === undefined && !isRoom && !(isSupported && hasSpace(context, index, memory))) return;
  const text = meeting.print();
  memory.tag = etagOf(text);
  const next = { ...meetingObject(text, memory), requestKey: place?.entry.requestKey };
  const write = { name: place?.entry.name ?? freeName(index, next.uid), previous: place?.entry, next };
  await context.slice.step();
  await fileInInbox(context, message);
  // The quota was checked when the mail was delivered, and the organiser would not learn of a refusal here.
  await context.store.collections.change(index, { writes: [write], mails, isAutomatic: true });
}

function hasSpace({ served }: MailboxContext, index: CollectionIndex, { isUntouched }: MeetingMemory): boolean {
  if (index.size >= collectionLimits.objects - limits.reservedObjects) return false;
  const waiting = index
    .entries(0, { startMs: served.clock.wallMs(), endMs: Infinity, isMarked: true })
    .filter(({ scheduling }) => scheduling?.['untouched']);
  return !isUntouched || waiting.toArray().length < limits.untouchedInvitations;
}

/** The name is a hash, because a UID may have any characters and length. */
export function freeName(index: CollectionIndex, uid: string): string {
  for (let name = `${etagOf(uid)}.ics`; ; name = `${etagOf(name)}.ics`) if (index.get(name) === undefined) return name;
}

/** A room's calendar shows only bookings. */
async function removeIfFree(context: MailboxContext, { index, entry: { name } }: Place): Promise<void> {
  const entry = index.get(name);
  const stored = entry && readMeeting({ index, entry });
  if (stored === undefined || heldParts(stored.meeting, stored.memory.self ?? '').length > 0) return;
  await keepEnded(context, stored, stored.meeting.parts.values());
  await context.store.collections.change(index, { writes: [{ name, previous: entry, next: undefined }] });
}

/**
 * Adds the message to the scheduling inbox. Call it before the calendar is changed: after that, a retry would find
 * nothing left to change, and would skip this step.
 */
export async function fileInInbox(context: MailboxContext, { object }: Meeting): Promise<void> {
  const text = printCalendar(object.root);
  if (context.owner.type !== 'user' || text.length > limits.inboxCharacters) return;
  const write = { name: `${etagOf(text)}.ics`, next: calendarObjectOf(object, text) };
  try {
    await addBounded(context, SCHEDULING_INBOX, limits.inboxMessages, write);
  } catch (error) {
    if (!isProblem(error, 'MailboxFull')) throw error;
  }
}
