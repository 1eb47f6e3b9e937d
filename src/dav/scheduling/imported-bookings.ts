/** Books a room for a meeting that Import-Mailbox brings into its organiser's mailbox. No mail is sent. */
import { isProblem } from '../../base/problem.ts';
import { textOf } from '../../calendar/jcal.ts';
import { answersOf, follow } from '../../calendar/scheduling/followed-copy.ts';
import { alignSequences, reopenRefusals } from '../../calendar/scheduling/imported-copy.ts';
import type { Replier } from '../../calendar/scheduling/incoming-reply.ts';
import { Meeting } from '../../calendar/scheduling/meeting.ts';
import { requestedParts } from '../../calendar/scheduling/organiser-messages.ts';
import {
  answerIn,
  compareVersions,
  isCancelled,
  isMailAddress,
  pick,
  readdress,
} from '../../calendar/scheduling/parts.ts';
import { isInvitedTo, lastReplyMs, sharedState, takeAnswers } from '../../calendar/scheduling/shared-state.ts';
import { reasonOf } from '../../contacts/imported-file.ts';
import type { Booking, BookingRequest } from '../../copy-api/mailflow/meeting-methods.ts';
import { asOwner, type Handlers, isSameCustomer, type MailboxContext, openMailbox } from '../service/context.ts';
import { storeBooking } from './compared-copy.ts';
import { MeetingMemory, roleIn } from './meeting-memory.ts';
import { identify } from './outgoing-mails.ts';
import { heldParts, refusalIn } from './room-bookings.ts';
import { findEnded, placesOf, readMeeting, type StoredMeeting } from './stored-meetings.ts';

export const bookingHandlers = {
  async bookRooms(served, request) {
    const bookings: Booking[] = [];
    for (const { guid, address } of request.parties) {
      const { owner } = openMailbox(served, { user: request.organiser, owner: guid });
      if (owner.type !== 'room' || !isSameCustomer(served, owner.address, request.organiser.address)) continue;
      const booking = await asOwner(served, guid, (context) => book(context, request, address)).catch(
        (error: unknown): Booking => {
          // A full calendar, for example, must not stop the organiser's import.
          if (!isProblem(error) || error.temporary) throw error;
          return { address, answers: [], stampMs: 0, refusals: [reasonOf(error)] };
        },
      );
      if (booking !== undefined) bookings.push(booking);
    }
    return bookings;
  },
} satisfies Partial<Handlers>;

/** `address` is the room's address in the organiser's meeting. Undefined if the meeting does not need the room. */
async function book(context: MailboxContext, request: BookingRequest, address: string): Promise<Booking | undefined> {
  const theirs = Meeting.parse(request.text);
  reopenRefusals(theirs, address);
  const replier: Replier = { written: address, listed: address, groups: [] };
  const invited = [...theirs.parts].filter(([, part]) => !isCancelled(part) && isInvitedTo(part, replier));
  if (heldParts({ parts: new Map(invited) }, address).length === 0 || isCancelled(theirs.master)) return undefined;
  const [place] = await placesOf(context, theirs.object.uid);
  const stored = place ? readMeeting(place) : await findEnded(context, theirs);
  const memory = stored?.memory ?? new MeetingMemory();
  memory.stampAfter(lastReplyMs(theirs, address));
  const refused = (refusal: string): Booking => {
    const answers = answersOf(theirs, address, false).map((each) => ({ ...each, answer: 'DECLINED' }));
    return { address, answers, stampMs: memory.nextImportStampMs(), refusals: [refusal] };
  };
  if (place && stored && !(await isFrom(context, stored, request)))
    return refused('it has another event with this UID');
  if (!place && stored && hasDeclined(stored, theirs)) return refused('it has declined the meeting');
  const meeting =
    place && stored
      ? await followed(context, stored, theirs, replier)
      : firstCopy(theirs, new Set(invited.map(([id]) => id)));
  if (place === undefined) memory.self = address;
  memory.remember(meeting.organiser ?? '', request.organiser.guid);
  memory.isAsImported ||= place === undefined;
  memory.nextImportStampMs();
  await storeBooking(context, place, meeting, memory, true);
  const refusals = new Set([...meeting.parts.values()].flatMap((part) => refusalIn(textOf(part, 'comment')) ?? []));
  const answers = answersOf(meeting, memory.self ?? address, false);
  return { address, answers, stampMs: memory.stampMs, refusals: [...refusals] };
}

/** Whether the room's copy is from this organiser. An imported copy may name her by another address, or by none. */
async function isFrom(context: MailboxContext, { meeting, memory }: StoredMeeting, { organiser }: BookingRequest) {
  const role = roleIn(context, meeting, memory);
  if (meeting.organiser === undefined || role?.isOrganiser !== false) return false;
  memory.self = role.self;
  await identify(context, [meeting.organiser], memory);
  return memory.identityOf(meeting.organiser) === organiser.guid || !isMailAddress(meeting.organiser);
}

/** Whether the room has declined this version by a reply, as when a manager has deleted the booking. */
function hasDeclined({ meeting: outline, memory }: StoredMeeting, theirs: Meeting): boolean {
  const isDeclined = answerIn(outline.master, memory.self ?? '') === 'DECLINED';
  return isDeclined && !memory.isAsImported && compareVersions(outline.main, theirs.main) >= 0;
}

function firstCopy(theirs: Meeting, ids: ReadonlySet<number>): Meeting {
  const parts = requestedParts(theirs, ids).map((part) => pick(part, ([name]) => name !== 'comment'));
  return Meeting.parse(theirs.print(parts));
}

/** Returns the room's copy as it would be after a comparison with the organiser's (compared-copy.ts). */
async function followed(
  context: MailboxContext,
  { meeting: hers, memory }: StoredMeeting,
  theirs: Meeting,
  replier: Replier,
) {
  const self = memory.self ?? context.owner.address;
  if (!isMailAddress(hers.organiser ?? ''))
    readdress(hers.parts.values(), hers.organiser ?? '', theirs.organiser ?? '');
  alignSequences(hers, theirs);
  takeAnswers(theirs, replier, answersOf(hers, self, false), memory.nextImportStampMs());
  const state = sharedState(theirs, { ...replier, written: self }, true);
  const steps = follow(hers, state === undefined ? undefined : Meeting.parse(state), { self, takesAnswers: true });
  return (await context.slice.through(steps)).meeting;
}
