/** Handles the webmail's requests that describe an invitation and answer it. */
import { Problem } from '../../base/problem.ts';
import { parseMessageObject } from '../../calendar/files/ics-message.ts';
import type { TimeRange } from '../../calendar/filter-schema.ts';
import { type JcalProperty, parameterOf, textOf } from '../../calendar/jcal.ts';
import { answerParts, coveredParts, replyMessages } from '../../calendar/scheduling/attendee-copy.ts';
import { applyRequest } from '../../calendar/scheduling/incoming-request.ts';
import { MASTER, Meeting } from '../../calendar/scheduling/meeting.ts';
import {
  addressOf,
  answerIn,
  answerOf,
  attendeesOf,
  compareVersions,
  isCancelled,
  readdress,
  setParameter,
} from '../../calendar/scheduling/parts.ts';
import { spanOf, timingOf } from '../../calendar/timing.ts';
import { floatingZoneOf, UTC } from '../../calendar/zones.ts';
import { DEFAULT_CALENDAR } from '../../mail/collection-names.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { Invitation } from '../protocol.ts';
import { asWriter, type Handlers, type MailboxContext, notPermitted, openMailbox } from '../service/context.ts';
import { checkedCalendarObject } from '../service/new-objects.ts';
import { isMasked } from '../service/object-view.ts';
import { busyEvents, opaqueCalendars } from './busy-time.ts';
import { occasionOf } from './client-changes.ts';
import { freeName } from './incoming-invitation.ts';
import { schedulingLimits as limits } from './limits.ts';
import { MeetingMemory, ownAddresses, roleIn, selfAmong } from './meeting-memory.ts';
import { mailsOf } from './outgoing-mails.ts';
import { checkRoom, makeOpaque } from './room-bookings.ts';
import { findEnded, meetingObject, type Place, placesOf, readMeeting, type StoredMeeting } from './stored-meetings.ts';

const REFUSALS = {
  outdated: 'the organiser has sent a newer one. Answer that',
  cancelled: 'the meeting is cancelled',
  foreign:
    "your calendar has this meeting, and the message is not confirmed as its organiser's. Answer in the calendar",
};

export const invitationHandlers = {
  respond: (served, request) =>
    asWriter(served, request, async (context) => {
      const { uid, answer, recurrenceIdMs, key } = request;
      const [place] = await placesOf(context, uid);
      const collection = context.open(place?.collection ?? DEFAULT_CALENDAR, 'write');
      if (place !== undefined && isMasked(collection, place.entry)) throw notPermitted();
      if (place?.entry.requestKey === key) return;
      const { meeting, memory } = await meetingToAnswer(context, uid, place, request.text);
      const self = memory.self ?? '';
      const occurrence = recurrenceIdMs === undefined ? undefined : meeting.at(recurrenceIdMs);
      if (recurrenceIdMs !== undefined && occurrence !== undefined) meeting.parts.set(recurrenceIdMs, occurrence);
      const parts = recurrenceIdMs === undefined ? coveredParts(meeting, self, answer) : occurrence ? [occurrence] : [];
      if (parts.every(isCancelled)) throw invalid(REFUSALS.cancelled);
      const changed = answerParts(parts, self, answer);
      const answered = changed.some((part) => part === meeting.master) ? [...meeting.parts.values()] : changed;
      // No client will send this answer.
      for (const [, properties] of meeting.parts.values())
        setParameter(
          properties.find(([name]) => name === 'organizer'),
          'schedule-agent',
          undefined,
        );
      if (context.owner.type === 'room') makeOpaque(meeting.parts.values());
      const replies = replyMessages(meeting, { parts: meeting.parts, answered }, self);
      const mails = await mailsOf(context, replies, occasionOf({ context, collection, key }, memory, [meeting]));
      const text = meeting.print();
      checkedCalendarObject(collection, meeting.object, text);
      Object.assign(memory, { tag: etagOf(text), isUntouched: false });
      const next = { ...meetingObject(text, memory), requestKey: key };
      await checkRoom(context, collection, next);
      const index = place?.index ?? (await context.writableIndex(collection));
      const writes = [{ name: place?.entry.name ?? freeName(index, uid), previous: place?.entry, next }];
      await served.store.collections.change(index, { writes, mails });
    }),

  async invitation(served, request) {
    const context = openMailbox(served, request);
    if (context.role !== 'owner' && context.role !== 'delegate') throw notPermitted();
    const message = new Meeting(parseMessageObject(request.text));
    const { uid, method = 'PUBLISH' } = message.object;
    // Read before the calendar, because the worker may finish in between.
    const hasPending = served.store.pendingMessages.next(context.mailbox.id) !== undefined;
    const [found] = await placesOf(context, uid);
    const isHidden = found !== undefined && isMasked(context.open(found.collection), found.entry);
    const place = isHidden ? undefined : found;
    const stored = place ? readMeeting(place) : isHidden ? undefined : await findEnded(context, message);
    const [id = MASTER] = new Meeting(message.object, stored?.meeting).parts.keys();
    const role = stored && roleIn(context, stored.meeting, stored.memory);
    const state = stateOf(message, stored, place !== undefined);
    const given = role?.isOrganiser === false ? answerIn(stored?.meeting.at(id), role.self) : undefined;
    const isOwn = role?.isOrganiser ?? ownAddresses(context).includes(message.organiser ?? '');
    const isOpen = method === 'REQUEST' && state === 'current' && message.organiser !== undefined;
    const canRespond = isOpen && !isOwn && !isHidden;
    return {
      ...describe(message),
      recurrenceIdMs: id === MASTER || message.parts.size > 1 ? undefined : id,
      answer: (['ACCEPTED', 'TENTATIVE', 'DECLINED'] as const).find((each) => each === given),
      state: state === 'foreign' && hasPending ? 'pending' : state,
      stored: place && { collection: { kind: 'calendar', name: place.collection.name }, name: place.entry.name },
      canRespond,
      conflicts: canRespond ? await conflictsOf(context, message) : [],
    };
  },
} satisfies Partial<Handlers>;

/** The stored meeting, with the message's text if that is new to the calendar. */
async function meetingToAnswer(
  context: MailboxContext,
  uid: string,
  place: Place | undefined,
  text: string | undefined,
) {
  const message = text === undefined ? undefined : new Meeting(parseMessageObject(text));
  if (
    message &&
    (message.object.uid !== uid ||
      message.object.method !== 'REQUEST' ||
      !message.organiser ||
      message.hasSeveralOrganisers)
  )
    throw invalid('the message is no invitation to this meeting');
  const stored = place ? readMeeting(place) : message && (await findEnded(context, message));
  const [memory, kept] = [stored?.memory ?? new MeetingMemory(), place && stored?.meeting];
  const role = kept && roleIn(context, kept, memory);
  const isOwn = role?.isOrganiser ?? ownAddresses(context).includes(message?.organiser ?? '');
  if (isOwn) throw invalid('you are its organiser');
  if (message === undefined) {
    if (!kept || !role) throw invalid('your calendar has no invitation to this meeting');
    memory.self = role.self;
    return { meeting: kept, memory };
  }
  const state = stateOf(message, stored, place !== undefined);
  if (state !== 'current') throw invalid(REFUSALS[state]);
  const self = selfAmong(context, message.attendees, role?.self) ?? role?.self ?? context.owner.address;
  // Nothing proves who wrote the text, so it changes no copy that came from a proven organiser.
  const isProven = kept !== undefined && memory.identityOf(kept.organiser ?? '') !== undefined;
  const { parts } = isProven ? kept : applyRequest(kept, new Meeting(message.object, kept), self, role?.self);
  memory.self = isProven ? (role?.self ?? self) : self;
  readdress(parts.values(), role?.self ?? self, memory.self);
  return { meeting: Meeting.parse((kept ?? message).print(parts.values(), [message])), memory };
}

function stateOf(message: Meeting, stored: StoredMeeting | undefined, isInCalendar: boolean) {
  const { method } = message.object;
  if (stored === undefined) return method === 'CANCEL' ? 'cancelled' : 'current';
  const { meeting, memory } = stored;
  if (method !== 'REQUEST' && method !== 'CANCEL') return 'current';
  if (meeting.organiser === undefined || meeting.organiser !== (message.organiser ?? meeting.organiser))
    return 'foreign';
  const pairs = [...new Meeting(message.object, meeting).parts].map(([id, part]) => ({
    id,
    part,
    kept: meeting.at(id),
  }));
  const [{ id, part, kept }] = pairs as [(typeof pairs)[number]];
  if (kept === undefined && id !== MASTER && meeting.master) return 'cancelled';
  const order = kept === undefined ? 1 : compareVersions(part, kept);
  if (order <= 0) return isCancelled(kept) ? 'cancelled' : order < 0 ? 'outdated' : 'current';
  if (isInCalendar && memory.identityOf(meeting.organiser) !== undefined) return 'foreign';
  return method === 'CANCEL' ? 'cancelled' : 'current';
}

function describe({ object, main, organiserLine, series }: Meeting) {
  const partyOf = (line: JcalProperty) => ({ address: addressOf(line), name: parameterOf(line, 'cn') ?? '' });
  const [timing, [replier]] = [timingOf(main, object.root), object.method === 'REPLY' ? attendeesOf(main) : []];
  return {
    method: object.method ?? 'PUBLISH',
    uid: object.uid,
    summary: textOf(main, 'summary') ?? '',
    location: textOf(main, 'location') ?? '',
    time: timing && { ...spanOf(timing, UTC), isAllDay: timing.start.isDate },
    isRecurring: object.master !== undefined && series.recurs,
    organiser: organiserLine && partyOf(organiserLine),
    reply: replier && { ...partyOf(replier), answer: answerOf(replier) },
  };
}

/** At the time of the first occurrence. */
async function conflictsOf(context: MailboxContext, { main, object }: Meeting): Promise<Invitation['conflicts']> {
  const timing = timingOf(main, object.root);
  const zoneName = context.open(DEFAULT_CALENDAR).properties['zoneName'] ?? 'UTC';
  const conflicts: (TimeRange & { summary: string })[] = [];
  if (timing === undefined) return conflicts;
  const events = busyEvents(context, opaqueCalendars(context), spanOf(timing, floatingZoneOf(zoneName)), object.uid);
  for await (const { calendar, entry, event, periods } of events) {
    const [first] = periods;
    const summary = isMasked(context.open(calendar), entry) ? '' : (textOf(new Meeting(event).main, 'summary') ?? '');
    if (first && conflicts.push({ startMs: first.startMs, endMs: first.endMs, summary }) >= limits.listedConflicts)
      break;
  }
  return conflicts;
}

function invalid(state: string): Problem {
  return new Problem('InvitationInvalid', `Cannot answer the invitation: ${state}.`);
}
