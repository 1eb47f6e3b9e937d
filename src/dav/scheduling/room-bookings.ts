/** Keeps a room from being booked twice. The callers hold the mailbox's `writers` lock until they have written. */
import { isProblem, Problem } from '../../base/problem.ts';
import { type Jcal, keywordOf, parameterOf, propertyOf } from '../../calendar/jcal.ts';
import { Meeting } from '../../calendar/scheduling/meeting.ts';
import { answerIn, isCancelled, setAnswer, setText } from '../../calendar/scheduling/parts.ts';
import { bookingRange, refusedParts } from '../../calendar/scheduling/room.ts';
import { type CollectionName, isScheduled } from '../../mail/collection-names.ts';
import type { NewObject } from '../../store/collections/object-message.ts';
import { MailboxContext, type OpenCollection, type Served } from '../service/context.ts';
import { busyTime, calendarsOf } from './busy-time.ts';
import { roomZone } from './room-zone.ts';

const NOT_BOOKED = 'The room is not booked: ';

/** Checks that a manager's direct change to the room's calendar overlaps no booking. Problem('RoomBooked') */
export async function checkRoom(context: MailboxContext, collection: OpenCollection, next: NewObject): Promise<void> {
  if (context.owner.type !== 'room' || next.summary?.isFree !== false) return;
  const meeting = Meeting.parse(next.text);
  const held = heldParts(meeting, next.scheduling?.['self'] ?? '');
  const opaque = held.filter((part) => keywordOf(part, 'transp') !== 'TRANSPARENT');
  const [reason] = (await refusals(context, collection, meeting, opaque)).values();
  if (reason !== undefined) throw new Problem('RoomBooked', `Cannot book the room: ${reason}. Choose another time.`);
}

/** Whether an event that returns from the deleted items, a backup or a copy's quarantine overlaps a booking. */
export async function collides(served: Served, roomId: number, calendar: CollectionName, event: NewObject) {
  const room = served.store.mailboxById(roomId);
  const isOver = (event.summary?.endMs ?? 0) <= served.clock.wallMs();
  if (room === undefined || isOver || !isScheduled(calendar)) return false;
  const context = new MailboxContext(served, room, room);
  try {
    await checkRoom(context, context.open(calendar), event);
    return false;
  } catch (error) {
    if (isProblem(error, 'RoomBooked')) return true;
    throw error;
  }
}

/** Sets the room's answers in `meeting`, and returns the changed parts. A declined one has its reason as COMMENT. */
export async function decideBooking(
  context: MailboxContext,
  collection: OpenCollection,
  meeting: Meeting,
  self: string,
): Promise<Jcal[]> {
  const held = heldParts(meeting, self);
  const refused = await refusals(context, collection, meeting, held);
  const changed = held.filter((part) => refused.has(part) || answerIn(part, self) !== 'ACCEPTED');
  makeOpaque(held);
  for (const part of changed) {
    setAnswer(part, self, refused.has(part) ? 'DECLINED' : 'ACCEPTED');
    setText(part, 'comment', refused.has(part) ? `${NOT_BOOKED}${refused.get(part)}.` : 'The room is booked.');
  }
  // The organiser would apply the series' answer to the overrides that the reply leaves out.
  return changed.includes(meeting.master as Jcal) ? [...meeting.parts.values()] : changed;
}

/** The reason in a COMMENT of `decideBooking`. */
export function refusalIn(comment: string | undefined): string | undefined {
  return comment?.startsWith(NOT_BOOKED) ? comment.slice(NOT_BOOKED.length, -1) : undefined;
}

/** The parts that are not cancelled, and that `self` has neither declined nor delegated. */
export function heldParts({ parts }: Pick<Meeting, 'parts'>, self: string): Jcal[] {
  return [...parts.values()].filter(
    (part) => !isCancelled(part) && !['DECLINED', 'DELEGATED'].includes(answerIn(part, self)),
  );
}

/** A meeting occupies the room even if the organiser has marked it as free time. */
export function makeOpaque(parts: Iterable<Jcal>): void {
  for (const part of parts) setText(part, 'transp', 'OPAQUE');
}

async function refusals(context: MailboxContext, collection: OpenCollection, meeting: Meeting, parts: readonly Jcal[]) {
  const nowMs = context.served.clock.wallMs();
  try {
    const zoneName = await roomZone(context, collection, parameterOf(propertyOf(meeting.main, 'dtstart'), 'tzid'));
    const calendars = calendarsOf(context).map((each) => ({
      ...each,
      properties: { zoneName: zoneName ?? 'UTC', ...each.properties },
    }));
    const itself = { uid: meeting.object.uid, owner: context.owner.guid };
    const busy = await busyTime(context, calendars, bookingRange(meeting, nowMs), itself);
    return refusedParts(meeting, parts, { nowMs, zoneName, busy });
  } catch (error) {
    if (!isProblem(error, 'number-of-matches-within-limits')) throw error;
    return new Map(parts.map((part) => [part, 'it has too many other bookings in that period']));
  }
}
